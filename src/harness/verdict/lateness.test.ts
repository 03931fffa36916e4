import { expect, test } from 'vitest';
import { exitOf } from '../report/text/verdict/exit.ts';
import { decide } from './decide.ts';
import { findSpoiled, judgeGenerators } from './lateness.ts';
import { countedScenario } from './testing/counted-scenario.ts';
import { decideInWords } from './testing/sentences.ts';

const PROBLEMS = ['the generator started operations late. Lower the rate', "the generator's event loop was blocked"];

/** A scenario whose generator was late. Each threshold is [metric, expression, whether it held]. */
function late(thresholds = [], { failed = 0, hasUnsent = false, seeksKnee = false, ...more } = {}) {
  const scenario = countedScenario({ tries: [{ kind: 'iteration', ok: 20, failed }] });
  const own = thresholds.map(([metric, threshold, passed]) => ({ metric, threshold, passed, observed: 1, aborted: false }));
  const measured = { ...scenario, thresholds: [...own, ...scenario.thresholds], ...more };
  const judged = judgeGenerators({ problems: PROBLEMS, spoiled: findSpoiled(measured), hasUnsent, seeksKnee });
  const result = { ...measured, ...judged, invalidKinds: judged.invalid.map(() => 'lateness') };
  return { ...result, reasons: decide(result) };
}
const exit = (...scenarios) => exitOf({ status: 'complete', microbenchmarks: [], scenarios });

test('lateness is a warning if nothing is judged by a time or a rate', () => {
  expect(decideInWords(late())).toEqual([`0 the times and rates of this run are unreliable: ${PROBLEMS[0]}`]);
});

test.each([
  ['response_time', 'p(99)<100', 96, 96],
  ['http_req_duration{operation:buy}', 'avg<100', 96, 96],
  ['unavailable', 'max<1000', 96, 96],
  ['http_reqs', 'rate>50', 96, 96],
  ['counter{name:orders}', 'rate>5', 96, 96],
  ['trend{name:wait}', 'max<5', 96, 96],
  ['cpu', 'max<1', 96, 96],
  ['operations', 'count>100', 0, 96],
  ['dropped_iterations', 'count<1', 0, 96],
  ['dropped_iterations', 'rate<1', 0, 96],
  ['operations{outcome:info}', 'count<1', 0, 99],
  ['operations_failed', 'rate<0.1', 0, 99],
  ['checks', 'rate>0.9', 0, 99],
  ['rate{name:hits}', 'rate>0.9', 0, 99],
  ['counter{name:oversold}', 'count<1', 0, 99],
  ['operations_lost', 'count<1', 0, 99],
  ['memory', 'max<1000000', 0, 99],
])('a late run with the threshold %s %s ends with %i if it held, and with %i if not', (metric, threshold, held, missed) => {
  expect([true, false].map((passed) => exit(late([[metric, threshold, passed]])).code)).toEqual([held, missed]);
});

test('a run that lateness makes invalid has one reason, which names what was spoiled', () => {
  const slow = ['response_time', 'p(99)<100', false];
  const reasons = (...args) => decideInWords(late(...args));
  expect(reasons([slow])).toEqual([`96 invalid: the threshold response_time p(99)<100 is undecided, because ${PROBLEMS[0]}`]);
  expect(reasons([slow, ['requests', 'rate>5', false]], { hasUnsent: true })).toEqual([
    expect.stringMatching(/^96 invalid: the thresholds response_time p\(99\)<100 and 1 more are undecided/),
  ]);
  expect(reasons([], { hasUnsent: true })).toEqual([`96 invalid: the load was not sent in full, because ${PROBLEMS[0]}`]);
  expect(reasons([], { seeksKnee: true })).toEqual([expect.stringMatching(/^96 invalid: the highest sustained rate/)]);
});

test('every wrong result outranks lateness', () => {
  const slow = [['response_time', 'p(99)<100', false]];
  const violated = { ...late().verdicts, correct: 'violated' };
  expect(exit(late(slow, { verdicts: violated })).code).toBe(95);
  expect(exit(late(slow, { failed: 10 })).code).toBe(99);
  expect(exit(late([...slow, ['counter{name:oversold}', 'count<1', false]])).code).toBe(99);
  expect(exit(late(slow, { status: 'failed', statusReason: 'teardown failed: 30 of 20 were sold' })).code).toBe(1);
  expect(exit(late(slow), countedScenario({ tries: [{ ok: 10, failed: 10 }] })).code).toBe(99);
});

test.each([
  [2_300, ['deadline-exceeded'], 96],
  [300, ['deadline-exceeded'], 99],
  [2_300, ['deadline-exceeded', 'HTTP_500'], 99],
])('after a stall of %i ms with a timeout of 2 s, the failures %j give %i', (max, codes, expected) => {
  const failures = codes.map((code) => ({ code, outcome: 'info', count: 5 }));
  const instrument = { ...late().instrument, lag: { p50: 200, max } };
  expect(exit(late([], { failed: 10, failures, instrument, configuration: { operationTimeoutMs: 2_000 } })).code).toBe(expected);
});

test('generators that were on time add nothing', () => {
  const spoiled = [{ metric: 'response_time', threshold: 'p(99)<100', passed: false, aborted: false }];
  expect(judgeGenerators({ problems: [], spoiled, hasUnsent: true, seeksKnee: true })).toEqual({ lateness: [], invalid: [] });
});

test.each([
  [true, 96],
  [false, 99],
])('beside a threshold that only lag has broken, another one with passed = %s gives %i', (passed, expected) => {
  const thresholds = [
    { metric: 'response_time', threshold: 'p(90)<250', observed: 400, passed: false, undecided: true, aborted: false },
    { metric: 'counter{name:oversold}', threshold: 'count<1', observed: passed ? 0 : 1, passed, aborted: false },
  ];
  const result = { ...countedScenario({ tries: [{ kind: 'iteration', ok: 20, failed: 0 }] }), thresholds };
  expect(exit({ ...result, reasons: decide(result) }).code).toBe(expected);
});

test('in bench, a late generator spoils only the limits that were missed', () => {
  const scenario = late([
    ['response_time', 'p(50)<250', true],
    ['response_time', 'p(99)<1000', false],
  ]);
  expect(findSpoiled(scenario, true)).toMatchObject([{ threshold: 'p(99)<1000' }]);
});
