// Records the named steps of user flows. They are parts of operations, so no total includes them.

import { LatencyHistogram } from '../result/histogram.ts';
import type { Phase } from '../result/schema.ts';
import type { Step } from './operation.ts';
import type { Ended, Measured } from './ended.ts';

/** @param step with `startMs` from the start of the scenario */
export function endedStep(load: string, { name, startMs, durationMs, outcome, code, message }: Step): Ended {
  const times = { scheduledMs: startMs, sentMs: startMs, atMs: startMs + durationMs };
  return { load, operation: name, isRead: false, outcome, code, message, ...times };
}

export class FlowRecorder {
  readonly #phaseAt: (ms: number) => Phase;
  readonly #cells = new Map<string, { -readonly [K in keyof Measured]: Measured[K] }>();

  constructor(phaseAt: (ms: number) => Phase) {
    this.#phaseAt = phaseAt;
  }

  /** `operation` is the step's name. */
  ended({ load, operation, outcome, scheduledMs, atMs }: Ended): void {
    const phase = this.#phaseAt(scheduledMs);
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

  /** Step measurements in order of appearance. Live: do not change. */
  measured(): Measured[] {
    return [...this.#cells.values()];
  }
}
