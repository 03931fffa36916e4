// Computes how much the counters of a member grew between its scrapes. Where the growth is not known exactly, the result is a
// range.

import { type MemberSeries, type Series, valuesOf } from './member-series.ts';

/** The interval between two successful scrapes, or before the first one. */
export interface Step {
  /** Index of the scrape that ends this interval. */
  readonly moment: number;
  /** Time of the previous successful scrape. -Infinity if there is none. */
  readonly fromMs: number;
  readonly toMs: number;
  /** Present if the process was replaced. `atMs` is when the old process ended, if that is known. */
  readonly restart?: { readonly atMs: number | undefined };
}

/** Lower and upper bound for a counter's increase between two scrapes. They are equal if the increase is known exactly. */
export interface Growth {
  readonly least: number;
  readonly most: number;
}

export function stepsOf({ scrapes, downtimes }: MemberSeries): Step[] {
  const steps: Step[] = [];
  for (const [moment, { atMs: toMs, problem, isNewProcess }] of scrapes.entries()) {
    if (problem !== undefined) continue;
    const fromMs = steps.at(-1)?.toMs ?? -Infinity;
    const atMs = downtimes.find((down) => down.fromMs >= fromMs && down.fromMs < toMs)?.fromMs;
    steps.push({ moment, fromMs, toMs, ...((atMs !== undefined || isNewProcess === true) && { restart: { atMs } }) });
  }
  return steps;
}

/**
 * Returns the increase of a series in each interval between scrapes. A new series, and any series of a restarted process, begins
 * at 0. Increments that the old process made after its last scrape are not included.
 */
export function growthOf(series: Series, member: MemberSeries, steps: readonly Step[]): Growth[] {
  const values = valuesOf(series, member);
  let [last, wasAbsent] = [0, true];
  return steps.map(({ moment, fromMs, restart }): Growth => {
    if (restart !== undefined) [last, wasAbsent] = [0, true];
    const value = values[moment] ?? null;
    if (value !== null && !Number.isFinite(value)) return { least: 0, most: Infinity };
    const [before, isBack] = [last, wasAbsent];
    wasAbsent = value === null;
    if (value === null) return { least: 0, most: 0 };
    last = value;
    if (restart !== undefined) return { least: value, most: value };
    if (fromMs === -Infinity) return { least: 0, most: value };
    if (value < before) return { least: Math.max(0, value), most: Infinity };
    // The series was created anew, so it may have been reset and then grown beyond its old value. Its increase has no upper
    // bound.
    if (series.recreated.has(moment)) return { least: value - before, most: Infinity };
    return { least: value - before, most: isBack ? value : value - before };
  });
}
