import { expect, test } from 'vitest';
import { describeMaxRate } from '../../report/text/figures/max-rate.ts';
import { maxRate as maxRateSchema, type MaxRate, type RateTry } from '../../result/parts/max-rate.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { steps } from '../../scenario/scenario.ts';
import { decide } from '../../verdict/decide.ts';
import { concludeSearch } from './conclude-search.ts';
import { brokenThreshold, failedTry, GET, heldTry, httpScenario, soundResult, VIOLATED } from './testing/try-results.ts';

const SLOW = { thresholds: [brokenThreshold('response_time', 'p95<100ms')] };
const BY_THRESHOLD = { breach: { kind: 'threshold', metric: 'response_time', threshold: 'p95<100ms' } } as const;
const POOL = { resource: { kind: 'pool', service: 'api' } } as const;
const BUSY = { resource: { kind: 'busy-machine', evidence: 'other programs used half of the CPU' } } as const;

/** The description tells whose result was chosen. */
function played(tried: RateTry, more: Partial<ScenarioResult> = {}) {
  return { tried, result: soundResult({ description: `at ${tried.rate}`, ...more }) };
}

type Played = ReturnType<typeof played>;

function conclude(outcome: MaxRate['outcome'], tries: Played[], stoppedBy?: Played, scenario = httpScenario()) {
  const { result } = concludeSearch(scenario, { outcome, tries, ...(stoppedBy && { stoppedBy }) });
  const line = describeMaxRate(maxRateSchema.parse(result.maxRate));
  return { line, shown: result.description, status: result.status, codes: decide(result).map(({ exitCode }) => exitCode) };
}

function narrowed(first: Partial<RateTry>, second: Partial<RateTry>, overload: Partial<RateTry> = {}): Played[] {
  const failures = [failedTry(450, overload), failedTry(416, first), failedTry(416, second)];
  return [played(heldTry(150)), ...failures.map((each) => played(each, SLOW)), played(heldTry(384))];
}

test('the result is that of the rate that held, and a higher try may name the resource', () => {
  expect(conclude('found', narrowed(BY_THRESHOLD, BY_THRESHOLD, POOL))).toEqual({
    line: '384/s; at 416/s response_time p95<100ms broke; limit: a connection pool of api',
    shown: 'at 384',
    status: 'complete',
    codes: [],
  });
});

test('without a finding, the throughput of an overload tells how many requests are served at once', () => {
  expect(conclude('found', narrowed({}, {}, { achieved: 400, p50: 300 })).line).toBe(
    '384/s; at 416/s the system fell behind; limit: not known, but it serves about 8 at a time',
  );
});

test('the rate is a lower bound only if every failure above it was disturbed', () => {
  expect(conclude('found', narrowed(BUSY, BUSY, POOL))).toMatchObject({
    line: 'at least 384/s; at 416/s the system fell behind; limit: other programs used half of the CPU',
    codes: [],
  });
  expect(conclude('found', narrowed(POOL, BUSY)).line).toMatch(/^384\/s.*pool of api$/);
});

test('a violation at a higher rate is the result', () => {
  const wrong = played(failedTry(450, { breach: { kind: 'violation' } }), VIOLATED);
  expect(conclude('stopped', [played(heldTry(150))], wrong)).toMatchObject({
    line: 'at least 150/s; at 450/s results were wrong; the search ended early',
    shown: 'at 450',
    codes: [95],
  });
});

test('Ctrl-C keeps the highest rate that held, and does not count the try that it cut short', () => {
  expect(conclude('stopped', [played(heldTry(150))], played(failedTry(450), { status: 'interrupted' }))).toMatchObject({
    line: 'at least 150/s; the search ended early',
    shown: 'at 150',
    status: 'interrupted',
  });
});

test.for<[string, MaxRate['outcome'], Played[], number]>([
  ['a threshold broke at every rate', 'none-held', [played(failedTry(10), SLOW), played(failedTry(1), SLOW)], 99],
  ['the system fell behind at every rate', 'none-held', [played(failedTry(10)), played(failedTry(1))], 96],
  ['the system did not recover', 'not-recovered', [played(heldTry(150)), played(failedTry(450), SLOW)], 96],
  ['the tries did not agree', 'unsettled', [played(heldTry(150)), played(failedTry(450), SLOW)], 96],
])('a search does not pass if %s', ([, outcome, tries, code]) => {
  expect(conclude(outcome, tries).codes).toEqual([code]);
});

test.for<[string, Partial<RateTry>, number[]]>([
  ['>=300', {}, []],
  ['>=500', {}, [99]],
  ['>=300', BUSY, []],
  ['>=500', BUSY, [96]],
])('the threshold knee %s judges the rate that was found, with the failure %o', ([threshold, failure, codes]) => {
  const stages = steps({ from: 100, to: 200, by: 100, duration: '1s' });
  const rising = { executor: 'ramping-arrival-rate', startRate: 100, stages, preAllocatedVUs: 5, workload: GET } as const;
  const scenario = httpScenario({ rising }, { saturation: { p99: 100 }, thresholds: { knee: [threshold] } });
  expect(conclude('found', narrowed(failure, failure), undefined, scenario).codes).toEqual(codes);
});
