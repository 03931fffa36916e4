// Finds the faults, failures and slow periods of a run, and decides whether a log pattern coincides with one of them.

import { firstWhere } from '../../../runtime/bisect.ts';
import { medianOf } from '../../../runtime/median.ts';
import type { LogOccasion } from '../../result/parts/members.ts';
import type { FaultWindow, Second } from '../../result/schema.ts';
import type { Tally } from './pattern-tally.ts';

export type Occasion = Pick<LogOccasion, 'kind' | 'what' | 'startMs' | 'endMs'>;

export interface Course {
  readonly durationMs: number;
  readonly faults: readonly Pick<FaultWindow, 'kind' | 'target' | 'startMs' | 'endMs' | 'windowEndMs'>[];
  readonly timeline: readonly Pick<Second, 'atMs' | 'phase' | 'fail' | 'info' | 'max'>[];
}

/** Margin around a period. A cause is often logged shortly before requests fail, and its consequences shortly after. */
const NEAR_MS = 1_000;
/** A second is slow if its slowest request took `factor` times as long as usual, and also `byMs` longer than usual. */
const SLOW = { factor: 5, byMs: 100 };
/**
 * A pattern coincides with a period only if it is logged at least this many times as often during the period as at other times.
 */
const MORE_OFTEN = 4;
const MIN_FREQUENT = 5;
/** Minimum time outside all faults, failures and slow periods that is needed to measure a pattern's usual rate. */
const MIN_CALM_MS = 2_000;

/** Returns the faults first, then the periods with failures, then the slow periods. */
export function occasionsOf({ faults, timeline }: Course): Occasion[] {
  const maxima = timeline.flatMap(({ max }) => max ?? []);
  const usualMs = maxima.length === 0 ? Infinity : medianOf(maxima);
  const isSlow = ({ phase, max = 0 }: Course['timeline'][number]) =>
    phase !== 'warmup' && max >= Math.max(usualMs * SLOW.factor, usualMs + SLOW.byMs);
  return [
    ...faults.map(({ kind, target, startMs, endMs, windowEndMs = endMs }): Occasion => ({
      kind: 'fault',
      what: `${kind} ${target}`,
      startMs,
      endMs: windowEndMs,
    })),
    ...stretches(
      'failures',
      'failing requests',
      timeline.filter(({ fail, info }) => fail + info > 0).map(({ atMs }) => [atMs, atMs + 1_000]),
    ),
    // Begin the period when the slowest request began, which may be long before the second in which it ended.
    ...stretches(
      'slow',
      'slow requests',
      timeline.filter(isSlow).map(({ atMs, max = 0 }) => [Math.max(0, atMs - max), atMs + 1_000]),
    ),
  ];
}

function stretches(kind: Occasion['kind'], what: string, times: readonly (readonly [number, number])[]): Occasion[] {
  const all: Occasion[] = [];
  for (const [startMs, endMs] of times.toSorted(([a], [b]) => a - b)) {
    const last = all.at(-1);
    if (last !== undefined && startMs - last.endMs <= 2 * NEAR_MS) last.endMs = Math.max(last.endMs, endMs);
    else all.push({ kind, what, startMs: Math.round(startMs), endMs });
  }
  return all;
}

/** Returns the period with which a pattern coincides. Undefined if the pattern is logged about as often at other times. */
export function occasionFor(
  { times, countBefore }: Tally,
  occasions: readonly Occasion[],
  durationMs: number,
): LogOccasion | undefined {
  // A fault gets no margin before its start, because it cannot have caused earlier lines.
  const near = occasions.map(({ kind, startMs, endMs }): [number, number] => [
    Math.max(0, kind === 'fault' ? startMs : startMs - NEAR_MS),
    endMs + NEAR_MS,
  ]);
  let [calmMs, calmCount, reachedMs] = [0, 0, 0];
  for (const [fromMs, toMs] of [...near.toSorted(([a], [b]) => a - b), [durationMs, durationMs] as const]) {
    if (fromMs > reachedMs) {
      calmMs += fromMs - reachedMs;
      calmCount += countBetween(times, reachedMs, fromMs);
    }
    reachedMs = Math.max(reachedMs, toMs);
  }
  const found = occasions.flatMap((occasion, at): LogOccasion[] => {
    const [fromMs, toMs] = near[at] as [number, number];
    const count = countBetween(times, fromMs, toMs);
    const expected = calmMs === 0 ? 0 : (calmCount * (Math.min(toMs, durationMs) - fromMs)) / calmMs;
    if (count === 0 || count < MORE_OFTEN * expected) return [];
    if (countBefore === 0 && (times[0] as number) >= fromMs) return [{ ...occasion, count, why: 'new' }];
    const isFrequent = count >= MIN_FREQUENT && (calmMs >= MIN_CALM_MS || count >= MORE_OFTEN * countBefore);
    return isFrequent ? [{ ...occasion, count, why: 'frequent' }] : [];
  });
  // Choose the first period that has at least half as many lines as the period with the most lines. Faults come first, so a fault
  // is preferred to the failures that it causes.
  const most = Math.max(...found.map(({ count }) => count));
  return found.find(({ count }) => 2 * count >= most);
}

/** Counts the times from `fromMs` up to, but not including, `toMs`. `times` must be in ascending order. */
function countBetween(times: readonly number[], fromMs: number, toMs: number): number {
  return firstWhere(times, (ms) => ms >= toMs) - firstWhere(times, (ms) => ms >= fromMs);
}
