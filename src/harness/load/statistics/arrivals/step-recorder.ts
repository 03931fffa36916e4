// Records each constant-rate step of a load, in memory that does not depend on the rate.

import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import type { RateStep } from '../../../scenario/rate-steps.ts';
import type { Ended } from '../ended.ts';
import type { Listener } from '../recorder.ts';

export interface MeasuredStep extends RateStep {
  /** Operations due in the step, whether or not they began. */
  readonly due: number;
  /** Operations that succeeded during the step, whenever they were due. */
  readonly answered: number;
  /** Operations due in the step that ended in an error. */
  readonly errors: number;
  readonly dropped: number;
  /**
   * Response times, in microseconds, of the successes that were due in the step. If the constructor was given an operation name,
   * only operations with that name count.
   */
  readonly responseTime: LatencyHistogram;
  /** Microseconds by which operations due in the step began late. */
  readonly lag: LatencyHistogram;
}

export class StepRecorder implements Listener {
  readonly #load: string;
  readonly #operation: string | undefined;
  readonly #steps: { -readonly [K in keyof MeasuredStep]: MeasuredStep[K] }[];

  /** @param operation whose response time to record; undefined for all */
  constructor(steps: readonly RateStep[], load: string, operation: string | undefined) {
    this.#load = load;
    this.#operation = operation;
    this.#steps = steps.map((step) => ({
      ...step,
      due: 0,
      answered: 0,
      errors: 0,
      dropped: 0,
      responseTime: new LatencyHistogram(),
      lag: new LatencyHistogram(),
    }));
  }

  ended({ load, operation, outcome, scheduledMs, sentMs, atMs }: Ended): void {
    if (load !== this.#load) return;
    const isGood = outcome === 'ok';
    const answeredIn = this.#at(atMs);
    if (answeredIn !== undefined && isGood) answeredIn.answered++;
    const dueIn = this.#at(scheduledMs);
    if (dueIn === undefined) return;
    dueIn.due++;
    dueIn.lag.record((sentMs - scheduledMs) * 1_000);
    if (!isGood) dueIn.errors++;
    else if (this.#operation === undefined || operation === this.#operation)
      dueIn.responseTime.record((atMs - scheduledMs) * 1_000);
  }

  dropped(load: string, atMs: number): void {
    const step = load === this.#load ? this.#at(atMs) : undefined;
    if (step === undefined) return;
    step.due++;
    step.dropped++;
  }

  /** Returns the steps that had ended by `untilMs`. They are updated in place: do not change them. */
  measured(untilMs: number): readonly MeasuredStep[] {
    return this.#steps.filter(({ endMs }) => endMs <= untilMs);
  }

  #at(ms: number) {
    return this.#steps.find(({ startMs, endMs }) => ms >= startMs && ms < endMs);
  }
}
