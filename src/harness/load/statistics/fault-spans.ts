// Times of a run's faults, and how many operations each affected. Also available during the run.

import type { ThreatToLeaders } from '../../faults/schedule.ts';

/** Compared by identity. */
export interface FaultName {
  readonly kind: string;
  readonly target: string;
}

/** All instants are milliseconds from the start of the scenario. */
export interface FaultSpan extends FaultName {
  readonly startMs: number;
  /** When it took effect: killing a container takes about 30 ms, during which it still answers. */
  readonly carriedOutMs: number | undefined;
  /** Absent until it is carried out. */
  readonly threat?: ThreatToLeaders;
  /** Undefined while it lasts. */
  readonly endMs: number | undefined;
  /** Ended operations that were due between its start and the end of recovery. */
  readonly operations: number;
  readonly errors: number;
}

/** Operations that end this long after a recovery no longer count as its own. */
const LONGEST_OPERATION_MS = 600_000;

export class FaultSpans {
  readonly #recoveryMs: number;
  readonly #spans = new Map<FaultName, { -readonly [K in keyof FaultSpan]: FaultSpan[K] }>();
  /** Spans that operations may still count in. */
  #open: { -readonly [K in keyof FaultSpan]: FaultSpan[K] }[] = [];

  constructor(recoveryMs: number) {
    this.#recoveryMs = recoveryMs;
  }

  began(fault: FaultName, atMs: number): void {
    const { kind, target } = fault;
    const span = { kind, target, startMs: atMs, carriedOutMs: undefined, endMs: undefined, operations: 0, errors: 0 };
    this.#spans.set(fault, span);
    this.#open = this.#open.filter((open) => atMs < this.windowEndOf(open, Number.POSITIVE_INFINITY) + LONGEST_OPERATION_MS);
    this.#open.push(span);
  }

  carriedOut(fault: FaultName, atMs: number, threat: ThreatToLeaders): void {
    const span = this.#spans.get(fault);
    if (span !== undefined) Object.assign(span, { carriedOutMs: atMs, threat });
  }

  ended(fault: FaultName, atMs: number): void {
    const span = this.#spans.get(fault);
    if (span !== undefined) span.endMs = atMs;
  }

  count(scheduledMs: number, isError: boolean): void {
    for (const span of this.#open) {
      if (scheduledMs < span.startMs || scheduledMs >= this.windowEndOf(span, Number.POSITIVE_INFINITY)) continue;
      span.operations++;
      if (isError) span.errors++;
    }
  }

  /** End of its recovery, or `untilMs` if that is earlier. */
  windowEndOf({ endMs }: FaultSpan, untilMs: number): number {
    return endMs === undefined ? untilMs : Math.min(untilMs, endMs + this.#recoveryMs);
  }

  all(): readonly FaultSpan[] {
    return [...this.#spans.values()];
  }
}
