// Tracks the period in which each load began operations, because rates are computed over that period. The period leaves out the
// rest of the scenario and the wait for the last responses.

import type { PhaseInterval } from '../../scenario/phases.ts';
import type { ThresholdTags } from '../../scenario/thresholds.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { isCounted } from '../../scenario/warm-up-length.ts';

/**
 * Milliseconds in which the load ran during the phase, for rates. Without a load, any load counts;
 * without a phase, every phase but the warm-up.
 */
export type RunningTime = (tags: Pick<ThresholdTags, 'load' | 'phase'>) => number;

interface Span {
  readonly startMs: number;
  readonly endMs: number;
}

/** The running periods of all loads. All instants are milliseconds from the start of the scenario. */
export class LoadTimes {
  readonly #planned: ReadonlyMap<string, Span>;
  /** Names of the loads that end after a number of iterations, and not at a fixed time. */
  readonly #counted: ReadonlySet<string>;
  readonly #lastMs = new Map<string, number>();
  #stoppedMs = Number.POSITIVE_INFINITY;

  constructor({ loads }: Pick<ValidScenario, 'loads'>) {
    const all = Object.entries(loads);
    this.#planned = new Map(
      all.map(([name, { startTimeMs, durationMs }]) => [name, { startMs: startTimeMs, endMs: startTimeMs + durationMs }]),
    );
    this.#counted = new Set(all.flatMap(([name, load]) => (isCounted(load) ? [name] : [])));
  }

  /** Records that the user or a threshold ended the run, so that no more operations begin. The earliest time counts. */
  stopped(atMs: number): void {
    this.#stoppedMs = Math.min(this.#stoppedMs, atMs);
  }

  /**
   * Records that a load with a number of iterations ran at least until `atMs`. The caller passes the time at which an operation
   * would have ended, had it been fast.
   */
  busy(load: string, atMs: number): void {
    if (this.#counted.has(load)) this.#lastMs.set(load, Math.max(atMs, this.#lastMs.get(load) ?? 0));
  }

  /** Whether the load could still begin operations at this instant. */
  isRunning(load: string, atMs: number): boolean {
    const planned = this.#planned.get(load);
    return planned === undefined || atMs < Math.min(planned.endMs, this.#stoppedMs);
  }

  /** Returns a function that gives thresholds the time for which a load ran within these phases. */
  during(phases: readonly PhaseInterval[]): RunningTime {
    return ({ load, phase: asked }) =>
      this.within(
        phases.filter(({ phase }) => (asked === undefined ? phase !== 'warmup' : phase === asked)),
        load,
      );
  }

  /** Returns the milliseconds of these phases in which the load ran. Without `load`, any load counts. */
  within(phases: readonly PhaseInterval[], load?: string): number {
    const names = load === undefined ? [...this.#planned.keys()] : [load];
    const spans = names.flatMap((name) => this.#spanOf(name) ?? []);
    return lengthOf(
      phases.flatMap((phase) =>
        spans.map(({ startMs, endMs }) => ({
          startMs: Math.max(startMs, phase.startMs),
          endMs: Math.min(endMs, phase.endMs),
        })),
      ),
    );
  }

  /** When the load stopped beginning operations, or is planned to. */
  endMs(load: string): number {
    return this.#spanOf(load)?.endMs ?? 0;
  }

  #spanOf(load: string): Span | undefined {
    const planned = this.#planned.get(load);
    if (planned === undefined) return undefined;
    const lastMs = this.#counted.has(load) ? (this.#lastMs.get(load) ?? Number.POSITIVE_INFINITY) : Number.POSITIVE_INFINITY;
    return { startMs: planned.startMs, endMs: Math.min(planned.endMs, this.#stoppedMs, lastMs) };
  }
}

function lengthOf(spans: readonly Span[]): number {
  let length = 0;
  let untilMs = 0;
  for (const { startMs, endMs } of spans.toSorted((a, b) => a.startMs - b.startMs)) {
    length += Math.max(0, endMs - Math.max(startMs, untilMs));
    untilMs = Math.max(untilMs, endMs);
  }
  return length;
}
