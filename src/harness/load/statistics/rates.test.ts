import { expect, test } from 'vitest';
import type { Load } from '../../scenario/loads.ts';
import { PhaseTracker } from '../../scenario/phases.ts';
import type { ThresholdTags } from '../../scenario/thresholds.ts';
import { arrivals, scenarioOf } from '../users/testing/fake-server.ts';
import { operationsRate } from './figures/operation-figures.ts';
import { LoadTimes } from './load-times.ts';
import { Recorder } from './recorder.ts';

/** Records 100 operations a second for 9 s, of which every fourth is a write. Those of the third second end 1 s late. */
function recordBacklog(more: Partial<Load> = {}) {
  const scenario = scenarioOf({ a: arrivals(100, '9s', more) }, { warmup: '3s' });
  const tracker = new PhaseTracker(scenario);
  const times = new LoadTimes(scenario);
  const recorder = new Recorder((ms) => tracker.phaseAt(ms), 0, [], times);
  const record = (operation: string, outcome: 'ok' | 'fail', scheduledMs: number, atMs: number): void =>
    recorder.ended({ load: 'a', operation, isRead: false, outcome, code: undefined, scheduledMs, sentMs: scheduledMs, atMs });
  for (let dueMs = 0; dueMs < 9_000; dueMs += 10)
    record(dueMs % 40 === 0 ? 'write' : 'read', 'ok', dueMs, dueMs + (dueMs >= 2_000 && dueMs < 3_000 ? 1_000 : 1));
  return { record, rate: (tags: ThresholdTags) => operationsRate(recorder, tags, times.during(tracker.windows(9_000))) };
}

test('a backlog does not raise the rate of a phase above the offered rate', () => {
  const { rate } = recordBacklog();
  expect(rate({})).toBe(100);
  expect(rate({ phase: 'baseline', operation: 'write' })).toBe(25);
  expect(rate({ phase: 'warmup' })).toBeCloseTo(200 / 3);
});

test('failures between iterations do not lower the rate of successes', () => {
  const { record, rate } = recordBacklog();
  for (let atMs = 4_000; atMs < 4_300; atMs++) record('read', 'fail', atMs, atMs);
  expect(rate({ outcome: 'ok' })).toBe(100);
});

test.each([{ arrivals: 'poisson' }, { retries: 1 }] as const)('a load with %j may exceed its nominal rate', (options) => {
  expect(recordBacklog(options).rate({})).toBeCloseTo(700 / 6);
});
