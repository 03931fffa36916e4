// Checks the ledger of real processes against the receipts that their store has got.

import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { start } from '../../../src/cli/testing/windtunnel.ts';
import { Project } from '../../../src/harness/benchmarks/micro/testing/project.ts';

const CALL = `const call = (method, path) => fetch('http://' + process.env.STORE + path, { method }).then((reply) => reply.text());`;
const SLEEP = 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 500)';
const FILES = {
  'store.cjs': `let jobs = 0;
require('node:http').createServer(({ method, url }, response) => {
  if (url === '/receipts') require('node:fs').appendFileSync('receipts.txt', 'x');
  else if (method === 'POST') jobs++;
  response.end(method === 'GET' && jobs > 0 ? String(jobs--) : '');
}).listen(process.env.PORT, '127.0.0.1');`,
  'worker.mjs': `${CALL} await call('GET', '/jobs'); console.log('started');
for (;;)
  if (await call('GET', '/jobs')) await Promise.all([call('POST', '/receipts'), call('POST', '/receipts')]);
  else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);`,
  'api.cjs': `${CALL}
require('node:http').createServer((_, response) => call('POST', '/jobs').then(() => response.end())).listen(process.env.PORT, '127.0.0.1');`,
  'shop.ts': `import { defineScenario, processes } from '@windtunnel/harness/scenario';
const env = ({ address }) => ({ STORE: address('store') });
export default defineScenario({ name: 'shop', description: 'A worker stores two receipts for each order.', operationTimeout: '1m', warmup: '0s',
  system: processes({
    store: { command: ['node', 'store.cjs'] },
    worker: { command: ['node', 'worker.mjs'], ready: { output: 'started' }, env },
    api: { command: ['node', 'api.cjs'], env },
  }),
  loads: { orders: { executor: 'shared-iterations', vus: 1, iterations: 20, workload: { kind: 'http', method: 'POST', url: '/orders' } } },
  thresholds: { drain_time: ['max<10m'] },
});`,
};

test.for([
  ['gives a failed job up', Infinity, '6s', 99],
  ['retries it after a long silence', 80, '10m', 0],
] as const)('a worker that logs an error and %s', { tags: 'nightly' }, async ([, pollsBeforeRetry, drainTimeout, code]) => {
  const worker = `${CALL} await call('GET', '/jobs'); console.log('started');
for (let jobs = 0, emptyPolls = 0; ; )
  if (await call('GET', '/jobs')) {
    emptyPolls = 0;
    if (++jobs === 30) console.error(new Error('no stock'));
    else await call('POST', '/receipts');
  } else if (++emptyPolls === ${pollsBeforeRetry} && jobs >= 30) await call('POST', '/receipts');
  else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);`;
  const load = "executor: 'constant-arrival-rate', rate: 10, duration: '4s', preAllocatedVUs: 40";
  const scenario = FILES['shop.ts']
    .replace(/thresholds: .*/, `passes: 'survey', backgroundWork: { drainTimeout: '${drainTimeout}' },`)
    .replace(/executor: .* iterations: 20/, load);
  using project = new Project({ ...FILES, 'worker.mjs': worker, 'shop.ts': scenario });
  const running = start(['run', 'shop.ts'], { cwd: project.folder });
  expect((await running.ended).code, running.err() + running.out()).toBe(code);
  expect(running.out().includes('Unfinished work in worker')).toBe(code === 99);
});

test.for([
  ['logs an error for 8 of 50 jobs, and drops them', "console.error(new Error('no stock'))", '3s', 96],
  ['logs its error only long after the load', `${SLEEP}; if (jobs === 48) console.error(new Error('no stock'))`, '20s', 96],
  ['gets an error for 8 of 50 writes, and drops them', "await call('POST', '/receipts?refuse')", '3s', 96],
  ['retries such writes after a long silence', "await call('POST', '/receipts?refuse'), retries++", '10m', 0],
  ['has nothing to do for 8 of 50 jobs', '', '10m', 0],
] as const)('without single requests, a worker that %s', { tags: 'nightly' }, async ([, onBadJob, drainTimeout, code]) => {
  const worker = `${CALL} await call('GET', '/jobs'); console.log('started');
for (let jobs = 0, emptyPolls = 0, retries = 0; ; )
  if (await call('GET', '/jobs')) {
    emptyPolls = 0;
    if (++jobs % 6 === 0) { ${onBadJob} } else await call('POST', '/receipts');
  } else if (++emptyPolls > 80 && retries > 0) retries--, await call('POST', '/receipts');
  else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);`;
  const store = FILES['store.cjs'].replace(
    '  if (url',
    "  if (url.endsWith('?refuse')) response.statusCode = 500;\n  else if (url",
  );
  const scenario = FILES['shop.ts']
    .replace(/thresholds: .*/, `passes: 'combined', backgroundWork: { drainTimeout: '${drainTimeout}' },`)
    .replace('iterations: 20', 'iterations: 50');
  using project = new Project({ ...FILES, 'store.cjs': store, 'worker.mjs': worker, 'shop.ts': scenario });
  const running = start(['run', 'shop.ts'], { cwd: project.folder });
  expect((await running.ended).code, running.err() + running.out()).toBe(code);
  expect(running.out().includes('may have lost work')).toBe(code === 96);
});

test('with two passes, a job that a crash of its worker loses fails the run', { tags: 'nightly' }, async () => {
  // The second start of the worker is that of the timed pass. It holds its first job until it is killed.
  const worker = `${CALL} import { appendFileSync, readFileSync } from 'node:fs';
appendFileSync('starts.txt', 'x');
const holdsJob = readFileSync('starts.txt').length === 2;
await call('HEAD', '/jobs'); console.log('started');
for (;;)
  if (!(await call('GET', '/jobs'))) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100);
  else if (holdsJob) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  else await call('POST', '/receipts');`;
  const faults = "faults: [{ kind: 'crash', target: 'worker', at: '3s', duration: '500ms' }]";
  const scenario = FILES['shop.ts']
    .replace(/thresholds: .*/, `passes: 'both', ${faults}, backgroundWork: { drainTimeout: '15s' },`)
    .replace(/executor: .* iterations: 20/, "executor: 'constant-arrival-rate', rate: 10, duration: '7s', preAllocatedVUs: 70");
  using project = new Project({ ...FILES, 'worker.mjs': worker, 'shop.ts': scenario });
  const running = start(['run', 'shop.ts'], { cwd: project.folder });
  expect((await running.ended).code, running.err() + running.out()).toBe(99);
  expect(running.out()).toContain('Unfinished work in worker: 1 of');
  const [file = ''] = globSync(join(project.folder, 'results/*/run.json'));
  const { linkUse } = JSON.parse(readFileSync(file, 'utf8')).scenarios[0];
  expect(linkUse.used).toBe(true);
  expect(project.read(file.slice(project.folder.length).replace('run.json', 'report.html'))).toContain(
    'to check whether the faults lose or repeat background work',
  );
});

const WAIT = 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100)';

test.for([
  [
    'loses a job in a crash',
    `if (isFirstStart && ++jobs === 10) for (;;) ${WAIT}; else await call('POST', '/receipts')`,
    '5s',
    96,
  ],
  ['is slow, and takes no job before the crash', `await call('POST', '/receipts'); ${SLEEP}`, '1m', 0],
] as const)('in one pass with faults, a worker that %s', { tags: 'nightly' }, async ([, onJob, drainTimeout, code]) => {
  const worker = `${CALL} import { appendFileSync, readFileSync } from 'node:fs';
appendFileSync('starts.txt', 'x');
const isFirstStart = readFileSync('starts.txt').length === 1;
await call('HEAD', '/jobs'); console.log('started');
for (let jobs = 0; ; )
  if ((isFirstStart && ${code === 0}) || !(await call('GET', '/jobs'))) ${WAIT};
  else { ${onJob} }`;
  const faults = "faults: [{ kind: 'crash', target: 'worker', at: '3s', duration: '500ms' }]";
  const scenario = FILES['shop.ts']
    .replace(/thresholds: .*/, `${faults}, backgroundWork: { drainTimeout: '${drainTimeout}' },`)
    .replace(/executor: .* iterations: 20/, "executor: 'constant-arrival-rate', rate: 10, duration: '7s', preAllocatedVUs: 70");
  using project = new Project({ ...FILES, 'worker.mjs': worker, 'shop.ts': scenario });
  const running = start(['run', 'shop.ts'], { cwd: project.folder });
  expect((await running.ended).code, running.err() + running.out()).toBe(code);
  expect(running.out().includes('may have lost or repeated work')).toBe(code === 96);
});

test("a run waits for its worker, and counts the worker's writes but not its polls", async () => {
  using project = new Project(FILES);
  const running = start(['run', 'shop.ts'], { cwd: project.folder });
  expect((await running.ended).code, running.err() + running.out()).toBe(0);
  const read = (file: string): string => readFileSync(globSync(join(project.folder, 'results/*', file))[0] ?? '', 'utf8');
  const { ledger } = JSON.parse(read('run.json')).scenarios[0];
  const effect = { from: 'worker', name: 'POST /receipts', causes: [{ name: 'POST /orders', times: 2 }] };
  expect(ledger).toMatchObject({ entries: [{ effect, expected: 40, done: project.read('receipts.txt').length }], unsteady: [] });
  expect(read('report.html')).toContain('Writes of worker: accepted and done');
});
