// Tracks when each load ran, because rates are computed over that time. All instants are milliseconds from the start of the
// scenario.

import type { Phase } from '../../result/schema.ts';
import type { PhaseInterval } from '../../scenario/phases.ts';
import type { ValidLoad, ValidScenario } from '../../scenario/valid-scenario.ts';
import { isCounted } from '../../scenario/warm-up-length.ts';
import { constantArrivalRate } from '../../workloads/executors/constant-arrival-rate.ts';
import { hasExecutor } from '../../workloads/executors/executor-kind.ts';

/** Returns the milliseconds of a phase in which any of the loads ran. */
export type RunningTime = (selected: {
  readonly phase: Phase;
  /** Default: all loads. */
  readonly loads?: readonly string[] | undefined;
  /** Phases that replace the run's, such as those of one fault. They count only up to the run's end. */
  readonly among?: readonly PhaseInterval[] | undefined;
}) => number;

interface Interval {
  readonly startMs: number;
  readonly endMs: number;
}

/** The time in which one load ran: while it began operations, and perhaps while it waited for the last of them. */
export class LoadSpan implements Interval {
  readonly startMs: number;
  /** Operations that the load offers in each millisecond. Undefined if that number varies. */
  readonly offeredPerMs: number | undefined;
  /** Whether the load ends after a number of iterations, and not at a fixed time. */
  readonly #isCounted: boolean;
  /** The planned end, or the time at which the run was stopped. */
  #stopMs: number;
  #lastEndMs: number | undefined;
  /** When the first operation ended. */
  firstEndMs = Infinity;
  readonly #successes = { onTime: 0, late: 0 };

  constructor(load: ValidLoad) {
    this.startMs = load.startTimeMs;
    this.#stopMs = load.startTimeMs + load.durationMs;
    this.#isCounted = isCounted(load);
    const isEven = hasExecutor(load, constantArrivalRate) && load.arrivals === 'even' && (load.retries ?? 0) === 0;
    this.offeredPerMs = isEven ? load.rate / load.timeUnitMs : undefined;
  }

  stopped(atMs: number): void {
    this.#stopMs = Math.min(this.#stopMs, atMs);
  }

  /** Records that an operation, a request or a sample of the load has ended. */
  ended(atMs: number): void {
    if (this.#lastEndMs === undefined || atMs > this.#lastEndMs) this.#lastEndMs = atMs;
  }

  operationEnded(atMs: number, isSuccess: boolean): void {
    if (atMs < this.firstEndMs) this.firstEndMs = atMs;
    if (!isSuccess) return;
    if (this.isLate(atMs)) this.#successes.late++;
    else this.#successes.onTime++;
  }

  /** Whether the load had stopped beginning operations before this instant. */
  isLate(atMs: number): boolean {
    return atMs > this.#stopMs;
  }

  get lastEndMs(): number {
    return this.#lastEndMs ?? 0;
  }

  /** When the load stopped beginning operations, or is planned to. A load that has made all its iterations ends with the last. */
  get stopMs(): number {
    return Math.min(this.#stopMs, this.#isCounted ? (this.#lastEndMs ?? Infinity) : Infinity);
  }

  /**
   * Whether the wait for the last operations belongs to the span. It does if operations succeeded at least as often in the wait
   * as before it, as long iterations do. A few stragglers therefore do not lower a rate.
   */
  get includesWait(): boolean {
    const waitMs = this.lastEndMs - this.#stopMs;
    return waitMs > 0 && this.#successes.late * (this.#stopMs - this.startMs) >= this.#successes.onTime * waitMs;
  }

  get endMs(): number {
    return this.includesWait ? this.lastEndMs : this.stopMs;
  }
}

/** The spans of all loads. */
export class LoadTimes {
  readonly #spans: ReadonlyMap<string, LoadSpan>;

  constructor({ loads }: Pick<ValidScenario, 'loads'>) {
    this.#spans = new Map(Object.entries(loads).map(([name, load]) => [name, new LoadSpan(load)]));
  }

  spanOf(load: string): LoadSpan | undefined {
    return this.#spans.get(load);
  }

  /** Records that the user or a threshold ended the run, so that no more operations begin. The earliest time counts. */
  stopped(atMs: number): void {
    for (const span of this.#spans.values()) span.stopped(atMs);
  }

  /** The latest end that has been recorded, of any load. */
  get lastEndMs(): number {
    return Math.max(0, ...[...this.#spans.values()].map(({ lastEndMs }) => lastEndMs));
  }

  /** Returns the running time of the loads within the phases so far. */
  during(phases: readonly PhaseInterval[]): RunningTime {
    const untilMs = phases.at(-1)?.endMs ?? 0;
    return ({ phase, loads = [...this.#spans.keys()], among = phases }) =>
      overlapMs(
        among.filter((each) => each.phase === phase).map(({ startMs, endMs }) => ({ startMs, endMs: Math.min(endMs, untilMs) })),
        loads.flatMap((load) => this.#spans.get(load) ?? []),
      );
  }
}

/** Returns the milliseconds of the phases that any of the spans covers. */
export function overlapMs(phases: readonly Interval[], spans: readonly Interval[]): number {
  const overlaps = phases.flatMap((phase) =>
    spans.map(({ startMs, endMs }) => ({ startMs: Math.max(startMs, phase.startMs), endMs: Math.min(endMs, phase.endMs) })),
  );
  let length = 0;
  let untilMs = 0;
  for (const { startMs, endMs } of overlaps.toSorted((a, b) => a.startMs - b.startMs)) {
    if (endMs <= startMs) continue;
    length += Math.max(0, endMs - Math.max(startMs, untilMs));
    untilMs = Math.max(untilMs, endMs);
  }
  return length;
}
