// An application on the host, whose compose file has only its store. The user's own servers have all of its addresses.

import { existsSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { start } from '../../../src/cli/testing/windtunnel.ts';
import type { Run } from '../../../src/harness/result/schema.ts';
import { findNetworkProblem } from '../../../src/harness/systems/sandbox/machine-support.ts';
import { whyNoCompose } from '../../../src/harness/systems/kinds/compose/testing/versions.ts';
import { baseImage } from '../../../src/harness/systems/testing/base-image.ts';
import { listen } from '../../../src/runtime/listen.ts';

const image = await baseImage();
const skip = (image.problem ?? whyNoCompose() ?? findNetworkProblem()) !== undefined;
const NIGHTLY = { skip, tags: 'nightly', timeout: 600_000 };

/** The store fails until it has been migrated. */
const STORE = `let isMigrated = false;
http.createServer(({ url }, response) => response.writeHead((isMigrated ||= url === '/migrate') ? 200 : 500).end()).listen(80)`;

async function makeProject() {
  const cwd = mkdtempSync(join(tmpdir(), 'windtunnel-app-'));
  const own = { connections: 0 };
  const makeServer = () => createServer((socket) => (own.connections++, socket.destroy()));
  const servers = [makeServer(), makeServer(), makeServer().listen(join(cwd, 'store.sock'))] as const;
  const [storePort, port] = [await listen(servers[0]), await listen(servers[1])];
  const stopOwnServers = (): void => servers.forEach((server) => server.close());
  onTestFinished(() => (stopOwnServers(), rmSync(cwd, { recursive: true, force: true })));
  const write = (name: string, text: string): void => writeFileSync(join(cwd, name), text);
  const store = { image: image.name, command: ['node', '-e', STORE], ports: [`127.0.0.1:${storePort}:80`] };
  write('compose.yaml', JSON.stringify({ services: { store } }));
  write(
    'migrate.mjs',
    `await fetch('http://localhost:${storePort}/migrate'); (await import('fs')).writeFileSync('migrated', '');`,
  );
  write(
    'server.cjs',
    `require('net').connect('store.sock').on('error', () => {});
    require('fs').copyFileSync('${cwd}/migrated', 'started');
    const call = () => fetch('http://localhost:${storePort}/item').then(({ status }) => status, () => 503);
    require('http').createServer(async (_, response) => response.writeHead(Math.max(await call(), await call())).end())
      .listen(process.env.PORT ?? 3000);`,
  );
  write(
    'load.js',
    `import http from 'k6/http';
    export const options = { iterations: 5 };
    export default () => void http.get('http://localhost:${port}/items');`,
  );
  const run = async (...args: string[]) => {
    const running = start(args, { cwd });
    const { code } = await running.ended;
    const path = globSync(join(cwd, 'results/*/run.json')).toSorted().at(-1);
    const result = path === undefined ? undefined : (JSON.parse(readFileSync(path, 'utf8')) as Run).scenarios[0];
    return { code, result, output: running.out() + running.err() };
  };
  const app = ['--app', 'node server.cjs', '--port', String(port), '--setup', 'app: node migrate.mjs'];
  return { cwd, run, write, own, stopOwnServers, inputs: ['compose.yaml', '--script', 'load.js', ...app] };
}

test("its calls are read, and nothing reaches the user's own servers and files", { skip, timeout: 300_000 }, async () => {
  const { cwd, run, inputs, own } = await makeProject();
  const { code, output, result } = await run('run', ...inputs, '--passes', 'combined');
  expect(code, output).toBe(0);
  expect(own.connections).toBe(0);
  expect(['migrated', 'started'].filter((name) => existsSync(join(cwd, name)))).toEqual([]);
  expect(result?.totals.ok).toBe(5);
  expect(result?.calls?.dependencies).toMatchObject([{ from: 'app', to: 'store', calls: 10 }]);
});

test("the scenario of init runs in a shared network only when the user's servers have stopped", NIGHTLY, async () => {
  const { run, inputs, own, stopOwnServers } = await makeProject();
  expect((await run('init', ...inputs, '--app-network', 'shared', 'shop.scenario.ts')).code).toBe(0);
  expect((await run('run', 'shop.scenario.ts')).output).toContain("and not the run's store");
  expect(own.connections).toBe(0);
  stopOwnServers();
  const { code, output, result } = await run('run', 'shop.scenario.ts');
  expect(code, output).toBe(0);
  expect(result?.calls?.dependencies).toMatchObject([{ from: 'app', to: 'store', calls: 10 }]);
});

test("without mounts, it stops at a write to the user's file, unless that is allowed", NIGHTLY, async () => {
  const { cwd, run, write, inputs } = await makeProject();
  vi.stubEnv('WINDTUNNEL_MOUNTS', 'off');
  onTestFinished(() => void vi.unstubAllEnvs());
  const server = readFileSync(join(cwd, 'server.cjs'), 'utf8');
  write('server.cjs', `require('fs').openSync('/' + '${cwd.slice(1)}/data', 'a'); ${server}`);
  const refused = await run('run', ...inputs);
  expect(refused.code, refused.output).toBe(1);
  expect(refused.result?.statusReason).toContain(`your own file ${cwd}/data is being written`);
  expect(refused.output.match(/cannot be fully isolated/g)).toHaveLength(1);
  const allowed = await run('run', ...inputs, '--app-files', 'shared', '--passes', 'combined');
  expect(allowed.code, allowed.output).toBe(0);
  expect(existsSync(join(cwd, 'started'))).toBe(true);
});

test('its port is found, and faults act on it and on both of its links', NIGHTLY, async () => {
  const { run, write } = await makeProject();
  write(
    'faults.ts',
    `import { compose, defineScenario } from '@windtunnel/harness/scenario';
    export default defineScenario({
      name: 'faults',
      description: 'The application is disturbed.',
      system: compose('.', {}, { app: 'node server.cjs', setup: [{ service: 'app', command: 'node migrate.mjs' }], ports: 'free' }),
      warmup: '0s',
      loads: { items: { executor: 'constant-arrival-rate', rate: 10, duration: '30s', preAllocatedVUs: 20, maxVUs: 300, workload: { kind: 'http', url: '/' } } },
      faults: [
        { kind: 'latency', between: ['app', 'store'], delay: '50ms', at: '6s', duration: '3s' },
        { kind: 'latency', between: ['load', 'app'], delay: '50ms', at: '11s', duration: '3s' },
        { kind: 'crash', target: 'app', at: '16s', duration: '1s' },
      ],
      thresholds: { operations_failed: ['rate<1'] },
    });`,
  );
  const { code, output, result } = await run('run', 'faults.ts');
  expect(code, output).toBe(0);
  expect(result?.faults.map(({ proof }) => proof?.proven)).toEqual([true, true, true]);
  expect(result?.memberResources?.map(({ member }) => member)).toContain('app');
});
