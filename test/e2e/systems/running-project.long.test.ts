// Runs beside the user's own copy of a compose project. Needs Docker Compose, and an engine on this machine.

import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { start } from '../../../src/cli/testing/windtunnel.ts';
import { installedCompose } from '../../../src/harness/systems/kinds/compose/compose-program.ts';
import { composeVersions, leftOf, whyNoCompose } from '../../../src/harness/systems/kinds/compose/testing/versions.ts';
import { freePorts } from '../../../src/harness/systems/members/free-ports.ts';
import { baseImage } from '../../../src/harness/systems/testing/base-image.ts';
import { freshSeed, Random } from '../../../src/runtime/random.ts';
import { makeTemporaryFolder } from '../../../src/runtime/temporary-folder.ts';

const image = await baseImage();
const problem = image.problem ?? whyNoCompose();
const SOCKET = process.env['DOCKER_HOST']?.replace('unix://', '') ?? '/var/run/docker.sock';
const NAME = `beside${process.pid}`;

const STORE = `let rows = 0;
for (const port of [7001, 7000]) http.createServer(({ method }, response) => response.end(String(method === 'POST' ? ++rows : rows))).listen(port)`;
/** /routes counts the containers that a proxy would route to. */
const API = `const { STORE, MAIL, HERE, AWAY } = process.env;
const list = () => new Promise((done) => http.get({ socketPath: '/docker.sock', path: '/containers/json' }, (reply) => done(require('stream/consumers').json(reply))));
http.createServer(async ({ url }, response) => {
  if (url === '/routes') return response.end(String((await list()).filter(({ Labels }) => Labels['traefik.${NAME}']).length));
  if (url === '/here' || url === '/away') return response.writeHead(307, { location: url === '/here' ? HERE : AWAY }).end();
  fetch(url === '/mail' ? MAIL : STORE, { method: 'POST' }).then((reply) => reply.text()).then((text) => response.end(text), () => response.writeHead(503).end());
}).listen(8000)`;

const read = async (port: number, path = '/'): Promise<string> => (await fetch(`http://127.0.0.1:${port}${path}`)).text();

/** Starts the user's project, and a mock outside it. The mock responds with the number of routes of the user's proxy. */
async function startOwnProject() {
  const cwd = makeTemporaryFolder('test');
  const [api = 0, store = 0, side = 0] = await freePorts(3, new Random(freshSeed()));
  const outside: unknown[] = [];
  const mock = createServer(({ url }, response) => {
    outside.push(url);
    void read(api, '/routes').then((routes) => response.end(routes));
  });
  await once(mock.listen(0), 'listening');
  const { port } = mock.address() as AddressInfo;
  const services = {
    store: {
      image: image.name,
      command: ['node', '-e', STORE],
      ports: [`${store}:7000`, `${side}:7001`],
      labels: { [`traefik.${NAME}`]: 'yes' },
    },
    api: {
      image: image.name,
      command: ['node', '-e', API],
      ports: [`127.0.0.1:${api}:8000`],
      extra_hosts: ['host.docker.internal:host-gateway'],
      volumes: [`${SOCKET}:/docker.sock:ro`],
      environment: {
        STORE: `http://\${STORE:-host.docker.internal:${store}}`,
        MAIL: `http://host.docker.internal:${port}/?key=marked-secret`,
        HERE: `http://localhost:${store}`,
        AWAY: `http://127.0.0.1:${port}/away`,
      },
    },
  };
  writeFileSync(join(cwd, 'compose.yaml'), JSON.stringify({ services }));
  writeFileSync(
    join(cwd, 'beside.ts'),
    `import { deepEqual } from 'node:assert';
import { compose } from '@windtunnel/harness/scenario';
async function run({ http }) {
  const texts = [];
  for (const path of ['/orders', '/here', '/routes', '/mail']) texts.push((await http.post(path)).json());
  texts.push(await (await fetch('http://localhost:${side}', { method: 'POST' })).json());
  deepEqual(texts, [1, 2, 1, 1, 3]);
}
export default {
  name: '${NAME}',
  description: 'Writes by published ports.',
  system: compose('compose.yaml', {}, { ports: 'free' }),
  operationTimeout: '1m',
  loads: { one: { executor: 'per-vu-iterations', vus: 1, iterations: 1, workload: { kind: 'function', run } } },
};`,
  );
  const [program, ...first] = installedCompose();
  const compose = (...args: string[]) => execFileSync(program, [...first, '-p', NAME, ...args], { cwd, stdio: 'pipe' });
  onTestFinished(() => {
    mock.close();
    compose('down', '--timeout', '0');
    rmSync(cwd, { recursive: true, force: true });
  });
  compose('up', '--detach');
  await vi.waitFor(() => Promise.all([read(store), read(api, '/routes')]), { timeout: 60_000 });
  const run = async (args: string[], env: Record<string, string> = {}) => {
    const running = start(args, { cwd, env });
    const { code } = await running.ended;
    expect(await read(store), "the user's rows").toBe('0');
    return { code, output: running.err() + running.out() };
  };
  return {
    cwd,
    run,
    store,
    outside,
    note: `:${port}, which is outside the run. Your load may read and write there`,
  };
}

describe.skipIf(problem !== undefined)("beside the user's own project", { timeout: 400_000 }, () => {
  for (const { name, tags, env, problem: missing } of composeVersions())
    test(
      `members and the load reach the run's services, and each proxy sees its own, with ${name}`,
      { tags },
      async ({ skip }) => {
        skip(missing !== undefined, missing);
        const { run, note } = await startOwnProject();
        const { code, output } = await run(['run', 'beside.ts', '--results', 'results'], env);
        expect(code, output).toBe(0);
        expect(output).toContain(note);
        expect(output).not.toContain('marked-secret');
        expect(leftOf(NAME)).toEqual([]);
      },
    );

  test("--once stays in the run, and the gateway's address is refused", { tags: 'nightly' }, async () => {
    const { run, store } = await startOwnProject();
    const { code, output } = await run(['run', 'beside.ts', '--once']);
    expect(code, output).toBe(0);
    const refused = await run(['run', 'beside.ts', '--results', 'results'], { STORE: `172.17.0.1:${store}` });
    expect(refused.output.replaceAll(/\s+/g, ' ')).toContain('(STORE has 172.17.0.1), where it would reach the container');
  });

  test('resilience --openapi follows no redirect out of the system', { tags: 'nightly' }, async () => {
    const { cwd, run, outside, note } = await startOwnProject();
    const get = { responses: { 200: { description: 'ok' } } };
    const document = {
      openapi: '3.0.0',
      info: { title: 'shop', version: '1' },
      paths: { '/orders': { get }, '/here': { get }, '/away': { get } },
    };
    writeFileSync(join(cwd, 'openapi.json'), JSON.stringify(document));
    const { code, output } = await run(
      ['resilience', 'compose.yaml', '--openapi', 'openapi.json', '--only', 'slow', '--results', 'results'],
      { STORE: 'store:7000' },
    );
    // The setting names the mock, but none of these routes connects to it.
    expect(output).not.toContain(note);
    expect(code, output).toBe(0);
    expect(outside).toEqual([]);
  });
});
