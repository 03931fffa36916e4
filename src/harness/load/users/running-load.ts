// One load of a run, from its start until its last operation has ended.

import { setMaxListeners } from 'node:events';
import { known } from '../../../runtime/assert.ts';
import type { SetAlarm } from '../../../runtime/alarms.ts';
import type { Cancel } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import type { Engine, Executor, ExecutorContext } from '../../workloads/executors/executor.ts';
import { executorOf } from '../../workloads/executors/registry.ts';
import type { Share } from '../../workloads/executors/share.ts';
import type { ValidLoad } from '../../scenario/valid-scenario.ts';
import type { PlannedOperation } from '../../workloads/operation.ts';
import type { Driver, FailureListener } from '../../workloads/driver.ts';
import { workloadKind } from '../../workloads/registry.ts';
import { Abandoned } from '../../workloads/stray-errors.ts';
import { type VirtualUser, VirtualUsers } from './virtual-users.ts';
import type { UserContext } from './virtual-users.ts';
import { cut, cutIfAny } from '../../result/storage/text-limits.ts';
import { planOf } from './plan.ts';
import type { OperationPlan, UniqueValues } from './plan.ts';

export interface LoadSummary {
  readonly name: string;
  readonly scheduled: number;
  /** Operations that were started. scheduled = started + dropped. */
  readonly started: number;
  readonly dropped: number;
  /**
   * Operations still in flight after the graceful stop or ramp-down, which are recorded as `info` unless they were in think time.
   */
  readonly cutOff: number;
  /**
   * Iterations of flows among `cutOff` that were in think time and are recorded as `ok`, although their remaining steps never
   * ran.
   */
  readonly cutOffInPause: number;
  /**
   * Time at which this generator took its last row of data, if that ended the load before its duration was over or its iterations
   * were complete.
   */
  readonly rowsRanOutAtMs?: number;
  readonly virtualUsers: number;
}

/** Shared by the loads of a run. All instants are milliseconds from the start of the scenario. */
export interface RunContext extends UserContext {
  readonly originMs: number;
  readonly random: Random;
  readonly setAlarm: SetAlarm;
  readonly startedBefore?: ReadonlyMap<string, number> | undefined;
  readonly waitMs?: ExecutorContext['waitMs'];
  readonly arrivalOffsets: ReadonlyMap<string, number>;
  driverOf(load: string): Driver;
  scheduled(atMs: number): void;
  dropped(load: string, atMs: number): void;
}

/** Placeholder process number for events that go into no history. */
const NO_PROCESS = -1;

/** One load. States: running -> stopping (no new operations begin, those in flight may finish) -> ended. */
export class RunningLoad {
  readonly #name: string;
  readonly #load: ValidLoad;
  readonly #share: Share;
  readonly #context: RunContext;
  readonly #onEnded: () => void;
  readonly #driver: Driver;
  readonly #plan: OperationPlan;
  readonly #users: VirtualUsers;
  readonly #executor: Executor;
  readonly #abort = new AbortController();
  /** Maps the index of an operation in this generator to its index in the whole load. */
  readonly #iterationOf: (at: number) => number;
  /** Number of iterations of the whole load, if the load has a fixed number. */
  readonly #plannedIterations: number | undefined;
  #isOutOfRows = false;
  #rowsRanOutAtMs: number | undefined;
  #state: 'running' | 'stopping' | 'ended' = 'running';
  #cancelGrace: Cancel = () => {};
  #countWaiting: () => number = () => 0;
  #scheduled = 0;
  #dropped = 0;
  /** Number of failures that occurred between operations. Each is recorded as an operation of its own. */
  #lateFailures = 0;

  constructor(name: string, load: ValidLoad, share: Share, unique: UniqueValues, context: RunContext, onEnded: () => void) {
    this.#name = name;
    this.#load = executorOf(load).part(load, share);
    this.#share = share;
    this.#context = context;
    this.#onEnded = onEnded;
    // Remove the limit on listeners, because every operation in flight may listen to this signal.
    setMaxListeners(0, this.#abort.signal);
    const stream = share.of === 1 ? name : `${name}/${share.index}`;
    const executor = executorOf(load);
    const before = context.startedBefore?.get(name) ?? 0;
    this.#iterationOf = (at) => executor.iterationOf?.(load, share, before + at) ?? (before + at) * share.of + share.index;
    this.#plannedIterations = executor.iterations?.(load);
    this.#plan = planOf(name, load.workload, context.random.fork(`operations/${stream}`), unique, share, this.#iterationOf);
    this.#driver = context.driverOf(name);
    const isRequest = workloadKind(load.workload.kind).requestSpan !== undefined;
    const ofUsers = load.rows === undefined ? context : { ...context, emit: this.#emitAndCountRows };
    this.#users = new VirtualUsers(ofUsers, { plan: this.#plan, driver: this.#driver, isRequest }, this.#abort.signal, (user) => {
      if (this.#state === 'running') this.#executor.freed(user);
      else this.#maybeEnd();
    });
    this.#executor = this.#createExecutor();
  }

  readonly #emitAndCountRows: UserContext['emit'] = (event, only) => {
    this.#context.emit(event, only);
    if (event.type === 'invoke' && only !== 'history') this.#stopWithoutRow();
  };

  /** Stops the executor if the next iteration would have no row of data. Returns whether the executor was stopped. */
  #stopWithoutRow(): boolean {
    this.#isOutOfRows = this.#iterationOf(this.#scheduled - this.#dropped) >= (this.#load.rows ?? Infinity);
    if (!this.#isOutOfRows) return false;
    if (this.#hasMoreToBegin()) this.#rowsRanOutAtMs = Math.max(this.#load.startTimeMs, this.#context.elapsedMs());
    this.#executor.stop();
    return true;
  }

  /**
   * Whether the load would begin another iteration. If not, using up the rows has not shortened the load: a file may have exactly
   * as many rows as the load needs.
   */
  #hasMoreToBegin(): boolean {
    if (this.#plannedIterations !== undefined) return this.#plannedIterations > (this.#load.rows ?? Infinity);
    const { ratePerSecond } = executorOf(this.#load).demand(this.#load);
    const gapMs = ratePerSecond === undefined ? 0 : (this.#share.of * 1_000) / ratePerSecond;
    return this.#remainingMs() > gapMs;
  }

  #remainingMs(): number {
    return Math.max(0, this.#load.startTimeMs + this.#load.durationMs - this.#context.elapsedMs());
  }

  #createExecutor(): Executor {
    const { clock, originMs, random, setAlarm } = this.#context;
    return executorOf(this.#load).start(this.#load, {
      clock,
      originMs,
      elapsedMs: () => this.#context.elapsedMs(),
      setAlarm,
      random: random.fork(`arrivals/${this.#name}`),
      share: this.#share,
      arrivalOffset: this.#context.arrivalOffsets.get(this.#name),
      users: this.#users,
      waitMs: this.#context.waitMs,
      engine: (begin) => this.#startEngine(begin),
      scheduled: (atMs: number) => {
        this.#scheduled++;
        this.#context.scheduled(atMs);
      },
      dropped: (atMs: number) => {
        this.#dropped++;
        this.#context.dropped(this.#name, atMs);
      },
      watchWaiting: (count) => (this.#countWaiting = count),
      finished: () => this.#beginGracefulStop(),
    });
  }

  #startEngine(begin: Parameters<Engine>[0]): Promise<void> {
    const saturate = known(this.#driver.saturate, `the driver of the load ${this.#name} has an engine`);
    // The cast is safe, because all users of an executor come from `users`.
    const next = () => (begin() as VirtualUser | undefined)?.onAnswer;
    return saturate(this.#load, next, this.#abort.signal);
  }

  get ended(): boolean {
    return this.#state === 'ended';
  }

  /** The load's name, and the number of its users that have an operation, think, or are about to begin an operation. */
  countUsers(): readonly [load: string, users: number] {
    return [this.#name, this.#users.busy + this.#countWaiting()];
  }

  /** Whether a user's code may throw after the load has ended. */
  get runsUserCode(): boolean {
    return this.#driver.runsUserCode === true;
  }

  /**
   * Records a failure between operations as an operation of zero duration. It goes into no history, because no call to the system
   * was made.
   */
  readonly #recordLateFailure: FailureListener = (operation, { outcome, code, message, stack }) => {
    const context = this.#context;
    const atMs = context.elapsedMs();
    const common = { process: NO_PROCESS, atMs, scheduledMs: atMs, operation };
    const details = { code: cut(code, 'code'), message: cutIfAny(message, 'message'), stack: cutIfAny(stack, 'stack') };
    this.#lateFailures++;
    context.scheduled(atMs);
    context.emit({ type: 'invoke', ...common }, 'statistics');
    context.emit({ type: outcome, ...common, sentMs: atMs, value: undefined, ...details }, 'statistics');
  };

  /** Stops counting late failures. Call it when the whole run has ended. */
  close(): void {
    this.#driver.watchFailures?.(undefined);
  }

  start(): void {
    this.#driver.watchFailures?.(this.#recordLateFailure);
    if (!this.#stopWithoutRow()) this.#executor.start();
  }

  /** Begins no new operations. Operations in flight get their graceful stop. */
  stop(): void {
    const wasWaiting = this.#isOutOfRows && this.#state === 'stopping';
    this.#isOutOfRows = false;
    if (wasWaiting) this.#beginGracefulStop();
    else this.#executor.stop();
  }

  /** Ends the load at once, and records the operations in flight as `info`. */
  cutOff(): void {
    this.#executor.stop();
    if (this.#state === 'ended') return;
    this.#users.cutOff();
    this.#maybeEnd();
  }

  finalReads(): PlannedOperation[] {
    return this.#plan.finalReads();
  }

  summary(): LoadSummary {
    return {
      name: this.#name,
      scheduled: this.#scheduled + this.#lateFailures,
      started: this.#scheduled + this.#lateFailures - this.#dropped,
      dropped: this.#dropped,
      cutOff: this.#users.cutOffs,
      cutOffInPause: this.#users.cutOffsInPause,
      ...(this.#rowsRanOutAtMs !== undefined && { rowsRanOutAtMs: this.#rowsRanOutAtMs }),
      virtualUsers: this.#users.count,
    };
  }

  #beginGracefulStop(): void {
    this.#state = 'stopping';
    // If the rows have run out, the last iterations may run until the load's planned end.
    const leftMs = this.#isOutOfRows ? this.#remainingMs() : 0;
    this.#cancelGrace();
    this.#cancelGrace = this.#context.clock.schedule(leftMs + this.#load.gracefulStopMs, () => this.cutOff());
    this.#maybeEnd();
  }

  #maybeEnd(): void {
    if (this.#state !== 'stopping' || this.#users.busy > 0) return;
    this.#state = 'ended';
    this.#cancelGrace();
    // Do not report that the rows ran out if the last iterations ran until the load's planned end.
    if (this.#plannedIterations === undefined && this.#remainingMs() === 0) this.#rowsRanOutAtMs = undefined;
    // Abort the operations that were cut off, because their results are no longer needed.
    if (this.#users.cutOffs > 0) this.#abort.abort(new Abandoned(`load '${this.#name}': the graceful stop is over`));
    this.#driver.loadEnded?.();
    this.#onEnded();
  }
}
