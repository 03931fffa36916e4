// Breaks response time down by part, averaged over the requests near each percentile.

import { inOrder, isKnownPart } from '../result/path-parts.ts';
import { type CriticalPath, PATH_BUCKETS, PHASES } from '../result/schema.ts';
import type { AssembledTrace } from './assembly.ts';
import { criticalPath, type PathTimes } from './critical-path.ts';
import type { ChosenTrace } from './selection.ts';

export interface PathOfTrace extends Pick<ChosenTrace, 'load' | 'phase' | 'keptFor' | 'responseMs'> {
  readonly trace: AssembledTrace;
}

/** Returns an entry for each load, phase and bucket with a complete trace, in that order. */
export function pathShares(all: readonly PathOfTrace[]): CriticalPath[] {
  const timed = all
    .filter(({ trace }) => trace.missing.length === 0)
    .map((each) => ({ ...each, times: criticalPath(each.trace) }))
    .filter(({ times }) => totalUs(times) > 0);
  const loads = [...new Set(timed.map(({ load }) => load))].sort();
  return loads.flatMap((load) =>
    PHASES.flatMap((phase) =>
      PATH_BUCKETS.flatMap((bucket): CriticalPath[] => {
        const own = timed.filter((each) => each.load === load && each.phase === phase && each.keptFor.includes(bucket));
        if (own.length === 0) return [];
        return [
          {
            load,
            phase,
            bucket,
            traces: own.length,
            responseMs: mean(own.map((each) => each.responseMs)),
            shares: sharesOf(own),
          },
        ];
      }),
    ),
  );
}

/** Empty if the trace has no root or took no time. */
export function sharesOfTrace(trace: AssembledTrace): CriticalPath['shares'] {
  const times = criticalPath(trace);
  return totalUs(times) > 0 ? sharesOf([{ times }]) : [];
}

/** Number of the system's own spans that are listed separately. The others are combined. */
const MOST_OWN_PARTS = 8;

function sharesOf(own: readonly { readonly times: PathTimes }[]): CriticalPath['shares'] {
  const parts = [...new Set(own.flatMap(({ times }) => [...times.keys()]))];
  const shares = parts.map((part) => ({ part, share: mean(own.map(({ times }) => (times.get(part) ?? 0) / totalUs(times))) }));
  const dropped = shares
    .filter(({ part }) => !isKnownPart(part))
    .toSorted((a, b) => b.share - a.share)
    .slice(MOST_OWN_PARTS);
  const rest = dropped.reduce((sum, { share }) => sum + share, shares.find(({ part }) => part === 'other')?.share ?? 0);
  const kept = shares.filter((each) => each.part !== 'other' && !dropped.includes(each));
  return inOrder([...kept, { part: 'other' as const, share: rest }]).filter(({ share }) => share > 0);
}

function totalUs(times: PathTimes): number {
  return [...times.values()].reduce((sum, us) => sum + us, 0);
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}
