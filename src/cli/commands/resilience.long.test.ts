// Runs `windtunnel resilience` on two small servers, with a flow as the load.

import { existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { resilienceSchema } from '../../harness/result/documents/resilience.ts';
import { tryMechanisms } from '../../harness/systems/namespaces/mechanisms.ts';
import { PACKET_MECHANISMS } from '../../harness/systems/network/packet-mechanisms.ts';
import { nightly } from '../../runtime/testing/nightly.ts';
import { scenarioFolder } from '../testing/scenario-folder.ts';

const folder = scenarioFolder('resilience');
const hasPackets = (await tryMechanisms(PACKET_MECHANISMS)).every(({ problem }) => problem === undefined);

// The API opens its only connection before it listens, so the direction must be found without seeing a SYN.
const SERVER = `
const [http, net] = [require('node:http'), require('node:net')];
const { PORT, STORE } = process.env;
if (STORE === undefined) net.createServer((socket) => socket.on('error', () => {}).pipe(socket)).listen(PORT);
else {
  const [host, port] = STORE.split(':');
  const waiting = [];
  const store = net.connect({ host, port, noDelay: true }, () =>
    http.createServer((request, response) => {
      if (request.url === '/about') return response.end();
      waiting.push(response);
      store.write('?');
    }).listen(PORT),
  );
  store.on('end', () => process.exit(1));
  store.on('data', (bytes) => waiting.splice(0, bytes.length).forEach((response) => response.end()));
}`;

test.for([hasPackets ? 'private' : 'links', ...nightly('links')])(
  'with the network %s, a flow is tested, and Ctrl-C keeps the finished rows',
  { timeout: 600_000 },
  async (network) => {
    writeFileSync(join(folder.path, 'server.cjs'), SERVER);
    // A late generator would leave the row untested. The long timeout allows it to be 3 s late.
    const file = join(folder.path, 'api.scenario.ts');
    writeFileSync(
      file,
      `import { processes } from '@windtunnel/harness/scenario';
    const command = [process.execPath, 'server.cjs'];
    export default {
      name: '${folder.scenario}',
      description: 'An API without a handler for errors.',
      operationTimeout: '2m',
      system: processes({ store: { command }, api: { command, env: ({ address }) => ({ STORE: address('store') }) } }, { network: '${network}' }),
      loads: { users: { executor: 'constant-vus', vus: 2, duration: '1m', workload: { kind: 'function', async run({ http }) {
        await http.get('/about');
        await http.get('/items');
      } } } },
    };`,
    );
    const command = folder.start([
      'resilience',
      file,
      '--only',
      'restart,reset',
      '--parallel=1',
      '--results',
      folder.path,
      '--reporter',
      'junit',
    ]);
    await command.printed(/\[2\/2\] api:store:reset/);
    command.child.kill('SIGINT');
    expect((await command.ended).code, command.out() + command.err()).toBe(99);
    const path = join(folder.path, globSync('resilience/*/resilience.json', { cwd: folder.path })[0] ?? 'no result');
    const result = resilienceSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
    expect(result).toMatchObject({
      status: 'interrupted',
      operations: ['GET /about', 'GET /items'],
      rows: [
        { id: 'api:store:restart', outcome: 'weak', weaknesses: [{ kind: 'dies' }] },
        { id: 'api:store:reset', outcome: 'untested' },
      ],
    });
    for (const name of ['junit.xml', 'report.html', `${result.rows[0]?.runs[0]}/report.html`])
      expect(existsSync(join(dirname(path), name)), name).toBe(true);
  },
);

test('a service that does not start is reported with the path of a log that exists', async () => {
  const file = join(folder.path, 'broken.scenario.ts');
  writeFileSync(
    file,
    `import { processes } from '@windtunnel/harness/scenario';
    export default {
      name: '${folder.scenario}',
      description: 'A service that ends at once.',
      system: processes({ api: { command: [process.execPath, '-e', 'console.log("no luck"); process.exit(1)'] } }),
      loads: { users: { executor: 'constant-vus', vus: 1, duration: '1m', workload: { kind: 'http', url: '/' } } },
    };`,
  );
  const results = join(folder.path, 'broken');
  const command = folder.start(['resilience', file, '--results', results]);
  expect((await command.ended).code, command.out() + command.err()).toBe(96);
  const path = join(results, globSync('resilience/*/resilience.json', { cwd: results })[0] ?? 'no result');
  const { problem } = resilienceSchema.parse(JSON.parse(readFileSync(path, 'utf8')));
  expect(readFileSync(/\/\S+\.log/.exec(problem ?? '')?.[0] ?? `no path in ${problem}`, 'utf8')).toContain('no luck');
});

test('a script without its address is named after one run', async () => {
  writeFileSync(join(folder.path, 'server.cjs'), SERVER);
  writeFileSync(
    join(folder.path, 'load.js'),
    "import http from 'k6/http'; export default () => { http.get(__ENV.NO_SUCH_URL + '/items'); };",
  );
  const file = join(folder.path, 'script.scenario.ts');
  writeFileSync(
    file,
    `import { k6Script, processes } from '@windtunnel/harness/scenario';
    export default {
      name: '${folder.scenario}',
      description: 'A script whose variable is not set.',
      system: processes({ api: { command: [process.execPath, 'server.cjs'] } }),
      loads: k6Script('./load.js'),
    };`,
  );
  const results = join(folder.path, 'without-address');
  const command = folder.start(['resilience', file, '--results', results]);
  const { code } = await command.ended;
  expect(command.out()).toMatch(/the script sent no request: 'undefined\/items'/);
  expect(globSync(join(results, '**', 'run.json'))).toHaveLength(1);
  expect(code).toBe(96);
});
