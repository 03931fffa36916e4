// k6 scripts through the command line. The server's own record says what they have sent.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { openServer } from '../../../src/harness/k6/testing/run-script.ts';
import { EXIT } from '../../../src/runtime/exit-code.ts';
import { nightly } from '../../../src/runtime/testing/nightly.ts';

const SERVER = "require('node:http').createServer((_request, response) => response.end()).listen(process.env.PORT)";
const folder = scenarioFolder('k6');

async function run(file: string, ...flags: string[]) {
  const results = join(folder.path, 'results');
  const running = folder.start(['run', file, '--results', results, ...flags], { cwd: folder.path });
  const { code } = await running.ended;
  const output = running.out() + running.err();
  return { code, output, stdout: running.out(), scenario: async () => (await folder.resultOf(results)).scenarios[0] };
}

function writeScript(text: string) {
  writeFileSync(join(folder.path, 'load.js'), `import http from 'k6/http';\nimport exec from 'k6/execution';\n${text}`);
  return 'load.js';
}

const EVERY_FOURTH_FAILS = `export const options = { vus: 50, duration: '1h', thresholds: { http_req_failed: ['rate<0.3'], http_reqs: ['count==41'] } };
  export const setup = () => void http.get(__ENV.URL + '/setup');
  export default () => http.get(__ENV.URL + (exec.scenario.iterationInTest % 4 === 0 ? '/broken' : '/sound'));
  export const handleSummary = ({ metrics }) => ({ stdout: JSON.stringify(metrics.http_req_failed.values) });`;

test.for([{ flags: [], code: EXIT.thresholds }, ...nightly({ flags: ['--strict'], code: EXIT.thresholds })])(
  "a request that never succeeds gives $code with the flags $flags, although the script's thresholds hold",
  async ({ flags, code }) => {
    const server = await openServer(({ line }, response) => response.writeHead(line === 'GET /broken' ? 500 : 200).end());
    const ended = await run(
      writeScript(EVERY_FOURTH_FAILS),
      '-e',
      `URL=${server.origin}`,
      '-u',
      '4',
      '-i',
      '40',
      ...'--generators=2 -q --no-color --tag build=77 --summary-export=summary.json -o json=points.json'.split(' '),
      '--summary-trend-stats=avg,p(99.9)',
      ...flags,
    );
    expect(ended.code, ended.output).toBe(code);
    expect(ended.output).toMatch(/GET \/broken. never succeeded/);
    expect(server.received).toHaveLength(41);
    expect(JSON.parse(ended.stdout)).toMatchObject({ passes: 10, fails: 31 });
    expect(ended.output).toMatch(/failed +avg +p\(99\.9\)\n/);
    const read = (name: string) => readFileSync(join(folder.path, name), 'utf8');
    expect(JSON.parse(read('summary.json'))).toMatchObject({
      metrics: { http_reqs: { count: 41 }, http_req_failed: { value: 10 / 41, thresholds: { 'rate<0.3': false } } },
    });
    const lines = read('points.json')
      .match(/.*"metric":"http_reqs".*/g)
      ?.map((line) => JSON.parse(line) as unknown);
    expect(lines).toMatchObject([
      { type: 'Metric', data: { type: 'counter', thresholds: ['count==41'] } },
      ...server.received.map(() => ({ type: 'Point', data: { value: 1, tags: { build: '77', method: 'GET' } } })),
    ]);
    expect((await ended.scenario())?.thresholds.filter(({ script }) => script)).toMatchObject([
      { passed: true },
      { passed: true },
    ]);
  },
);

test.for([
  { call: "exec.test.abort('no stock')", code: EXIT.thresholds, words: /aborted the test: no stock, at .*load\.js:5/ },
  { call: "reply['oc' + 'sp']", code: EXIT.configuration, words: /response\.ocsp is not available/ },
])('$call ends a long test with $code, after its teardown', { tags: 'nightly' }, async ({ call, code, words }) => {
  const server = await openServer();
  const ended = await run(
    writeScript(`export const options = { vus: 2, duration: '1h' };
      export const teardown = () => http.get('${server.origin}/teardown');
      export default function () { const reply = http.get('${server.origin}'); try { ${call} } catch {} }`),
  );
  expect(ended.code, ended.output).toBe(code);
  expect(ended.output.replaceAll(/\s+/g, ' ')).toMatch(words);
  expect(server.lines().at(-1)).toBe('GET /teardown');
});

test('a scenario starts the system that a script reaches at its own address, and breaks it', async () => {
  writeScript(`import { sleep } from 'k6';
    export const options = { vus: 2, duration: '6s' };
    export default function () { http.get('http://localhost:3000/'); sleep(0.05); }`);
  const file = folder.writeOwn(`
    system: { kind: 'processes', services: { api: { command: [process.execPath, '-e', ${JSON.stringify(SERVER)}] } } },
    loads: (await import('@windtunnel/harness/scenario')).k6Script('./load.js'), recovery: '1s',
    faults: [{ kind: 'pause', target: 'api', at: '2s', duration: '500ms' }]`);
  const ended = await run(file);
  expect(ended.code, ended.output).toBe(EXIT.passed);
  expect(await ended.scenario()).toMatchObject({
    faults: [{ proof: { proven: true } }],
    notes: expect.arrayContaining(["the script's requests to localhost:3000 go to api"]),
  });
});

test('two thresholds of one name say whose they are, and a request that hangs is in the table', async () => {
  const server = await openServer(
    ({ line }, response) => line === 'GET /hangs' || response.writeHead(line === 'GET /broken' ? 500 : 200).end(),
  );
  writeScript(`export const options = { thresholds: { http_reqs: ['count==3'] },
      scenarios: { a: { executor: 'shared-iterations', maxDuration: '3s', gracefulStop: '0s' } } };
    const get = (path) => void http.get('${server.origin}' + path);
    export const setup = () => ['/a', '/b'].forEach(get);
    export default () => ['/broken', '/hangs'].forEach(get);`);
  const ended = await run(
    folder.writeOwn(`system: { kind: 'external' }, thresholds: { http_reqs: ['count==2'] },
    loads: (await import('@windtunnel/harness/scenario')).k6Script('./load.js')`),
  );
  expect(ended.code, ended.output).toBe(EXIT.thresholds);
  const { thresholds = [], requests = [] } = (await ended.scenario()) ?? {};
  expect(requests.at(-1)).toMatchObject({ name: 'GET /hangs', count: 1, failed: 1 });
  expect(thresholds.slice(0, 2)).toMatchObject([
    { passed: true, note: expect.stringMatching(/^the script's.*with 2 samples of setup.*without 1 unfinished request/) },
    { passed: true, note: "the scenario's, over the loads" },
  ]);
});

const NINE_DROPPED = "{ dropped_iterations: ['count==9'] }";

test.for([
  ['shared-iterations', '{}', EXIT.invalid, '1 of 10 iterations'],
  ...nightly(
    ['shared-iterations', NINE_DROPPED, EXIT.passed, '✓ dropped_iterations'],
    ['per-vu-iterations', NINE_DROPPED, EXIT.passed, '✓ dropped_iterations'],
  ),
])('%s with the thresholds %s gives %i for what maxDuration leaves out', async ([executor, thresholds, code, words]) => {
  const ended = await run(
    writeScript(`import { sleep } from 'k6';
    export const options = { thresholds: ${thresholds},
      scenarios: { a: { executor: '${executor}', iterations: 10, maxDuration: '2s' } } };
    export default () => sleep(2.1);`),
  );
  expect(ended.code, ended.output).toBe(code);
  expect(ended.output.replaceAll(/\s+/g, ' ')).toContain(words);
});
