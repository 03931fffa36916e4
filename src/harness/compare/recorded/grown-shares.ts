// Decides which functions have a larger share of a service's CPU time. Two runs were recorded separately, so neither figure is
// enough alone: a slower machine raises every time, and making one function faster raises the share of all others.

import type { GrownFunction } from '../../result/documents/profile-comparison.ts';
import { findGrownFunctions, MIN_PROFILE_GAIN } from '../figures/grown-functions.ts';
import { type TimedCode, withFunctionKeys } from '../figures/load-profile.ts';

/** The profile of a service. Its times are for one request. */
export interface ProfileSummary {
  /** The number of samples of all requests, at least 1. */
  readonly samples: number;
  readonly cpuMs: number;
  /** Only the hottest. */
  readonly functions: readonly TimedCode[];
  /** The highest time that a function outside `functions` can have. */
  readonly maxUnlistedMs: number;
}

/** The time of a function for one request, in both results. */
interface TimeChange {
  readonly base: number;
  readonly head: number;
}

/** A function must have grown by this factor beside the rest of its service. A compiler's choices move shares by less. */
const MIN_ODDS_RATIO = 2;
/** The gain must be this many standard errors of the two shares. Chance gives that for one function in 160. */
const MIN_STANDARD_ERRORS = 2.5;

/**
 * Returns the functions that have grown, the largest gain first.
 * @param clearly if the service's time grew by this factor, a function that gained time counts even if its share was high before.
 * Give it only for times of a CPU clock: a profiler's own times include the waits for a core.
 */
export function findGrownShares(base: ProfileSummary, head: ProfileSummary, clearly = Infinity): GrownFunction[] {
  if (head.cpuMs === 0) return [];
  const [before, after] = withFunctionKeys(base.functions, head.functions);
  const unlisted = new Set(after.map(({ key }) => key)).difference(new Set(before.map(({ key }) => key)));
  const bounds = [...unlisted].map((key) => ({ key, time: base.maxUnlistedMs }));
  const gains = findGrownFunctions([...before, ...bounds], after, limitGain(head));
  const losses = findGrownFunctions(after, before, limitGain(base)).map((loss) => ({ base: loss.head, head: loss.base }));
  const confirmed = head.cpuMs >= clearly * base.cpuMs ? gains : confirmChanges([...gains, ...losses], base, head);
  return gains
    .filter((gain) => confirmed.includes(gain))
    .map((gain) => {
      const isUpperBound = unlisted.has(gain.entry.key) && gain.base > 0;
      const from = { ...toCost(gain.base, base), ...(isUpperBound && { isUpperBound }) };
      return { code: gain.entry.code, base: from, head: toCost(gain.head, head) };
    });
}

function limitGain({ cpuMs }: ProfileSummary): { factor: number; time: number } {
  return { factor: MIN_PROFILE_GAIN.factor, time: MIN_PROFILE_GAIN.share * cpuMs };
}

/**
 * Returns the changes that also show in the shares. One function's change moves the shares of all others: if a function with two
 * thirds of the time goes, every other share triples. So the largest move is judged first, and then left out of both profiles.
 */
function confirmChanges(changes: readonly TimeChange[], base: ProfileSummary, head: ProfileSummary): TimeChange[] {
  const moveOf = (change: TimeChange): number => Math.abs(toCost(change.head, head).share - toCost(change.base, base).share);
  const restMs = { base: base.cpuMs, head: head.cpuMs };
  const confirmed: TimeChange[] = [];
  for (const change of changes.toSorted((a, b) => moveOf(b) - moveOf(a))) {
    const before = toShare(change.base, restMs.base);
    const after = toShare(change.head, restMs.head);
    const hasMoved =
      change.head > change.base ? hasShareGrown(before, after, base, head) : hasShareGrown(after, before, head, base);
    if (!hasMoved) continue;
    restMs.base -= change.base;
    restMs.head -= change.head;
    confirmed.push(change);
  }
  return confirmed;
}

function toShare(ms: number, allMs: number): number {
  return ms === 0 ? 0 : ms / Math.max(ms, allMs);
}

function toCost(ms: number, { cpuMs }: ProfileSummary): GrownFunction['head'] {
  return { share: Number(toShare(ms, cpuMs).toFixed(4)), ms: Number(ms.toPrecision(4)) };
}

/** The second condition is the z-test for two proportions. */
function hasShareGrown(before: number, after: number, base: ProfileSummary, head: ProfileSummary): boolean {
  if (after * (1 - before) < MIN_ODDS_RATIO * before * (1 - after)) return false;
  const pooled = (before * base.samples + after * head.samples) / (base.samples + head.samples);
  return after - before > MIN_STANDARD_ERRORS * Math.sqrt(pooled * (1 - pooled) * (1 / base.samples + 1 / head.samples));
}
