// Finds times in which operations of a load failed and none succeeded. A closed loop sends little while it waits, so such times
// hardly show in its percentiles or in its share of failures.

import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { formatDuration } from '../../../runtime/duration.ts';

/** A period, in milliseconds from the start of the scenario. */
interface Interval {
  readonly fromMs: number;
  readonly toMs: number;
}

interface Load {
  readonly firstMs: number;
  lastMs: number;
  successMs: number;
  /** Send time of the first operation that has failed since the last success. Undefined if no operation has failed since then. */
  unansweredMs: number | undefined;
  ended: number;
  failed: number;
  longest: Interval;
}

export class Silences {
  readonly #loads = new Map<string, Load>();

  ended(name: string, sentMs: number, atMs: number, failed: boolean): void {
    let load = this.#loads.get(name);
    if (load === undefined) {
      const longest = { fromMs: sentMs, toMs: sentMs };
      load = { firstMs: sentMs, lastMs: atMs, successMs: sentMs, unansweredMs: undefined, ended: 0, failed: 0, longest };
      this.#loads.set(name, load);
    }
    load.ended++;
    // Take the maximum, because generators report in batches, so events arrive slightly out of order.
    load.lastMs = Math.max(load.lastMs, atMs);
    if (!failed) {
      load.successMs = Math.max(load.successMs, atMs);
      load.unansweredMs = undefined;
      return;
    }
    load.failed++;
    load.unansweredMs ??= Math.max(load.successMs, sentMs);
    const { fromMs, toMs } = load.longest;
    if (atMs - load.unansweredMs > toMs - fromMs) load.longest = { fromMs: load.unansweredMs, toMs: atMs };
  }

  /** Returns the record of a load. Undefined if none of its operations has ended. */
  of(name: string): Readonly<Load> | undefined {
    return this.#loads.get(name);
  }
}

/** A period without a success is reported if it takes this share of a load's duration. Shorter periods are left to thresholds. */
const LONG = 0.1;
/**
 * If this share of a load's operations failed, periods without a success are not reported, because the default threshold fails
 * the run anyway.
 */
const FEW_FAILURES = 0.01;

/** Returns why the run is invalid: closed loops that had no success for a long time. Runs with faults are exempt. */
export function silenceProblems(
  { loads, faults, nemesis }: Pick<ValidScenario, 'loads' | 'faults' | 'nemesis'>,
  silences: Silences,
): string[] {
  if (faults.length > 0 || nemesis !== undefined) return [];
  return Object.entries(loads).flatMap(([name, { executor }]) => {
    const load = silences.of(name);
    if (executor.endsWith('-arrival-rate') || load === undefined || load.failed >= load.ended * FEW_FAILURES) return [];
    const { fromMs, toMs } = load.longest;
    const [silentMs, wholeMs] = [toMs - fromMs, load.lastMs - load.firstMs];
    if (silentMs < wholeMs * LONG) return [];
    return [
      `no operation of the load ${name} succeeded for ${formatDuration(silentMs)} of its ${formatDuration(wholeMs)}, from ${formatDuration(fromMs)} on: a closed loop sends little while it waits, so its times and its share of failures look better than they are`,
    ];
  });
}
