// Two flows overload a real server in turn. run.json, thresholds, the screen and the page must agree with the server's own log.
// `src/harness/verdict/figures-oracle.test.ts` draws many more loads in virtual time.

import { once } from 'node:events';
import { globSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { LONG_TIMEOUT, scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { compareRuns } from '../../../src/harness/compare/recorded/compare.ts';
import { known } from '../../../src/runtime/assert.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { formatLatency, formatRate } from '../../../src/runtime/numbers.ts';
import { nightly } from '../../../src/runtime/testing/nightly.ts';
import { asJson } from '../../../src/harness/compare/testing/documents.ts';

const folder = scenarioFolder('figures');

const SECOND_START_MS = 2_000;

/** A server with two workers of 20 ms. Its 110th `/browse` takes a second longer, and every tenth `/buy` fails. */
async function serve() {
  const log: { path: string; load: string; startMs: number; endMs: number; isOk: boolean; bytes: number }[] = [];
  const freeAtMs = [0, 0];
  const counts: Record<string, number> = {};
  const server = createServer((request, response) => {
    const [, path = '', load = ''] = (request.url ?? '').split('/');
    const number = (counts[path] = (counts[path] ?? 0) + 1);
    const startMs = systemClock.now();
    const doneMs = Math.max(startMs, freeAtMs.shift() ?? 0) + 20;
    freeAtMs.push(doneMs);
    systemClock.schedule(doneMs - startMs + (path === 'browse' && number === 110 ? 1_000 : 0), () => {
      const isOk = path !== 'buy' || number % 10 !== 0;
      const [endMs, written] = [systemClock.now(), request.socket.bytesWritten];
      response.writeHead(isOk ? 200 : 500, { 'content-length': 1_000 * path.length }).end(path.repeat(1_000));
      log.push({ path, load, startMs, endMs, isOk, bytes: request.socket.bytesWritten - written });
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return { log, address: `127.0.0.1:${(server.address() as AddressInfo).port}` };
}

async function startAgent(env: Record<string, string>): Promise<string[]> {
  const agent = folder.start(['agent', '--listen', '127.0.0.1:0'], { env });
  await agent.printed(/agent on /);
  return ['--agents', /agent on ([\d.:]+)/.exec(agent.err())?.[1] ?? ''];
}

const flow = (load: string, startMs: number) => `${load}: {
  executor: 'shared-iterations', vus: 8, iterations: 60, startTime: '${startMs}ms', tags: { part: '${load}' },
  workload: { kind: 'function', async run({ http, pause, check, iteration }) {
    await http.get('/browse/${load}', { name: 'browse', tags: { type: 'page', iteration } });
    await pause('10ms');
    const isBought = await http.post('/buy/${load}', { tags: { name: 'buy', type: 'api' } }).then(() => true, () => false);
    check('bought', isBought, { type: 'api' });
  } } }`;

test.for(['threads', ...nightly('an agent')])("the figures of %s agree with a real server's log", async (where) => {
  const { log, address } = await serve();
  const thresholds = {
    'http_reqs{name:browse}': ['count>0', 'rate>0'],
    'http_req_duration{name:browse}': ['p(99)>0'],
    'http_req_duration{type:page}': ['p(99)>0'],
    'http_reqs{type:api,part:second}': ['count>0'],
    'http_req_failed{type:api}': ['count<100'],
    'checks{type:api}': ['rate>0.5'],
  };
  const file = folder.writeOwn(`system: { kind: 'external', httpEndpoints: ['${address}'] }, operationTimeout: '${LONG_TIMEOUT}',
    generators: 2, loads: { ${flow('first', 0)}, ${flow('second', SECOND_START_MS)} }, thresholds: ${JSON.stringify(thresholds)}`);
  const env = { XDG_STATE_HOME: join(folder.path, 'state') };
  const results = join(folder.path, 'results');
  const run = folder.start(['run', file, '--results', results, ...(where === 'threads' ? [] : await startAgent(env))], { env });
  expect((await run.ended).code, run.out() + run.err()).toBe(0);
  const stored = await folder.resultOf(results);
  const result = known(stored.scenarios[0], 'a scenario');
  const compared = asJson(compareRuns(stored, stored)).requests ?? [];
  const page = readFileSync(known(globSync(join(results, '*/report.html'))[0], 'a page'), 'utf8');
  const rowOf = (name: string) =>
    known(
      result.requests?.find((row) => row.name === name && row.load === undefined),
      name,
    );

  // Rates cover the time in which either load ran, which is at least the time in which the server worked for it.
  const [first = 0, second = 0] = (result.loads ?? []).map(({ ranUntilMs }) => ranUntilMs ?? 0);
  const ranMs = Math.min(first, SECOND_START_MS) + Math.max(first, second) - SECOND_START_MS;
  const ofFirst = log.filter(({ load }) => load === 'first');
  expect(first).toBeGreaterThan(
    Math.max(...ofFirst.map(({ endMs }) => endMs)) - Math.min(...ofFirst.map(({ startMs }) => startMs)),
  );

  for (const name of ['browse', 'buy']) {
    const [row, own] = [rowOf(name), log.filter(({ path }) => path === name)];
    const times = own.flatMap(({ startMs, endMs, isOk }) => (isOk ? [endMs - startMs] : [])).sort((a, b) => a - b);
    expect(row).toMatchObject({ count: own.length, failed: own.length - times.length, fewSamples: ['p95', 'p99'] });
    expect(row.perSecond).toBeCloseTo((1_000 * own.length) / ranMs, 1);
    expect(compared.filter((each) => each.row === name)).toMatchObject([
      { quantity: 'failures', head: (100 * (own.length - times.length)) / own.length },
      { quantity: 'response bytes', head: own.find(({ isOk }) => isOk)?.bytes },
    ]);
    // A client waits for every request at least as long as the server worked on it.
    for (const p of [50, 95, 99] as const)
      expect(row[`p${p}`]).toBeGreaterThan(known(times[Math.ceil((times.length * p) / 100) - 1], 'a time') * 0.99);

    const { p50, p95, p99, max } = known(row.responseTime, 'times');
    // A percentile that is merely the maximum is shown as a dash.
    const tail = [times.length < 20 ? undefined : p95, times.length < 100 ? undefined : p99];
    const shown = [String(own.length), formatRate(row.perSecond), ...[p50, ...tail, max].map((ms) => formatLatency(ms))];
    const line = run
      .out()
      .split('\n')
      .find((each) => each.trim().startsWith(`${name} `));
    expect(line?.split(/[\s†]+/)).toEqual(expect.arrayContaining(shown));
    const cells = new RegExp(`>${name}</th>(.*?)</tr>`).exec(page)?.[1]?.split(/(?:<[^>]*>|[\s†])+/);
    expect(cells).toEqual(expect.arrayContaining(shown));
  }

  const browse = rowOf('browse');
  expect(browse.p99, 'the one slow request is not the p99').toBeLessThan(known(browse.max, 'a maximum'));
  const buys = log.filter(({ path }) => path === 'buy');
  const failed = buys.filter(({ isOk }) => !isOk).length;
  expect(result.thresholds.filter(({ isDefault }) => isDefault !== true).map(({ observed }) => observed)).toEqual([
    browse.count,
    browse.perSecond,
    browse.p99,
    browse.p99,
    buys.filter(({ load }) => load === 'second').length,
    failed,
    (buys.length - failed) / buys.length,
  ]);
});
