// Times of a run's faults, and how many operations each affected. Also available during the run.

import type { ThreatToLeaders } from '../../../faults/scheduling/schedule.ts';

/** Identifies a fault. Objects are compared by identity. */
export interface FaultName {
  readonly kind: string;
  readonly target: string;
  /** The name that the scenario has given the fault. */
  readonly name?: string | undefined;
}

/** Whether a value of the thresholds' tag `fault` selects this fault. */
export function isFaultCalled({ kind, name }: FaultName, selector: string): boolean {
  return selector === kind || selector === name;
}

/** The times and counts of one fault. All instants are milliseconds from the start of the scenario. */
export interface FaultSpan extends FaultName {
  readonly startMs: number;
  /**
   * When the injection finished. For example, killing a container takes about 30 ms, during which the container still responds.
   */
  readonly carriedOutMs: number | undefined;
  /**
   * The leaders that the fault may remove. Used to decide which elections the fault can have caused. Absent until the fault has
   * been injected.
   */
  readonly threat?: ThreatToLeaders;
  /** When the fault ended. Undefined while it lasts. */
  readonly endMs: number | undefined;
  /** Number of ended operations that were due between the fault's start and the end of its recovery. */
  readonly operations: number;
  readonly errors: number;
}

/** Operations that end this long after a fault's recovery may no longer be counted for that fault. */
const LONGEST_OPERATION_MS = 600_000;

export class FaultSpans {
  readonly #recoveryMs: number;
  readonly #spans = new Map<FaultName, { -readonly [K in keyof FaultSpan]: FaultSpan[K] }>();
  /** The faults whose `operations` count may still grow, because operations that were due during them can still end. */
  #open: { -readonly [K in keyof FaultSpan]: FaultSpan[K] }[] = [];

  constructor(recoveryMs: number) {
    this.#recoveryMs = recoveryMs;
  }

  began(fault: FaultName, atMs: number): void {
    const span = { ...fault, startMs: atMs, carriedOutMs: undefined, endMs: undefined, operations: 0, errors: 0 };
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

  /** Returns the end of the fault's recovery, or `untilMs` if that is earlier. */
  windowEndOf({ endMs }: FaultSpan, untilMs: number): number {
    return endMs === undefined ? untilMs : Math.min(untilMs, endMs + this.#recoveryMs);
  }

  all(): readonly FaultSpan[] {
    return [...this.#spans.values()];
  }
}
