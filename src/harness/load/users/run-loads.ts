// Runs the loads of a scenario: issues operations on schedule, times and records them, and shuts
// down cleanly.

import { type SetAlarm, timersOf } from '../../../runtime/alarms.ts';
import { systemClock } from '../../../runtime/clock.ts';
import type { Cancel, Clock } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import { type Share, WHOLE } from '../../workloads/executors/share.ts';
import type { Second } from '../../result/schema.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import type { Invoke, Driver } from '../../workloads/driver.ts';
import { LATE_FAILURE_WAIT_MS } from '../../workloads/late-failures.ts';
import type { LoadEvent, PlannedOperation } from '../../workloads/operation.ts';
import type { OperationIds } from './operation-ids.ts';
import type { ActiveUsers } from '../statistics/timelines/user-counts.ts';
import type { Recorder } from '../statistics/recorder.ts';
import { RunningLoad } from './running-load.ts';
import type { LoadSummary, RunContext } from './running-load.ts';
import { chooseArrivalOffsets } from './arrival-offsets.ts';
import { shareOfLoad } from './share-of-load.ts';

/** Receives events in order. Without `finishSecond`, the caller closes the seconds of the timeline itself. */
export type LoadRecorder = Pick<Recorder, 'record' | 'scheduled' | 'dropped'> &
  Partial<Pick<Recorder, 'finishSecond' | 'unfinishedSeconds'>>;

export interface RunLoadsOptions {
  readonly scenario: ValidScenario;
  readonly clock?: Clock;
  /** Wakes the arrival-rate executors. Default: timers of `clock`. */
  readonly setAlarm?: SetAlarm | undefined;
  /** Reading of `clock` at the start of the scenario, from which faults count. Default: now. */
  readonly originMs?: number;
  /** The run's random numbers. Only the seed matters, not how many numbers were drawn before. */
  readonly random: Random;
  /** Carries out the operations of loads that are not in `drivers`. */
  readonly invoke: Invoke;
  readonly drivers?: ReadonlyMap<string, Driver> | undefined;
  readonly ids?: OperationIds | undefined;
  readonly recorder: LoadRecorder;
  /** Part of every load that this generator issues; see `shareOfLoad`. Default: all. */
  readonly share?: Share;
  /** The highest value that the system held before the load. Checked workloads write only higher values. Default 0. */
  readonly highestValue?: number | undefined;
  /** Operations that each load has started in earlier runs on the same system. The numbers of iterations continue after them. */
  readonly startedBefore?: ReadonlyMap<string, number>;
  readonly waitMs?: RunContext['waitMs'];
  /** Receives the events for the history, in order. An `invoke` has the time of the call. */
  readonly sink?: (event: LoadEvent) => void;
  /** Called after each second, and at the end for the last, incomplete second. */
  readonly onSecond?: (second: Second) => void;
  /** Receives a function that counts the active users of each load. */
  readonly watchUsers?: (count: () => ActiveUsers) => void;
  /** When aborted, no new operations begin. Operations in flight get their graceful stop. */
  readonly signal?: AbortSignal;
  /** When aborted, the operations in flight are cut off, even within their graceful stop. */
  readonly givingUp?: AbortSignal;
}

export interface LoadReport {
  readonly durationMs: number;
  readonly stopped: boolean;
  readonly processes: number;
  readonly loads: readonly LoadSummary[];
  /** Reads of each object that was changed, to run after all faults have ended. */
  readonly finalReads: readonly PlannedOperation[];
}

/**
 * Runs the loads, and resolves when every operation has ended and is recorded exactly once. If `sink`, `onSecond` or the recorder
 * throws, all operations are cut off, and it rejects with that error.
 */
export function runLoads(options: RunLoadsOptions): Promise<LoadReport> {
  return new LoadRun(options).run();
}

class LoadRun {
  readonly #options: RunLoadsOptions;
  readonly #clock: Clock;
  readonly #originMs: number;
  readonly #share: Share;
  readonly #loads: readonly RunningLoad[];
  readonly #done = Promise.withResolvers<LoadReport>();
  readonly #stop = () => this.#loads.forEach((load) => load.stop());
  #processes = 0;
  #finishedSeconds = 0;
  #cancelTick: Cancel = () => {};
  #failure: { readonly error: unknown } | undefined;

  constructor(options: RunLoadsOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.#originMs = options.originMs ?? this.#clock.now();
    this.#share = options.share ?? WHOLE;
    const { index, of } = this.#share;
    const loads = Object.entries(options.scenario.loads);
    const context = this.#createContext();
    this.#loads = loads.flatMap(([name, load], position) => {
      const share = shareOfLoad(load, position, this.#share);
      if (share === undefined) return [];
      const unique = { index: position * of + index, of: loads.length * of, above: options.highestValue };
      return [new RunningLoad(name, load, share, unique, context, () => this.#maybeEnd())];
    });
  }

  run(): Promise<LoadReport> {
    const { signal, givingUp, watchUsers } = this.#options;
    watchUsers?.(() => this.#loads.map((load) => load.countUsers()));
    // End at once if this generator has no share of any load.
    if (this.#loads.length === 0) this.#maybeEnd();
    if (signal?.aborted === true) {
      this.#stop();
      return this.#done.promise;
    }
    signal?.addEventListener('abort', this.#stop, { once: true });
    givingUp?.addEventListener('abort', this.#cutOff, { once: true });
    if (this.#options.recorder.finishSecond !== undefined && this.#loads.length > 0) this.#scheduleTick();
    for (const load of this.#loads) load.start();
    return this.#done.promise;
  }

  #createContext(): RunContext {
    const { recorder, sink, invoke, drivers, ids, random } = this.#options;
    return {
      clock: this.#clock,
      originMs: this.#originMs,
      elapsedMs: () => this.#clock.now() - this.#originMs,
      random,
      setAlarm: this.#options.setAlarm ?? timersOf(this.#clock),
      nextProcess: () => this.#processes++ * this.#share.of + this.#share.index,
      driverOf: (load) => drivers?.get(load) ?? { invoke },
      ids,
      waitMs: this.#options.waitMs,
      arrivalOffsets: chooseArrivalOffsets(Object.keys(this.#options.scenario.loads)),
      startedBefore: this.#options.startedBefore,
      emit: (event, only) => {
        if (this.#failure !== undefined) return;
        try {
          if (only !== 'history') recorder.record(event);
          if (only !== 'statistics') sink?.(event);
        } catch (error) {
          this.#fail(error);
        }
      },
      scheduled: (atMs) => {
        if (this.#failure !== undefined) return;
        try {
          recorder.scheduled(atMs);
        } catch (error) {
          this.#fail(error);
        }
      },
      dropped: (load, atMs) => this.#guard(() => recorder.dropped(load, atMs)),
    };
  }

  #guard(action: () => void): void {
    if (this.#failure !== undefined) return;
    try {
      action();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Ends the run after a recorder's error, but only in the next turn, so that the current operation is not interrupted. */
  #fail(error: unknown): void {
    this.#failure = { error };
    this.#clock.scheduleImmediate(this.#cutOff);
  }

  readonly #cutOff = (): void => this.#loads.forEach((load) => load.cutOff());

  #scheduleTick(): void {
    const nextMs = (this.#finishedSeconds + 1) * 1_000;
    this.#cancelTick = this.#clock.schedule(Math.max(0, this.#originMs + nextMs - this.#clock.now()), () => {
      while ((this.#finishedSeconds + 1) * 1_000 <= this.#clock.now() - this.#originMs) this.#finishSecond();
      this.#scheduleTick();
    });
  }

  #finishSecond(): void {
    this.#finishedSeconds++;
    this.#guard(() => {
      const second = this.#options.recorder.finishSecond?.();
      if (second !== undefined) this.#options.onSecond?.(second);
    });
  }

  #maybeEnd(): void {
    if (!this.#loads.every((load) => load.ended)) return;
    this.#cancelTick();
    this.#options.signal?.removeEventListener('abort', this.#stop);
    this.#options.givingUp?.removeEventListener('abort', this.#cutOff);
    const durationMs = this.#clock.now() - this.#originMs;
    // If users' code ran, wait a moment before ending. Its timers and promises may still fail, and those errors count too.
    if (this.#loads.some((load) => load.runsUserCode)) this.#clock.schedule(LATE_FAILURE_WAIT_MS, () => this.#end(durationMs));
    else this.#end(durationMs);
  }

  #end(durationMs: number): void {
    for (const load of this.#loads) load.close();
    while ((this.#options.recorder.unfinishedSeconds ?? 0) > 0 && this.#failure === undefined) this.#finishSecond();
    if (this.#failure !== undefined) {
      this.#done.reject(this.#failure.error);
      return;
    }
    this.#done.resolve({
      durationMs,
      stopped: this.#options.signal?.aborted === true,
      processes: this.#processes,
      loads: this.#loads.map((load) => load.summary()),
      finalReads: withoutRepetitions(this.#loads.flatMap((load) => load.finalReads())),
    });
  }
}

/** Merges duplicate final reads. They occur because loads of the same kind, and all generators, work on the same objects. */
export function withoutRepetitions(reads: readonly PlannedOperation[]): PlannedOperation[] {
  const objects = Map.groupBy(reads, (read) => (read.kind === 'call' ? `${read.workload} ${read.operation} ${read.key}` : read));
  return [...objects.values()].flatMap((same) => {
    const awaited = same.flatMap((read) => (read.kind === 'call' ? (read.awaited ?? []) : []));
    return same.slice(-1).map((read) => (awaited.length === 0 ? read : { ...read, awaited }));
  });
}
