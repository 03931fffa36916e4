// Checks the recorded use of links against the peers that a server sees.

import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { start } from '../../../src/cli/testing/windtunnel.ts';
import { Project } from '../../../src/harness/benchmarks/micro/testing/project.ts';
import { whyNoCompose } from '../../../src/harness/systems/kinds/compose/testing/versions.ts';
import { baseImage } from '../../../src/harness/systems/testing/base-image.ts';

const node = (source) => ['node', '-e', `process.on('SIGTERM', () => process.exit()); ${source}`];
// The API sends both ends of its connection, which the store compares with those of its own. One end is not enough: the kernel
// may give the API's connection to the link, and the link's connection to the store, the same local port.
const STORE = node(`http.createServer(({ headers, socket }, response) => {
  const ends = [socket.remoteAddress, socket.remotePort, socket.localAddress, socket.localPort].join();
  console.log(headers.ends === ends ? 'peer is the API' : 'peer is a link');
  response.end();
}).listen(process.env.PORT ?? 80, process.env.HOST ?? '0.0.0.0')`);
const API = node(`http.createServer((_, response) => {
  const call = http.request('http://' + process.env.STORE, { agent: false }, (reply) => reply.pipe(response));
  call.on('socket', (socket) => socket.on('connect', () => {
    call.setHeader('ends', [socket.localAddress, socket.localPort, socket.remoteAddress, socket.remotePort].join()).end();
  }));
}).listen(process.env.PORT ?? 80, process.env.HOST ?? '0.0.0.0')`);

const services = (common: string, host: string): string => `{
  store: { ${common} command: ${JSON.stringify(STORE)}, env: { HOST: '${host}' } },
  api: { ${common} command: ${JSON.stringify(API)}, env: ({ address }) => ({ HOST: '${host}', STORE: address('store') }) },
}`;

const EXPECTED = {
  on: { peers: ['peer is a link'], used: true, cost: expect.objectContaining({ cpuMs: expect.any(Number) }) },
  off: { peers: ['peer is the API'], used: false },
};

async function runBothWays(system: string, files: Record<string, string> = {}): Promise<object> {
  using project = new Project({
    ...files,
    'peers.ts': `import { compose, containers, defineScenario, processes } from '@windtunnel/harness/scenario';
export default defineScenario({ name: 'peers', description: 'An API calls a store.', system: ${system}, warmup: '0s', operationTimeout: '1m',
  loads: { users: { executor: 'shared-iterations', vus: 1, iterations: 50, workload: { kind: 'http', url: '/' } } } });`,
  });
  const seen = {};
  for (const reading of ['on', 'off']) {
    const running = start(['run', 'peers.ts', '--read-calls', reading, '--results', reading], { cwd: project.folder });
    expect((await running.ended).code, running.out() + running.err()).toBe(0);
    const [path = ''] = globSync(join(project.folder, reading, '*/run.json'));
    const peers = [...new Set(readFileSync(join(dirname(path), 'peers/store.log'), 'utf8').match(/peer is [\w ]+$/gm))];
    seen[reading] = { peers, ...JSON.parse(readFileSync(path, 'utf8')).scenarios[0].linkUse };
  }
  return seen;
}

test('--read-calls off removes the links of processes', async () => {
  expect(await runBothWays(`processes(${services('', '127.0.0.1')})`)).toEqual(EXPECTED);
});

test(
  '--read-calls off removes the links of containers and of a compose file',
  { tags: 'nightly', timeout: 240_000 },
  async ({ skip }) => {
    const { name: image, problem = whyNoCompose() } = await baseImage();
    skip(problem !== undefined, problem);
    expect(await runBothWays(`containers(${services(`image: '${image}', port: 80,`, '0.0.0.0')})`)).toEqual(EXPECTED);
    const store = { image, command: STORE, expose: [80] };
    const api = { image, command: API, ports: ['80'], environment: { STORE: 'store:80' }, depends_on: ['store'] };
    expect(await runBothWays('compose()', { 'compose.yaml': JSON.stringify({ services: { store, api } }) })).toEqual(EXPECTED);
  },
);
