// Virtual users. Each carries out one operation at a time and records its end.

import { assert, known } from '../../../runtime/assert.ts';
import type { Cancel, Clock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { withContext } from '../../../telemetry/current-context.ts';
import type { User, Users } from '../../workloads/executors/executor.ts';
import {
  type Answer,
  isRefusal,
  isRetryable,
  type LoadEvent,
  type PlannedOperation,
  type Step,
  suggestsOutage,
} from '../../workloads/operation.ts';
import type { OperationIds } from './operation-ids.ts';
import type { Caller, Driver, ResolveAnswer } from '../../workloads/driver.ts';
import { CUT_OFF } from '../../result/parts/subjects.ts';
import { cut, cutIfAny } from '../../result/storage/text-limits.ts';
import type { OperationPlan } from './plan.ts';

export interface UserContext {
  readonly clock: Clock;
  /** Milliseconds from the start of the scenario. */
  elapsedMs(): number;
  nextProcess(): number;
  readonly ids?: OperationIds | undefined;
  /**
   * Sends an event to the statistics and the history. Must not throw.
   * @param only sends it to just one of them. Default: both
   */
  emit(event: LoadEvent, only?: 'statistics' | 'history'): void;
}

/** The plan and the driver that a load's users work with. */
interface Work {
  readonly plan: OperationPlan;
  readonly driver: Driver;
  /** Whether an operation is a single request to the system. */
  readonly isRequest: boolean;
}

/**
 * The users of one load. Invariants: (1) a user has at most one operation; (2) an operation that began is recorded as ended
 * exactly once, when its result arrives or it is cut off; (3) `busy` counts the operations in flight, and the users that are in
 * think time after an operation.
 */
export class VirtualUsers implements Users {
  readonly #context: UserContext;
  readonly #plan: OperationPlan;
  readonly #driver: Driver;
  readonly #isRequest: boolean;
  readonly #signal: AbortSignal;
  readonly #onFree: (user: VirtualUser) => void;
  readonly #users: VirtualUser[] = [];
  #busy = 0;
  #cutOffs = 0;
  #cutOffsInPause = 0;

  /** @param onFree called after a user's operation, never inside `begin`, and not after `cutOff` */
  constructor(context: UserContext, { plan, driver, isRequest }: Work, signal: AbortSignal, onFree: (user: VirtualUser) => void) {
    this.#context = context;
    this.#plan = plan;
    this.#driver = driver;
    this.#isRequest = isRequest;
    this.#signal = signal;
    this.#onFree = onFree;
  }

  get count(): number {
    return this.#users.length;
  }

  get busy(): number {
    return this.#busy;
  }

  get cutOffs(): number {
    return this.#cutOffs;
  }

  /** Operations that were cut off while they paused, and are recorded as `ok`. */
  get cutOffsInPause(): number {
    return this.#cutOffsInPause;
  }

  allocate(): VirtualUser {
    const user = new VirtualUser(this.#users.length, this.#context.nextProcess(), this.#signal, this.#ended);
    this.#users.push(user);
    return user;
  }

  /** Starts the next operation of the plan. @param scheduledMs when it was due */
  begin(user: VirtualUser, scheduledMs: number): void {
    this.#carryOut(this.#next(user, scheduledMs), user);
  }

  beginForEngine(user: VirtualUser, scheduledMs: number): void {
    this.#next(user, scheduledMs);
  }

  #next(user: VirtualUser, scheduledMs: number): PlannedOperation {
    assert(user.operation === undefined, 'a user begins an operation when its last one has ended');
    const operation = this.#plan.next(user.index);
    // The send time is never before the due time, although the pacer may be early by a rounding error.
    const sentMs = Math.max(scheduledMs, this.#context.elapsedMs());
    user.operation = operation;
    user.scheduledMs = scheduledMs;
    user.sentMs = sentMs;
    user.trace = this.#context.ids?.begin();
    this.#busy++;
    user.isInHistory = this.#driver.invokeWhenReady === undefined;
    const only = user.isInHistory ? undefined : 'statistics';
    this.#context.emit({ type: 'invoke', process: user.process, atMs: sentMs, scheduledMs, operation }, only);
    return operation;
  }

  /** Records the `invoke` in the history at the time of the call. An earlier time would let checkers accept wrong histories. */
  #enterHistory(user: VirtualUser, operation: PlannedOperation): void {
    if (user.isInHistory || user.operation !== operation) return;
    user.isInHistory = true;
    const atMs = Math.max(user.sentMs, this.#context.elapsedMs());
    this.#context.emit({ type: 'invoke', process: user.process, atMs, scheduledMs: user.scheduledMs, operation }, 'history');
  }

  #carryOut(operation: PlannedOperation, user: VirtualUser): void {
    const { ids } = this.#context;
    const driver = this.#driver;
    const { trace } = user;
    if (driver.send !== undefined) {
      user.traceparent = trace === undefined ? undefined : ids?.traceparentOf(trace);
      driver.send(operation, user);
      return;
    }
    let answer: Promise<Answer>;
    // If the operation is a single request, the trace context is that request's span. Otherwise it is the operation's span, and
    // each call makes a child span.
    const context = trace === undefined ? undefined : ids?.contextOf(trace, this.#isRequest);
    try {
      if (driver.iterate !== undefined) return driver.iterate(operation, this.#signal, user.resolve, context);
      const call = () =>
        driver.invokeWhenReady?.(operation, this.#signal, () => this.#enterHistory(user, operation)) ??
        driver.invoke(operation, this.#signal);
      answer = context === undefined ? call() : withContext(context, call);
    } catch (error) {
      answer = Promise.reject(error);
    }
    user.resolve(answer);
  }

  /** Ends every operation in flight, as `info` unless the operation is in think time. Later results are ignored. */
  cutOff(): void {
    for (const user of this.#users) if (user.operation !== undefined) this.#cutOff(user);
  }

  /**
   * Ends the user's operation without waiting for its result, and returns a new user in its place, so that a late result cannot
   * reach another operation.
   */
  replace(user: VirtualUser): VirtualUser {
    this.#cutOff(user);
    const successor = new VirtualUser(user.index, user.process, this.#signal, this.#ended);
    this.#users[user.index] = successor;
    return successor;
  }

  #cutOff(user: VirtualUser): void {
    if (user.cancelPause !== undefined) return this.#endPause(user);
    const operation = known(user.operation, 'only an operation is cut off');
    const answer = this.#driver.answerOfPausing?.(operation) ?? { outcome: 'info', code: CUT_OFF };
    this.#record(user, answer);
    if (answer.outcome === 'ok') this.#cutOffsInPause++;
    this.#driver.cutOff?.(operation);
    this.#cutOffs++;
  }

  readonly #ended = (user: VirtualUser, answer: Answer): void => {
    // Ignore the result of an operation that was already cut off.
    const { operation } = user;
    if (operation === undefined) return;
    this.#record(user, answer);
    if (answer.pauseAfterMs === undefined) return this.#onFree(user);
    // Keep the user busy during the think time that follows its operation. The operation itself is already recorded.
    user.operation = operation;
    this.#busy++;
    user.cancelPause = this.#context.clock.schedule(answer.pauseAfterMs, () => {
      this.#endPause(user);
      this.#onFree(user);
    });
  };

  #endPause(user: VirtualUser): void {
    user.cancelPause?.();
    user.cancelPause = undefined;
    user.operation = undefined;
    user.endedMs = this.#context.elapsedMs();
    this.#busy--;
  }

  #record(user: VirtualUser, answer: Answer): void {
    const operation = known(user.operation, 'an operation that ended has begun');
    // The operation may have ended before it called the system, so the history may lack its `invoke`.
    this.#enterHistory(user, operation);
    const { process, scheduledMs, trace } = user;
    const { exchange, pausedMs = 0 } = answer;
    const code = answer.outcome === 'ok' ? answer.refusal : cutIfAny(answer.code, 'code');
    const outcome = isRefusal(answer.outcome, code) ? 'ok' : answer.outcome;
    const atMs = Math.max(user.sentMs, this.#context.elapsedMs());
    user.operation = undefined;
    user.trace = undefined;
    user.endedMs = atMs;
    const failed = outcome !== 'ok';
    user.metOutage = failed && suggestsOutage(answer);
    user.mayRetry = failed ? isRetryable(answer) : answer.hasRetryableRequest === true;
    this.#busy--;
    this.#plan.learn(operation, answer);
    this.#context.emit({
      type: answer.outcome,
      process,
      atMs,
      operation,
      // Think time is not latency, so shift the operation's start times later by that much.
      scheduledMs: Math.min(atMs, scheduledMs + pausedMs),
      // Service time begins when the client has a connection.
      sentMs: Math.min(atMs, user.sentMs + pausedMs + (exchange?.waitMs ?? 0)),
      value: answer.outcome === 'ok' ? answer.value : undefined,
      code,
      isClientClosed: answer.isClientClosed,
      message: answer.outcome === 'ok' ? undefined : cutIfAny(answer.message, 'message'),
      stack: answer.outcome === 'ok' ? undefined : cutIfAny(answer.stack, 'stack'),
      pausedMs,
      trace,
      exchange,
      steps: answer.steps?.map((step) => recordedStep(step, user.sentMs)),
    });
    // Use a new process number, because an operation with an unknown outcome may still take effect, concurrently with the user's
    // next operation.
    if (answer.outcome === 'info') user.process = this.#context.nextProcess();
  }
}

export class VirtualUser implements User, Caller {
  /** Index among the users of its load. */
  readonly index: number;
  readonly signal: AbortSignal;
  process: number;
  /** The operation in flight. Undefined while the user is free. */
  operation: PlannedOperation | undefined = undefined;
  /** Set while the user pauses after its operation has ended. */
  cancelPause: Cancel | undefined = undefined;
  /** Number from which OperationIds derives the trace id of the operation in flight. */
  trace: number | undefined = undefined;
  traceparent: string | undefined = undefined;
  scheduledMs = 0;
  sentMs = 0;
  /** Whether the history has the operation's `invoke` event. */
  isInHistory = true;
  /** When the user's last operation ended, and whether its error suggests that the system is down. */
  endedMs = 0;
  metOutage = false;
  mayRetry = false;
  readonly #ended: (user: VirtualUser, answer: Answer) => void;

  constructor(index: number, process: number, signal: AbortSignal, ended: (user: VirtualUser, answer: Answer) => void) {
    this.index = index;
    this.process = process;
    this.signal = signal;
    this.#ended = ended;
  }

  answered(answer: Answer): void {
    this.#ended(this, answer);
  }

  // The promise callbacks are created once for each user, because every operation needs them.

  readonly onAnswer = (answer: Answer): void => this.answered(answer);

  readonly resolve: ResolveAnswer = (answer) =>
    answer instanceof Promise ? void answer.then(this.onAnswer, this.onRejection) : this.answered(answer);

  /** Records a rejection as `info`, because its outcome is unknown, and a bug must not stop the run that reveals it. */
  readonly onRejection = (error: unknown): void =>
    this.answered({ outcome: 'info', code: codeOf(error), message: errorMessage(error) });
}

function recordedStep(step: Step, sentMs: number): Step {
  const { name, startMs, code, message } = step;
  const recorded = { ...step, name: cut(name, 'name'), startMs: sentMs + startMs };
  if (code !== undefined) recorded.code = cut(code, 'code');
  if (message !== undefined) recorded.message = cut(message, 'message');
  return recorded;
}

function codeOf(error: unknown): string {
  if (!(error instanceof Error)) return 'rejected';
  const { code } = error as Error & { code?: unknown };
  return typeof code === 'string' ? code : error.name;
}
