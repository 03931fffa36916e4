// Tests whether a baseline was steady. If response times rise or fall throughout, the times reflect a transient effect, such as
// JIT compilation, a filling cache or a growing queue.

import { known } from '../../../runtime/assert.ts';
import { medianOf } from '../../../runtime/median.ts';
import { trendOf } from '../statistics/distributions/mann-kendall.ts';
import type { Ended } from '../statistics/ended.ts';
import type { Listener } from '../statistics/recorder.ts';
import type { Steadiness } from '../../result/schema.ts';
import type { PhaseInterval } from '../../scenario/phases.ts';
import { executors } from '../../workloads/executors/registry.ts';
import type { ValidLoad } from '../../scenario/valid-scenario.ts';
import { WindowedMedian } from './settling.ts';

const WINDOW_MS = 500;
const FEWEST_WINDOWS = 8;
/**
 * Number of stretches (groups of neighbouring windows) whose medians are tested for a trend. Single windows resemble their
 * neighbours, which looks like a trend. Longer stretches are more independent: with a correlation of 0.5 between windows, only
 * one in a hundred steady loads is called unsteady.
 */
const MAX_STRETCHES = 10;
const MAX_PROBABLE = 0.005;
/** Smallest factor by which response times must rise or fall over the whole baseline to count as unsteady. */
const SMALLEST_RATIO = 1.25;

/** Median response time of each load for every half second. */
export class ResponseMedians implements Listener {
  readonly #windows = new Map<string, { readonly median: WindowedMedian; readonly known: { endMs: number; ms: number }[] }>();

  ended({ load, outcome, scheduledMs, atMs }: Ended): void {
    if (outcome !== 'ok') return;
    let windows = this.#windows.get(load);
    if (windows === undefined) {
      const medians: { endMs: number; ms: number }[] = [];
      windows = { median: new WindowedMedian(0, WINDOW_MS, (ms, endMs) => medians.push({ endMs, ms })), known: medians };
      this.#windows.set(load, windows);
    }
    windows.median.add(atMs, atMs - scheduledMs);
  }

  /** Medians in milliseconds, for the windows between two instants. */
  between(load: string, fromMs: number, toMs: number): number[] {
    const windows = this.#windows.get(load)?.known ?? [];
    return windows.filter(({ endMs }) => endMs - WINDOW_MS >= fromMs && endMs <= toMs).map(({ ms }) => ms);
  }
}

/** Judges each load that is not a ramp and ran long enough during the baseline. */
export function steadinessOf(
  loads: Readonly<Record<string, ValidLoad>>,
  phases: readonly PhaseInterval[],
  medians: ResponseMedians,
): Steadiness[] {
  const baseline = phases.find(({ phase }) => phase === 'baseline');
  if (baseline === undefined) return [];
  return Object.entries(loads).flatMap(([load, { executor, startTimeMs, durationMs }]) => {
    if (executors.named(executor).isRamp) return [];
    const fromMs = Math.max(baseline.startMs, startTimeMs);
    const toMs = Math.min(baseline.endMs, startTimeMs + durationMs);
    const series = medians.between(load, fromMs, toMs);
    return series.length < FEWEST_WINDOWS ? [] : [{ load, ...judge(series) }];
  });
}

/**
 * Tests a series of medians for a trend.
 * @param series at least 8 values in milliseconds
 */
export function judge(series: readonly number[]): Omit<Steadiness, 'load'> {
  const count = Math.min(MAX_STRETCHES, series.length);
  const stretches = Array.from({ length: count }, (_, at) => {
    const [from, to] = [at, at + 1].map((edge) => Math.floor((edge * series.length) / count));
    return medianOf(series.slice(from, to));
  });
  // Use logarithms, because a fall from 300 to 6 ms is not linear. The minimum avoids the logarithm of 0.
  const { probability, change } = trendOf(stretches.map((ms) => Math.log(Math.max(ms, 0.001))));
  return {
    isSteady: probability > MAX_PROBABLE || Math.abs(change) < Math.log(SMALLEST_RATIO),
    firstP50Ms: known(stretches[0], 'there are stretches'),
    lastP50Ms: known(stretches.at(-1), 'there are stretches'),
    probability,
  };
}
