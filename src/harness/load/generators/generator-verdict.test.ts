import { expect, test } from 'vitest';
import { arrivals, closedLoop, scenarioOf } from '../users/testing/fake-server.ts';
import { LatencyHistogram } from '../../result/statistics/histogram.ts';
import type { GeneratorInstrument } from '../../result/schema.ts';
import { generatorProblems, instrumentOf, limitedLoads } from './generator-verdict.ts';

const moment = (atMs: number, lagMax: number) => ({
  atMs,
  started: 10,
  dropped: 0,
  lagMax,
  eventLoopDelay: { p99: 1, max: 2 },
  cpu: 0.3,
});
const good: GeneratorInstrument = {
  generator: 1,
  started: 100,
  lag: { p50: 0.1, p99: 2, max: 9 },
  eventLoopDelay: { p99: 3, max: 8 },
  cpu: 0.3,
  dropped: 2,
  moments: [moment(0, 900), moment(1_000, 3), moment(2_000, 9)],
};
const late = {
  ...good,
  generator: 2,
  lag: { p50: 5, p99: 120, max: 200 },
  cpu: 0.7,
  dropped: 0,
  moments: [moment(0, 999), moment(1_000, 200), moment(2_000, 4)],
};
const scenario = scenarioOf({ a: arrivals(10, '3s') }, { warmup: '1s' });
const withFunction = scenarioOf({
  a: arrivals(10, '3s'),
  sums: arrivals(10, '3s', { workload: { kind: 'function', run: () => Promise.resolve() } }),
});

test('the instrument of a run is the lag of all operations, and the worst generator', () => {
  const lag = new LatencyHistogram();
  for (let at = 0; at < 100; at++) lag.record(at * 1_000);
  expect(instrumentOf(lag, [good, { ...late, eventLoopDelay: { p99: 1, max: 90 } }])).toMatchObject({
    lag: { p50: expect.closeTo(49, 0) as number, max: expect.closeTo(99, 0) as number },
    eventLoopDelay: { p99: 3, max: 90 },
    cpu: 0.7,
    dropped: 2,
    generators: [{ generator: 1 }, { generator: 2 }],
  });
});

test('one generator that was late is enough; it is named, and when, the warm-up left out', () => {
  expect(generatorProblems([good], scenario, ['the generator'])).toEqual([]);
  expect(generatorProblems([good, late], scenario, ['generator 1 (a:1)', 'generator 2 (b:1)'])).toEqual([
    'generator 2 (b:1) started operations late: schedule lag p99 120ms, limit 50.0ms (operationTimeout / 40), worst at 1.0s. Lower the rate, or raise --generators',
  ]);
  expect(generatorProblems([late], scenario, ['the generator'])[0]).toMatch(/^the generator started operations late/);
  const early = { ...late, moments: late.moments.slice(0, 1) };
  expect(generatorProblems([early], { ...scenario, warmupMs: 0 }, ['the generator'])[0]).toMatch(/worst at 0s\./);
});

test('generators with too few operations for a p99 are judged by that of all operations', () => {
  const few = [9, 3_000].map((max) => ({ ...late, lag: { p50: 1, max } }));
  expect(generatorProblems(few, scenario, ['a', 'b'], 2_900)).toEqual([expect.stringMatching(/^b started operations late/)]);
  expect(generatorProblems(few, scenario, ['a', 'b'], 5)).toEqual([]);
});

test('a closed loop that kept its generator busy was limited by it, unless it only failed', () => {
  const closed = scenarioOf({ users: closedLoop(5, '3s') });
  const busy = { ...good, moments: good.moments.map((each) => ({ ...each, utilization: 0.99 })) };
  const measured = (outcome: 'ok' | 'fail') => [{ load: 'users', outcome, count: 10 }];
  expect(limitedLoads([busy], closed, measured('ok'))).toEqual([
    expect.stringContaining('the load was limited by the generator, not by the system') as string,
  ]);
  expect(limitedLoads([busy], closed, measured('fail'))).toEqual([]);
  expect(limitedLoads([good], closed, measured('ok'))).toEqual([]);
});

test('the generator that was latest comes first', () => {
  const stalled = { ...late, lag: { ...late.lag, max: 3_000 } };
  expect(generatorProblems([late, stalled], scenario, ['a', 'b']).map((text) => text[0])).toEqual(['b', 'a']);
});

test('the remedy fits the cause: other work on the machine, or the functions that run in it', () => {
  const remedy = (cpu, loads) => generatorProblems([{ ...late, cpu }], loads, ['it']).map((text) => text.split('. ')[1]);
  expect(remedy(0.06, scenario)).toEqual([
    'The load generator was kept waiting: stop other work on its machine, or send the load from agents on other machines',
  ]);
  expect(remedy(0.06, withFunction)).toEqual([expect.stringMatching(/avoid blocking calls in the functions of sums,/)]);
  expect(remedy(0.7, withFunction)).toEqual([expect.stringMatching(/^Take slow synchronous work out of the functions of sums,/)]);
  expect(generatorProblems([good], withFunction, ['the generator'])).toEqual([]);
});

test('a generator that was busy for less than a second is not saturated', () => {
  const busy = { ...good, cpu: 0.99 };
  expect(generatorProblems([busy], scenario, ['it'])).toEqual([expect.stringContaining('it was saturated')]);
  expect(generatorProblems([{ ...busy, moments: [moment(0, 1)] }], scenario, ['it'])).toEqual([]);
});
