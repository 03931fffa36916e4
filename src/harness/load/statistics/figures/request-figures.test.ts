import { expect, test } from 'vitest';
import { rowsByName } from '../../../result/parts/requests.ts';
import { arrivals, scenarioOf } from '../../users/testing/fake-server.ts';
import { LoadTimes } from '../load-times.ts';
import { Recorder } from '../recorder.ts';
import { requestFiguresOf } from './request-figures.ts';

const PHASES = [
  { phase: 'warmup', startMs: 0, endMs: 1_000 },
  { phase: 'baseline', startMs: 1_000, endMs: 10_000 },
] as const;

// Two flows run in turn, 20 times a second. Both browse, and the second one also pays, in a step that fails every tenth time.
const times = new LoadTimes(scenarioOf({ first: arrivals(20, '5s'), second: arrivals(20, '5s', { startTime: '5s' }) }));
const recorder = new Recorder((ms) => (ms < 1_000 ? 'warmup' : 'baseline'), 0, [], times);
for (let at = 0; at < 200; at++) {
  const load = at < 100 ? 'first' : 'second';
  const ok = {
    load,
    isRead: false,
    outcome: 'ok',
    code: undefined,
    scheduledMs: at * 50,
    sentMs: at * 50 + 1,
    atMs: at * 50 + 2,
  } as const;
  recorder.stepEnded({ ...ok, operation: 'browse', exchange: {} });
  if (load === 'second') {
    recorder.stepEnded({ ...ok, operation: 'pay', exchange: {}, ...(at % 10 === 0 && { outcome: 'fail', code: 'HTTP_500' }) });
    recorder.stepEnded({ ...ok, operation: 'checkout' });
  }
  recorder.ended({ ...ok, operation: 'function' });
}
const { requests, flows = [] } = requestFiguresOf(recorder, ['first', 'second'], times.during(PHASES));

test('there is a row for all requests, for each load, for each of its names, and for names that loads share', () => {
  expect(requests.map((row) => [row.load, row.name, row.count, row.failed, row.perSecond, row.timed, row.inWarmUp])).toEqual([
    [undefined, undefined, 300, 10, 280 / 9, 270, 20],
    ['first', undefined, 100, 0, 20, 80, 20],
    ['first', 'browse', 100, 0, 20, 80, 20],
    ['second', undefined, 200, 10, 40, 190, 0],
    ['second', 'browse', 100, 0, 20, 100, 0],
    ['second', 'pay', 100, 10, 20, 90, 0],
    [undefined, 'browse', 200, 0, 20, 180, 20],
  ]);
  expect(rowsByName(requests).map(({ name, count }) => `${name} ${count}`)).toEqual(['pay 100', 'browse 200']);
});

test('a row has service times, response times, and the percentiles that rest on few samples', () => {
  expect(requests[0]).toMatchObject({ mean: 1, p50: 1, p95: 1, p99: 1, max: 1, responseTime: { p99: 2 }, fewSamples: ['p99'] });
  expect(requests[1]?.fewSamples).toEqual(['p95', 'p99']);
});

test('iterations and steps have rows apart from the requests', () => {
  expect(flows.map(({ kind, load, name, count, perSecond }) => [kind, load, name, count, perSecond])).toEqual([
    ['iteration', 'first', 'function', 100, 20],
    ['iteration', 'second', 'function', 100, 20],
    ['iteration', undefined, 'function', 200, 20],
    ['step', 'second', 'checkout', 100, 20],
  ]);
});

test('a flow without requests adds none to those of another load', () => {
  const both = new Recorder(() => 'baseline');
  const ok = { isRead: false, outcome: 'ok', code: undefined, scheduledMs: 1_000, sentMs: 1_000, atMs: 1_001 } as const;
  both.ended({ ...ok, load: 'second', operation: 'function' });
  const counts = () =>
    requestFiguresOf(both, ['first', 'second'], times.during(PHASES)).requests?.find(({ load }) => load === undefined)?.count;
  expect(counts()).toBe(1);
  for (const operation of ['browse', 'pay']) both.stepEnded({ ...ok, load: 'first', operation, exchange: {} });
  both.ended({ ...ok, load: 'first', operation: 'function' });
  expect(counts()).toBe(2);
});
