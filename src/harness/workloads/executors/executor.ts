import type { SetAlarm } from '../../../runtime/alarms.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import type { Share } from './share.ts';

/** Maximum operations to start per turn of the event loop, so that responses still get read. */
export const MAX_PER_TURN = 64;

/** A virtual user. It has one operation at a time. */
export interface User {
  /** The user's index among the users of the load, from 0. */
  readonly index: number;
  /** The operation in flight. Undefined while the user is free. */
  readonly operation: unknown;
  /** When the user's last operation started and ended, and whether its error suggests that the system is down. */
  readonly sentMs: number;
  readonly endedMs: number;
  readonly metOutage: boolean;
  /** Whether the last operation, or a request in it, failed in a way that callers retry. */
  readonly mayRetry?: boolean;
}

export interface Users {
  readonly count: number;
  /** Adds a free user. */
  allocate(): User;
  /** Starts the next operation of the load, which was due at `scheduledMs`. */
  begin(user: User, scheduledMs: number): void;
  /** Like `begin`, but for an operation that a library such as autocannon sends itself (see `Engine`). */
  beginForEngine(user: User, scheduledMs: number): void;
  /** Records the user's operation as `info`, and returns a free user that takes its place. */
  replace(user: User): User;
}

/** Sends a load's requests. Calls `begin` before each request, and stops when `begin` returns undefined. */
export type Engine = (begin: () => User | undefined) => Promise<void>;

/** The run, as its executors see it. Instants are milliseconds from the start of the scenario. */
export interface ExecutorContext {
  readonly clock: Clock;
  /** `clock.now()` at the start of the scenario. */
  readonly originMs: number;
  elapsedMs(): number;
  /** Calls back at a time of `clock`, more exactly than the clock's own timers. */
  readonly setAlarm: SetAlarm;
  /** Random numbers, with the same sequence in all generators of the load. Each generator uses only its share of the numbers. */
  readonly random: Random;
  /** The part of the load that this generator runs. */
  readonly share: Share;
  /** Share of the gap between two even arrivals by which each is delayed, from 0 to below 1. Default 0. */
  readonly arrivalOffset?: number | undefined;
  readonly users: Users;
  /** The engine that sends the load's requests. Calling it throws AssertionError if the workload's driver has none. */
  readonly engine: Engine;
  /** Present if the load shares its time with another one. Returns how long no operation may start from `atMs` on. */
  readonly waitMs?: ((atMs: number) => number) | undefined;
  /** Reports that an operation was due. */
  scheduled(atMs: number): void;
  /** Reports that an operation could not start. */
  dropped(atMs: number): void;
  /** Receives a function that counts the active users that have no operation, because they are about to begin one. */
  watchWaiting?(count: () => number): void;
  /** Reports once that no more operations will begin. Some may still run. */
  finished(): void;
}

/** Decides when a load's virtual users begin their operations. */
export interface Executor {
  /** Called at the start of the scenario, which may be before the start of the load. */
  start(): void;
  /** Begins no more operations, and calls `finished` if that has not been called yet. */
  stop(): void;
  /** Called when a user's operation has ended. */
  freed(user: User): void;
}
