// A driver carries out the operations of one load in one generator.

import type { Clock } from '../../runtime/clock.ts';
import type { Random } from '../../runtime/random.ts';
import type { AnyContext } from '../../telemetry/current-context.ts';
import type { DistributedMetrics } from '../../telemetry/metrics.ts';
import type { Tracer } from '../../telemetry/tracer.ts';
import type { AnyLoad } from './executors/registry.ts';
import type { Store, SystemAddresses } from '../systems/system-kind.ts';
import type { Call } from './action.ts';
import type { ValidClients } from './clients/options.ts';
import type { Measures, Transcript } from './measures.ts';
import type { Answer, PlannedOperation } from './operation.ts';
import type { LoadUsers } from './users/load-users.ts';
import type { ResponseWatcher } from './response-watcher.ts';

/** The system's addresses, and everything else that the drivers of a generator share. */
export interface SharedContext extends SystemAddresses {
  /** Suffix for the names of the run's tables and keys, or ''. */
  readonly namespace: string;
  /** The scenario's time limit for an operation. */
  readonly timeoutMs: number;
  readonly clock: Clock;
  /** Random numbers that differ between generators, so that their retries do not run in lockstep. */
  readonly random: Random;
  readonly tracer?: Tracer | undefined;
  /** Receives the smart client's metrics. Default: none are kept. */
  readonly metrics?: DistributedMetrics | undefined;
  /** The scenario's options for the clients that functions get. */
  readonly clients?: ValidClients | undefined;
  /**
   * Receives the measurements of requests and samples inside operations, such as those of a flow. Default: they are not counted.
   */
  readonly measures?: Measures | undefined;
  /** Keeps a value for the scenario's `verify`. Undefined if the scenario has none. */
  readonly acknowledge?: ((name: string, value: unknown) => void) | undefined;
  /** Receives every request and its response, to print them for `run --once`. Default: none is shown. */
  readonly transcript?: Transcript | undefined;
  /** Awaited before each request of a flow, while calls are counted. Default: requests are sent at once. */
  readonly awaitTurn?: ((isStream?: boolean) => Promise<void> | undefined) | undefined;
  /** Returns the watcher of HTTP responses while a round of the survey is under way. */
  readonly surveyResponses?: (() => ResponseWatcher | undefined) | undefined;
  /** Returns the time for which a flow really pauses. Default: as long as it says. */
  readonly limitThinkTime?: ((ms: number) => number) | undefined;
}

export interface Closable {
  /** Releases the resources. Never rejects. */
  close(): void | Promise<void>;
}

export interface DriverContext extends SharedContext {
  /** Names of the load and of its executor. */
  readonly load: string;
  readonly executor: string;
  readonly store: Store | undefined;
  /**
   * Random numbers for users' functions, equal in all generators. Fork this stream for each operation that calls such a function.
   */
  readonly functionRandom: Random;
  /** Gives functions their state, their rows of data and the result of `setup`. */
  readonly users: LoadUsers;
  /** Whether this generator sets up the system. Only one generator of a run does the setup. */
  readonly preparesSystem: boolean;
  /** See `ValidScenario`. */
  readonly pinsUsers?: boolean | undefined;
  /**
   * Returns a resource that all drivers of the generator share. `connect` is called only once, unless it fails, in which case the
   * next use calls it again. The resource is closed after the drivers.
   */
  readonly shared: <T extends Closable>(connect: (context: SharedContext) => T | Promise<T>) => Promise<T>;
}

/**
 * Runs one operation. Rejects only for bugs, which are recorded as `info`. After `signal` aborts, the result is ignored.
 * @param timeoutMs replaces the usual timeout
 */
export type Invoke<Operation = PlannedOperation> = (
  operation: Operation,
  signal: AbortSignal,
  timeoutMs?: number,
) => Promise<Answer>;

/** Receives the result of an operation, or its promise if there is still something to wait for. */
export type ResolveAnswer = (answer: Answer | Promise<Answer>) => void;

export interface Caller {
  /** Aborted when the caller no longer waits for the result. */
  readonly signal: AbortSignal;
  /** W3C trace context to send as a header; undefined without a trace. */
  readonly traceparent: string | undefined;
  answered(answer: Answer): void;
}

/**
 * Sends a load's request over and over, in a closed loop of its own. Resolves when it has closed its connections, after `begin`
 * returned undefined or `signal` aborted.
 * @param begin called before each request; returns the callback for its result, or undefined to stop
 */
export type Saturate = (load: AnyLoad, begin: () => ((answer: Answer) => void) | undefined, signal: AbortSignal) => Promise<void>;

/** Receives a failure that belongs to no running operation. The failure is counted under the name of `operation`. */
export type FailureListener<Operation = PlannedOperation> = (
  operation: Operation,
  failure: Exclude<Answer, { readonly outcome: 'ok' }>,
) => void;

/** A member of the system after the load. */
export interface KnownMember {
  readonly id: string;
  /** The member's service. Undefined if it can only be derived from the address. */
  readonly service: string | undefined;
  readonly endpoint: string;
  readonly httpEndpoint: string;
  /** False if the member has exited, or does not belong to the system. */
  readonly runs: boolean;
}

/** Carries out final reads on one member. */
export interface MemberReader {
  readonly name: string;
  readonly invoke: Invoke<Call>;
  /** Whether the reads really went to this member. False if the user's client ignored the member. Known after the first read. */
  wasReached(): boolean;
}

/**
 * Carries out the operations of one load. A virtual user has one operation at a time, so a driver may keep a connection for each
 * user.
 */
export interface Driver<Operation = PlannedOperation> extends Partial<Closable> {
  readonly invoke: Invoke<Operation>;
  /**
   * Like `invoke`, but without promises, which are too slow at tens of thousands of operations a second. Calls `caller.answered`
   * exactly once, and never synchronously.
   */
  send?(operation: Operation, caller: Caller): void;
  /**
   * Like `invoke`, for a driver that runs a user's function, and enters the operation's trace context itself. Calls `resolve`
   * exactly once, and never synchronously.
   */
  iterate?(operation: Operation, signal: AbortSignal, resolve: ResolveAnswer, trace: AnyContext | undefined): void;
  /**
   * Like `invoke`, for a driver that may wait or connect before it calls the system. The driver calls `calling` just before it
   * calls the system, and the history records the operation from then on.
   */
  invokeWhenReady?(operation: Operation, signal: AbortSignal, calling: () => void): Promise<Answer>;
  /** Returns the result so far, if the operation is currently in think time. */
  answerOfPausing?(operation: Operation): Answer | undefined;
  /**
   * Called when an operation was recorded as cut off (still running when its time to finish was over), and its result is no
   * longer awaited.
   */
  cutOff?(operation: Operation): void;
  /**
   * Sets the receiver of failures between operations, such as the error of a user's timer. The listener counts each failure as
   * one more failed operation. Pass undefined once the run has stopped counting failures.
   */
  watchFailures?(listener: FailureListener<Operation> | undefined): void;
  /** See `LoadUsers.renew`. Present if an operation can depend on the earlier ones of its user. */
  renewUser?(user: number): () => void;
  /** Whether a user's code may still throw after the last operation, so that the run should wait a moment. */
  readonly runsUserCode?: boolean;
  /** Sends requests in the driver's own closed loop, for executors that use an engine such as autocannon. */
  readonly saturate?: Saturate | undefined;
  /** Functions that the user's client lacks. Their operations are not planned. */
  readonly without?: readonly string[];
  /** Readers for the members that can be queried one by one. `close` closes them. */
  members?(known: readonly KnownMember[]): MemberReader[];
  /** Sentences for the notes of the run. */
  notes?(): string[];
  /** Called when the load has ended. Other loads, the final reads and `close` may follow. */
  loadEnded?(): void;
}
