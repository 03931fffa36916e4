// Records the named steps of user flows. They are parts of operations, so no total includes them.

import { LatencyHistogram } from '../result/histogram.ts';
import type { Failure, Phase } from '../result/schema.ts';
import type { Step } from '../workloads/operation.ts';
import type { Ended, Measured } from './ended.ts';
import { FailureCounts } from './failure-counts.ts';
import { type Judged, MOST_OPERATIONS, NameLimit } from './name-limit.ts';

/** @param step with `startMs` from the start of the scenario */
export function endedStep(load: string, { name, startMs, durationMs, outcome, code, message }: Step): Ended {
  const times = { scheduledMs: startMs, sentMs: startMs, atMs: startMs + durationMs };
  return { load, operation: name, isRead: false, outcome, code, message, ...times };
}

export class FlowRecorder {
  readonly #phaseAt: (ms: number) => Phase;
  readonly #cells = new Map<string, { -readonly [K in keyof Measured]: Measured[K] }>();
  readonly #names: NameLimit;
  readonly #failures: FailureCounts;

  constructor(phaseAt: (ms: number) => Phase, judged: Judged) {
    this.#phaseAt = phaseAt;
    this.#names = new NameLimit(MOST_OPERATIONS, judged.operation);
    this.#failures = new FailureCounts(judged.code);
  }

  /** The operation of `step` is the step's name. */
  ended(step: Ended): void {
    const { load, outcome, scheduledMs, atMs } = step;
    const operation = this.#names.of(load, step.operation);
    const phase = this.#phaseAt(scheduledMs);
    if (outcome !== 'ok') this.#failures.add({ ...step, operation }, phase);
    // Names of loads contain no blanks.
    const key = `${load} ${outcome} ${phase} ${operation}`;
    let cell = this.#cells.get(key);
    if (cell === undefined) {
      const times = { responseTime: new LatencyHistogram(), serviceTime: new LatencyHistogram() };
      this.#cells.set(key, (cell = { load, operation, outcome, phase, count: 0, completed: 0, ...times }));
    }
    cell.count++;
    cell.completed++;
    cell.responseTime.record((atMs - scheduledMs) * 1_000);
    cell.serviceTime.record((atMs - scheduledMs) * 1_000);
  }

  failures(): readonly Failure[] {
    return this.#failures.all;
  }

  /** Step measurements in order of appearance. Live: do not change. */
  measured(): Measured[] {
    return [...this.#cells.values()];
  }
}
