// The interface by which a protocol asks a database for plans, on a connection that the application no longer needs. It has no
// socket and no clock.

import type { PlanReading, TableIndex } from '../../result/plans/statement-plan.ts';

/** Yields the bytes to send, or undefined to send none. It is then resumed with the server's next whole message. */
export type Dialogue<Result> = Generator<Buffer | undefined, Result, Buffer>;

/** Begins each question. Behind a connection pooler, a second link sees the questions, and must not count them as queries. */
export const PLAN_COMMENT = '/* windtunnel plan */ ';

/** A statement that the caller has sent. Its values stay in the memory of this process. */
export interface PlanRequest {
  /** The name of its calls. */
  readonly name: string;
  /** The number of its parameters that are NULL. The planner drops a condition on such a value, and so shows no index for it. */
  readonly nulls: number;
  /** See `readSqlLimit`. */
  readLimit(): number | undefined;
  /** Asks for its plan, on any released session with the same `login`. */
  ask(): Dialogue<PlanReading>;
}

/** One session of a database, as far as its decoder has read. */
export interface PlanSource {
  /** While this is set, it gets each statement that the decoder reads. */
  onRequest: ((request: PlanRequest) => void) | undefined;
  /** Equal for two sessions of a server that can answer each other's questions. */
  readonly login: string;
  /** Whether the session is logged in, and waits for its next request. */
  readonly isIdle: boolean;
  /** The message with which a caller ends its session. */
  readonly goodbye: Buffer;
  /** Returns the size of the server's message at the start of the bytes, or undefined if its header is not complete. */
  measure(bytes: Buffer): number | undefined;
  /** Rolls back and frees the session's locks, as its end would. @throws if that fails */
  release(): Dialogue<void>;
}

/** The reading of a statement whose table another session has locked. A later session asks again. */
export const LOCKED: PlanReading = { kind: 'unread', reason: 'another connection had locked its table' };

export function leaveUnread(reason: string): PlanReading {
  return { kind: 'unread', reason };
}

/** The reading of a statement of which the decoder has kept only a part. Any whole one of the same name replaces it. */
export const TOO_LONG: PlanReading = leaveUnread('it is longer than 64 KiB with its values');

/** Adds the indexes of a statement's tables to a plan that could not be read. */
export function* withIndexes(
  reading: PlanReading,
  askForIndexes: () => Dialogue<readonly TableIndex[] | undefined>,
): Dialogue<PlanReading> {
  if (reading.kind === 'read' || reading === LOCKED) return reading;
  const indexes = yield* askForIndexes();
  return indexes === undefined ? reading : { ...reading, indexes };
}
