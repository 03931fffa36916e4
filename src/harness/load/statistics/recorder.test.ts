import { describe, expect, test } from 'vitest';
import { Distribution } from '../../result/statistics/distribution.ts';
import { LatencyHistogram } from '../../result/statistics/histogram.ts';
import type { Phase } from '../../result/schema.ts';
import type { ValidScript } from '../../k6/valid-script.ts';
import type { EndEvent, PlannedOperation } from '../../workloads/operation.ts';
import { Recorder } from './recorder.ts';
import { sumByCode } from './testing/sum-by-code.ts';

const phaseAt = (ms: number): Phase => (ms < 1_000 ? 'warmup' : ms < 3_000 ? 'baseline' : 'fault');

interface Given {
  operation?: 'read' | 'write' | 'cas';
  type?: EndEvent['type'];
  scheduledMs: number;
  sentMs?: number;
  atMs: number;
  code?: string;
  load?: string;
}

function record(recorder: Recorder, given: Given): void {
  const { operation: name = 'write', type = 'ok', scheduledMs, sentMs = scheduledMs, atMs, load = 'a' } = given;
  const operation: PlannedOperation = { load, kind: 'call', workload: 'registers', operation: name, key: 1, value: 2 };
  recorder.scheduled(scheduledMs);
  recorder.record({ type: 'invoke', process: 0, atMs: sentMs, scheduledMs, operation });
  recorder.record({
    type,
    process: 0,
    atMs,
    operation,
    scheduledMs,
    sentMs,
    value: undefined,
    code: given.code,
  });
}

describe('the recorder', () => {
  test('splits by load, operation, outcome and phase: what a fault caught belongs to it', () => {
    const recorder = new Recorder(phaseAt);
    record(recorder, { scheduledMs: 999, atMs: 3_500 });
    record(recorder, { scheduledMs: 1_000, atMs: 2_900 });
    record(recorder, { operation: 'read', scheduledMs: 2_999, atMs: 3_700 });
    record(recorder, { scheduledMs: 3_000, atMs: 3_800, type: 'info', code: 'timeout' });
    record(recorder, { load: 'b', scheduledMs: 3_000, atMs: 3_900 });
    const keys = recorder
      .statistics()
      .map(({ load, operation, outcome, phase, count }) => [load, operation, outcome, phase, count]);
    expect(keys).toEqual([
      ['a', 'read', 'ok', 'fault', 1],
      ['a', 'write', 'ok', 'warmup', 1],
      ['a', 'write', 'ok', 'baseline', 1],
      ['a', 'write', 'info', 'fault', 1],
      ['b', 'write', 'ok', 'fault', 1],
    ]);
  });

  test('under a k6 script, failed requests are an outage although their iterations succeed', () => {
    const recorder = new Recorder(phaseAt, 0, [], undefined, undefined, undefined, { loads: ['a'] } as unknown as ValidScript);
    for (let scheduledMs = 3_000; scheduledMs < 7_000; scheduledMs += 100) {
      const outcome = scheduledMs >= 4_000 && scheduledMs < 6_000 ? 'fail' : 'ok';
      const times = { scheduledMs, sentMs: scheduledMs, atMs: scheduledMs + 5 };
      recorder.stepEnded({ ...times, load: 'a', operation: 'GET /', isRead: false, outcome, code: undefined, exchange: {} });
      record(recorder, times);
    }
    expect([recorder.availability.unavailable(3_000, 7_000, 200), recorder.writes.longestGap(3_000, 7_000)]).toEqual([
      2_005, 2_100,
    ]);
  });

  test('the lag of the warm-up is not held against the generator', () => {
    const recorder = new Recorder(phaseAt);
    record(recorder, { scheduledMs: 500, sentMs: 900, atMs: 950 });
    expect(recorder.lag.count).toBe(0);
    record(recorder, { scheduledMs: 1_000, sentMs: 1_003, atMs: 1_010 });
    expect([recorder.lag.count, recorder.lag.max]).toEqual([1, 3_000]);
  });

  test('measures the response from the schedule and the service from the send', () => {
    const recorder = new Recorder(phaseAt);
    record(recorder, { scheduledMs: 1_000, sentMs: 1_400, atMs: 1_500 });
    const [statistic] = recorder.statistics();
    expect(statistic?.responseTime.max).toBe(500);
    expect(statistic?.serviceTime.max).toBe(100);
    expect(LatencyHistogram.decode(statistic?.responseTime.histogram ?? '').count).toBe(1);
    expect(recorder.lag.max).toBe(400_000);
  });

  test('counts errors by code and outcome, most frequent first, and leaves out what is none', () => {
    const recorder = new Recorder(phaseAt);
    record(recorder, { scheduledMs: 1, atMs: 2, type: 'fail', code: 'not-leader' });
    for (let at = 0; at < 2; at++) record(recorder, { scheduledMs: 1, atMs: 2, type: 'info', code: 'timeout' });
    record(recorder, { operation: 'cas', scheduledMs: 1, atMs: 2, type: 'fail', code: 'cas-mismatch' });
    expect(sumByCode(recorder.failures())).toEqual([
      { code: 'timeout', outcome: 'info', count: 2 },
      { code: 'not-leader', outcome: 'fail', count: 1 },
    ]);
    for (const load of ['a', 'b', 'b'])
      record(recorder, { scheduledMs: 3_100, atMs: 3_200, type: 'info', code: 'timeout', load });
    const timeout = { operation: 'write', code: 'timeout', outcome: 'info' };
    expect(recorder.failures()).toEqual([
      { ...timeout, load: 'a', phase: 'warmup', count: 2 },
      { ...timeout, load: 'b', phase: 'fault', count: 2 },
      { load: 'a', operation: 'write', code: 'not-leader', outcome: 'fail', phase: 'warmup', count: 1 },
      { ...timeout, load: 'a', phase: 'fault', count: 1 },
    ]);
    expect(sumByCode(recorder.failures())[0]).toEqual({ code: 'timeout', outcome: 'info', count: 5 });
    expect(recorder.totals(2_000)).toMatchObject({ scheduled: 7, started: 7, ok: 1, conditionNotMet: 1, fail: 1, info: 5 });
    expect(recorder.snapshot()).toMatchObject({ ok: 1, failed: 6, inFlight: 0 });
  });

  test('keeps a timeline by the second in which something happened', () => {
    const recorder = new Recorder(phaseAt);
    record(recorder, { scheduledMs: 900, sentMs: 905, atMs: 950 });
    record(recorder, { scheduledMs: 990, sentMs: 1_020, atMs: 2_100 });
    recorder.scheduled(2_500);
    recorder.dropped('a', 2_500);
    expect(recorder.timeline()).toEqual([
      {
        atMs: 0,
        phase: 'warmup',
        scheduled: 2,
        started: 1,
        ok: 1,
        fail: 0,
        info: 0,
        dropped: 0,
        max: 50,
        distribution: [46, 1],
        lagMax: 5,
      },
      { atMs: 1_000, phase: 'baseline', scheduled: 0, started: 1, ok: 0, fail: 0, info: 0, dropped: 0, lagMax: 30 },
      {
        atMs: 2_000,
        phase: 'baseline',
        scheduled: 1,
        started: 0,
        ok: 1,
        fail: 0,
        info: 0,
        dropped: 1,
        max: 1_110,
        distribution: [60, 1],
      },
    ]);
    expect(recorder.droppedByPhase()).toEqual([{ load: 'a', phase: 'baseline', count: 1 }]);
  });

  test(
    'every second has the distribution of what succeeded in it, and a long run keeps nothing else of it',
    { tags: 'heavy' },
    () => {
      const recorder = new Recorder(phaseAt);
      for (let at = 0; at < 3_600; at++) {
        const endMs = at * 1_000 + 900;
        for (const [type, ms] of [
          ['ok', 1],
          ['ok', 1.2],
          ['fail', 10],
          ['info', 800],
        ] as const)
          record(recorder, { type, scheduledMs: endMs - ms, atMs: endMs });
        expect(recorder.finishSecond().distribution).toEqual([30, 2]);
      }
      const all = recorder.timeline();
      expect(all).toHaveLength(3_600);
      // Every success is in exactly one second.
      const merged = new Distribution();
      for (const { distribution = [] } of all) merged.merge(Distribution.decode(distribution));
      expect(merged.encode()).toEqual([30, 7_200]);
      // Dozens of bytes a second, although there are more buckets.
      expect(Math.max(...all.map(({ distribution }) => JSON.stringify(distribution).length))).toBeLessThan(40);
    },
  );

  test('a finished second is the one the timeline has later', () => {
    const recorder = new Recorder(phaseAt);
    record(recorder, { scheduledMs: 0, atMs: 100 });
    const finished = recorder.finishSecond();
    record(recorder, { scheduledMs: 1_000, atMs: 1_100 });
    expect(recorder.unfinishedSeconds).toBe(1);
    expect(recorder.snapshot().second).toEqual(finished);
    const next = recorder.finishSecond();
    expect(recorder.timeline()).toEqual([finished, next]);
    expect(recorder.snapshot()).toMatchObject({ second: next, ok: 2 });
  });

  test('has percentiles at any rate, over as many seconds as they need, and none for a second without a success', () => {
    const recorder = new Recorder(phaseAt);
    const counts = [0, 500, 500, 500, 0, 500];
    for (const [second, count] of counts.entries()) {
      const atMs = second * 1_000 + 900;
      for (let at = 0; at < count; at++) record(recorder, { scheduledMs: atMs - (at < 10 ? 300 : 10), atMs });
      recorder.finishSecond();
    }
    const near = (ms: number) => expect.closeTo(ms, 0) as number;
    const slow = { p50: near(10), p95: near(10), p99: near(300), max: 300 };
    const all = recorder.timeline();
    expect(all.slice(1, 4)).toMatchObject([
      { ...slow, windows: { p50: 1, p95: 1, p99: 2 } },
      { ...slow, windows: { p99: 2 } },
      { ...slow, windows: { p99: 3 } },
    ]);
    for (const name of ['p50', 'p95', 'p99', 'max', 'windows']) expect(all[4]).not.toHaveProperty(name);
    expect(all[5]).toMatchObject({ ...slow, windows: { p50: 2, p99: 3 } });
  });

  test('knows when writes succeeded: a compare-and-set that found another value wrote nothing', () => {
    const recorder = new Recorder(phaseAt);
    record(recorder, { scheduledMs: 1_000, atMs: 1_010 });
    record(recorder, { operation: 'read', scheduledMs: 1_100, atMs: 1_110 });
    record(recorder, { scheduledMs: 1_200, atMs: 1_210, type: 'fail', code: 'x' });
    record(recorder, { operation: 'cas', scheduledMs: 1_250, atMs: 1_260, type: 'fail', code: 'cas-mismatch' });
    record(recorder, { operation: 'cas', scheduledMs: 1_400, atMs: 1_410 });
    record(recorder, { operation: 'write', scheduledMs: 1_500, atMs: 1_510 });
    expect(recorder.writes.longestGap(1_010, 1_510)).toBe(400);
    expect(recorder.writes.firstSentAfter(1_001)).toBe(1_410);
  });
});

test("the live count of failures has a script's failed requests, but not those that a flow has caught", () => {
  const recorder = new Recorder(phaseAt, 0, [], undefined, undefined, undefined, { loads: ['script'] } as unknown as ValidScript);
  const request = { operation: 'GET /', scheduledMs: 1, sentMs: 1, atMs: 2, code: 'HTTP_500', exchange: { waitMs: 0 } };
  recorder.stepEnded({ ...request, load: 'script', outcome: 'info' });
  recorder.stepEnded({ ...request, load: 'script', outcome: 'ok', code: undefined });
  recorder.stepEnded({ ...request, load: 'flow', outcome: 'info' });
  expect(recorder.snapshot().failed).toBe(1);
});
