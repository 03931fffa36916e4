import { describe, expect, test } from 'vitest';
import type { ScenarioResult } from '../../result/schema.ts';
import { simulate } from '../../verdict/testing/simulated-run.ts';
import { endsSearch, hasFallenBehind, judgeTry } from './judge-try.ts';
import { brokenThreshold, soundResult, VIOLATED } from './testing/try-results.ts';

const SIZE = { rate: 100, rampMs: 1_000, warmupMs: 2_000, measuredMs: 4_000 };
const PLAN = { ...SIZE, isConfirmation: false, loads: [{ load: 'a', share: 1 }] };

describe('a simulated server that can serve 200 a second', { tags: 'heavy' }, () => {
  async function isBehindAt(rate: number, seed: number, pauseMs?: number): Promise<boolean> {
    const schedule = { executor: 'constant-arrival-rate', rate, duration: '6s', preAllocatedVUs: 3_000 };
    const loads = { a: { schedule, requests: ['GET /'], pauseMs } };
    const { result } = await simulate({ loads, workers: 4, workMs: 20, failingShare: 0 }, undefined, seed);
    return hasFallenBehind(result.timeline, { ...SIZE, rate });
  }

  test.each([
    [2, false],
    [185, false],
    [208, true],
    [400, true],
  ])('at %i a second falls behind: %s', async (rate, expected) => {
    for (const seed of [1, 2]) expect(await isBehindAt(rate, seed)).toBe(expected);
  });

  test('does not fall behind because iterations pause', async () => {
    expect(await isBehindAt(100, 1, 1_500)).toBe(false);
  });
});

test('a server that stops responding falls behind, although it has no response times', () => {
  const second = { phase: 'baseline', scheduled: 100, started: 100, fail: 0, info: 0, dropped: 0 } as const;
  const timeline = [100, 100, 100, 0, 0, 0].map((ok, at) => ({ ...second, atMs: 1_000 * at, ok }));
  expect(judgeTry(soundResult({ timeline }), PLAN).breach).toEqual({ kind: 'fell-behind' });
});

const DROPPED = { totals: { ...soundResult().totals, dropped: 3 } };
const REJECTED = { script: {}, requests: [{ count: 100, failed: 30 }] } as unknown as Partial<ScenarioResult>;
const OF_SCRIPT = { script: { type: 'rate' }, passed: true } as const;

test.for<[string, Partial<ScenarioResult>, string | undefined]>([
  ['nothing wrong', {}, undefined],
  ['a broken limit on times', { thresholds: [brokenThreshold('response_time', 'p(95)<5')] }, 'threshold'],
  ['a broken lower limit on checks', { thresholds: [brokenThreshold('checks', 'rate>0.99')] }, 'threshold'],
  ['a threshold that only a higher rate can meet', { thresholds: [brokenThreshold('requests', 'rate>500')] }, undefined],
  ['a threshold on the calls of the survey', { thresholds: [brokenThreshold('calls', 'max<3')] }, undefined],
  [
    'a threshold without samples',
    { thresholds: [brokenThreshold('response_time', 'max<5', { undecided: true, observed: undefined })] },
    undefined,
  ],
  [
    'a threshold that the lag of the generator broke',
    { thresholds: [brokenThreshold('response_time', 'max<5', { undecided: true })] },
    'threshold',
  ],
  ['dropped arrivals', DROPPED, 'dropped'],
  [
    'a violation beside a broken threshold',
    { ...VIOLATED, thresholds: [brokenThreshold('response_time', 'max<5')] },
    'violation',
  ],
])('a try with %s', ([, more, kind]) => {
  const { breach, held } = judgeTry(soundResult(more), PLAN);
  expect([breach?.kind, held]).toEqual([kind, kind === undefined]);
});

test("a k6 script's failed requests fail a try, unless its own threshold allows them", () => {
  const judge = (more: Partial<ScenarioResult>) => judgeTry(soundResult({ ...REJECTED, reasons: [], ...more }), PLAN).breach;
  expect(judge({})).toEqual({ kind: 'failures' });
  expect(judge({ thresholds: [brokenThreshold('http_req_failed', 'rate<0.5', OF_SCRIPT)] })).toBeUndefined();
});

test.for<[string, Partial<ScenarioResult>, boolean]>([
  ['a violation', VIOLATED, true],
  ['Ctrl-C', { status: 'interrupted' }, true],
  ['an error of the run', { status: 'failed' }, true],
  ['a flaw of the measurement', { invalid: ['a link ended'], invalidKinds: ['other'] }, true],
  ['a broken threshold', { thresholds: [brokenThreshold('response_time', 'max<5')] }, false],
  ['drops that make it invalid', { ...DROPPED, invalid: ['3 were dropped'], invalidKinds: ['other'] }, false],
])('whether %s ends the search', ([, more, expected]) => {
  const result = soundResult(more);
  expect(endsSearch(result, judgeTry(result, PLAN))).toBe(expected);
});
