import { describe, expect, test } from 'vitest';
import { describeReason } from '../report/text/verdict/reason-sentences.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { decide, findFailedSubject } from './decide.ts';
import { countedScenario, CRASH, type Story, type Tries } from './testing/counted-scenario.ts';
import { exitOf } from '../report/text/verdict/exit.ts';

const HALF = { operations_failed: 'rate<0.5' };
const WORKS: Tries = { in: [1, 10], ok: 2_000 };
const HANGS: Tries = { in: [10, 10.01], failed: 4, code: 'deadline-exceeded', takesMs: 10_000 };
const FAILS: Tries = { in: [10, 20], failed: 500 };
const PAUSES: Tries[] = [WORKS, { ...HANGS, takesMs: 5_000 }, { in: [15, 20], ok: 1_000 }];

const verdictOf = (scenario: ScenarioResult) => decide(scenario).map(({ kind, exitCode }) => `${kind} ${exitCode}`);
const sentencesOf = (scenario: ScenarioResult) => decide(scenario).map((reason) => describeReason(reason, scenario));

test.each<[string, Story, string]>([
  ['hangs for good', { tries: [WORKS, HANGS] }, 'stopped-working 99'],
  ['hangs for good, with an allowance', { tries: [WORKS, HANGS], thresholds: HALF }, 'stopped-working 99'],
  ['keeps its only user waiting', { tries: [WORKS, { ...HANGS, failed: 1, code: 'cut-off' }] }, 'stopped-working 99'],
  ['fails until the end', { tries: [WORKS, FAILS], thresholds: HALF }, 'stopped-working 99'],
  ['hangs long after a fault', { tries: [WORKS, HANGS], faults: [CRASH] }, 'stopped-working 99'],
  ['fails in the last moment', { tries: [WORKS, { in: [19.8, 20], failed: 10 }] }, 'stopped-working 0'],
  ['hangs for a quarter of the time', { tries: PAUSES }, 'outage 99'],
  ['hangs for longer than is allowed', { tries: PAUSES, thresholds: { operations_failed: 'rate<0.05' } }, 'outage 99'],
  [
    'loses one request of its only user',
    { tries: PAUSES.with(1, { ...HANGS, failed: 1, takesMs: 5_000 }), thresholds: { operations_failed: 'rate<0.05' } },
    'outage 0',
  ],
])('a system that %s', (_, story, expected) => {
  expect(verdictOf(countedScenario(story))).toEqual([expected]);
});

test.each<[string, Story]>([
  ['is allowed every failure', { tries: [WORKS, FAILS], thresholds: { operations_failed: 'rate<=1' } }],
  ['is allowed this error', { tries: [WORKS, FAILS], thresholds: { 'errors{code:500}': 'count<1000' } }],
  ['is meant to be overloaded', { tries: [WORKS, FAILS], saturatedLoad: 'a' }],
  ['hangs for less time than is allowed', { tries: PAUSES, thresholds: HALF }],
  ['hangs during a fault', { tries: PAUSES, faults: [[10, 15]] }],
  [
    'is cut off at the end',
    {
      tries: [
        { in: [1, 19.9], ok: 9_000 },
        { in: [19.9, 20], failed: 50, code: 'cut-off' },
      ],
    },
  ],
  ['fails once after a time without users', { tries: [WORKS, { in: [19, 20], failed: 1 }] }],
  [
    'loses a few requests, which time out after the load',
    {
      tries: [
        { in: [1, 20], ok: 9_000 },
        { ...HANGS, in: [11, 19], failed: 40 },
      ],
    },
  ],
  [
    'limits the rate in windows',
    {
      tries: [0, 5, 10, 15].flatMap((at) => [
        { in: [at, at + 3], ok: 300 },
        { in: [at + 3, at + 5], failed: 200 },
      ]),
      thresholds: HALF,
    },
  ],
])('a system that %s passes without a word', (_, story) => {
  expect(verdictOf(countedScenario(story))).toEqual([]);
});

describe('one request of a flow that stops working', () => {
  const buy = { kind: 'request', name: 'buy' } as const;
  const flow: Tries = { kind: 'iteration', name: 'function', in: [1, 20], ok: 4_000 };
  const tries = [flow, { ...WORKS, ...buy }, { ...FAILS, ...buy }];

  test('is named, with the threshold that allows it', () => {
    expect(sentencesOf(countedScenario({ tries, thresholds: HALF }))).toEqual([
      "`buy` stopped working: from 10.0s on, it had 500 failures (HTTP_500) and no success for 10.0s. To allow it, set 'requests_failed{load:a,operation:buy}': ['rate<=1']",
    ]);
    const thresholds = { ...HALF, 'requests_failed{load:a,operation:buy}': 'rate<=1' };
    expect(verdictOf(countedScenario({ tries, thresholds }))).toEqual([]);
  });

  test.each([
    ['HTTP_409', 0],
    ['HTTP_500', 99],
    ['ECONNREFUSED', 99],
  ])('whose errors %s the flow catches gives the exit code %i', (code, exitCode) => {
    expect(verdictOf(countedScenario({ tries: tries.with(2, { ...FAILS, ...buy, code, isCaught: true }) }))).toEqual([
      `stopped-working ${exitCode}`,
    ]);
  });
});

test('comparisons and the gate see an outage of a whole load', () => {
  expect(findFailedSubject(countedScenario({ tries: PAUSES }))).toMatchObject({ kind: 'outage' });
});

test('a hang outranks the arrivals that were dropped because of it', () => {
  const scenario = { ...countedScenario({ tries: [WORKS, HANGS] }), invalid: ['arrivals were never sent'] };
  expect(verdictOf(scenario)).toEqual(['invalid 96', 'stopped-working 99']);
  expect(exitOf({ status: 'complete', microbenchmarks: [], scenarios: [scenario] }).code).toBe(99);
});

test.each([
  ['one long stall', 12_000, 6_000, 0.1, 96],
  ['many short stalls', 10_000, 300, 1, 96],
  ['a stall that its moment missed', 10_000, 0, 1, 96],
  ['a short stall', 10_000, 300, 0.1, 99],
  ['a stall before the silence', 2_000, 6_000, 1, 99],
])('timeouts after %s of the generator end with the right code', (_, atMs, stallMs, utilization, exitCode) => {
  const scenario = countedScenario({ tries: [WORKS, HANGS] });
  const moment = (from: number, max: number, busy: number) => ({ atMs: from, eventLoopDelay: { max }, utilization: busy });
  const moments = [moment(0, 1, 0), moment(atMs, stallMs, utilization), moment(atMs < 10_000 ? 9_000 : 20_000, 1, 0)];
  const instrument = {
    ...scenario.instrument,
    generators: [{ moments, eventLoopDelay: { max: stallMs || 9_000 } }],
  } as ScenarioResult['instrument'];
  expect(verdictOf({ ...scenario, instrument })).toEqual([`stopped-working ${exitCode}`]);
});

test.each([
  [
    2,
    200,
    ['the load a stayed slow after the crash of db at 5.0s: its median was 200ms after the recovery time, and 2.00ms before'],
  ],
  [0.2, 20, []],
  [100, 900, []],
])('a median of %d ms before a fault and %d ms after it', (beforeMs, afterMs, expected) => {
  const statistics = Object.entries({ baseline: beforeMs, after: afterMs }).map(([phase, p50]) => ({
    load: 'a',
    operation: 'GET',
    outcome: 'ok',
    phase,
    responseTime: { p50 },
    serviceTime: { p50, min: 0.1 },
  })) as ScenarioResult['statistics'];
  const scenario = { ...countedScenario({ tries: [{ in: [1, 20], ok: 900 }], faults: [CRASH] }), statistics };
  expect(sentencesOf(scenario)).toEqual(expected.map((text) => expect.stringContaining(text)));
});

test.each([
  ['every request ends at the login', ['GET /account', 'POST /orders'], 20, ['redirected 0']],
  ['the login is refused', ['GET /login', 'POST /login', 'GET /account', 'GET /orders'], 20, ['redirected 0']],
  ['the user is sent to the login, and logs in', ['GET /account', 'POST /login'], 10, []],
  ['one of three requests is redirected', ['GET /', 'GET /account', 'GET /orders'], 10, []],
])('a flow in which %s', (_, names, count, expected) => {
  const tries = names.map((name): Tries => ({ kind: 'request', name, ok: 10 }));
  const redirects = { followed: count, requests: 10 * names.length, endings: [{ place: '/login', count }] };
  const network = [{ load: 'a', redirects }] as ScenarioResult['network'];
  expect(
    verdictOf({ ...countedScenario({ tries: [{ kind: 'iteration', name: 'function', ok: 10 }, ...tries] }), network }),
  ).toEqual(expected);
});
