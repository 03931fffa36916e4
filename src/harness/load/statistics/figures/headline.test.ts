import { expect, test } from 'vitest';
import type { Phase } from '../../../result/schema.ts';
import { headlineOf } from './headline.ts';
import { LoadTimes } from '../load-times.ts';
import type { EndEvent } from '../../../workloads/operation.ts';
import { Recorder } from '../recorder.ts';
import { arrivals, scenarioOf } from '../../users/testing/fake-server.ts';

const PHASES = [
  { phase: 'warmup', startMs: 0, endMs: 1_000 },
  { phase: 'baseline', startMs: 1_000, endMs: 3_000 },
  { phase: 'fault', startMs: 3_000, endMs: 5_000 },
] as const;
const phaseAt = (ms: number): Phase => PHASES.find(({ endMs }) => ms < endMs)?.phase ?? 'fault';

const near = (ms: number) => expect.closeTo(ms, 0) as number;

/** 100 operations a second for each load. `endOf` gives outcome and duration by the due time. */
function headline(loads: readonly string[], seconds: number, endOf: (dueMs: number) => [EndEvent['type'], tookMs: number]) {
  const times = new LoadTimes(scenarioOf(Object.fromEntries(loads.map((load) => [load, arrivals(100, `${seconds}s`)]))));
  const recorder = new Recorder(phaseAt, 0, [], times);
  const ends = Array.from({ length: seconds * 100 }, (_, at) => at * 10).map((dueMs) => ({ dueMs, end: endOf(dueMs) }));
  for (const { dueMs, end } of ends.toSorted((a, b) => a.dueMs + a.end[1] - b.dueMs - b.end[1]))
    for (const load of loads) {
      const [type, tookMs] = end;
      const operation = { load, kind: 'call', workload: 'registers', operation: 'write', key: 1, value: 2 } as const;
      const instants = { scheduledMs: dueMs, sentMs: dueMs, atMs: dueMs + tookMs };
      recorder.record({ type, process: 0, operation, ...instants, value: undefined, code: type === 'ok' ? undefined : 'x' });
    }
  return headlineOf(recorder, times, PHASES);
}

test('each phase has its rate, its failures and its percentiles; the baseline counts the warm-up too', () => {
  const [before, during, ...more] = headline(['a'], 4, (dueMs) =>
    dueMs < 3_000 ? ['ok', 5] : dueMs < 3_500 ? ['info', 400] : ['ok', 80],
  );
  expect(more).toEqual([]);
  expect(before).toMatchObject({ phase: 'baseline', ended: 300, failed: 0, okPerSecond: 100, p50: near(5), p95: near(5) });
  expect(before).toMatchObject({ timed: 200, p99: near(5) });
  // The last seven responses came 70 ms after the load.
  expect(during).toMatchObject({
    phase: 'fault',
    ended: 100,
    failed: 50,
    okPerSecond: expect.closeTo(50 / 1.07) as number,
    p50: near(80),
  });
});

test('several loads have entries of their own below that of all', () => {
  const all = headline(['a', 'b'], 4, () => ['ok', 5]);
  expect(all.map(({ phase, load = 'all', ended, okPerSecond }) => [phase, load, ended, okPerSecond])).toEqual([
    ['baseline', 'all', 600, 200],
    ['baseline', 'a', 300, 100],
    ['baseline', 'b', 300, 100],
    ['fault', 'all', 200, 200],
    ['fault', 'a', 100, 100],
    ['fault', 'b', 100, 100],
  ]);
});

test('the warm-up stands for a run that had nothing else', () => {
  expect(headline(['a'], 1, () => ['ok', 5])).toMatchObject([{ phase: 'warmup', ended: 100, okPerSecond: 100 }]);
});

test('failures of the warm-up count, and its times do not', () => {
  const rows = headline(['a'], 3, (dueMs) => (dueMs < 600 ? ['fail', 1] : ['ok', dueMs < 1_000 ? 900 : 5]));
  expect(rows).toMatchObject([{ phase: 'baseline', ended: 300, failed: 60, max: near(5) }]);
});
