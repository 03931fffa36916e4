// Catches stray errors: what a user's code throws outside any call, as from a timer or an 'error'
// event, and its rejections that nothing handles. Such an error would end the generator's thread.

import { currentScope, runInScope } from '../../runtime/async-scope.ts';
import { SOURCE_FOLDER, SOURCE_URL } from '../../runtime/package-files.ts';
import { currentAnyContext } from '../../telemetry/current-context.ts';

/** Receives a stray error. `promise` is the promise without a handler, or undefined for an uncaught exception. */
export type StrayErrorListener = (error: unknown, promise?: Promise<unknown>) => void;

export interface StrayErrorOwner {
  /**
   * Receives a stray error.
   * @param promise the promise without a handler, or undefined for an uncaught exception
   */
  caught(error: unknown, promise: Promise<unknown> | undefined): void;
  /** Called when a promise that was given to `caught` has got a handler after all. */
  handled?(promise: Promise<unknown>): void;
  /** Called when a promise of `handOver` rejects. Node reports only later whether the promise had a handler. */
  rejecting?(): void;
}

/** The abort reason with which the harness cancels a user's work. A rejection with this reason is not a stray error. */
export class Abandoned extends Error {}

const ownersOfRejections = new WeakMap<Promise<unknown>, StrayErrorOwner>();
/**
 * Listeners for errors without an owner, such as those of a connection that a module has opened. Only the last listener is
 * called.
 */
const fallbacks: StrayErrorListener[] = [];

/**
 * Runs `work`. Errors that its sockets, timers and promises throw later go to `owner`.
 * @param trace the trace context of the work. Default: the current one
 */
export function ownedBy<T>(owner: StrayErrorOwner, work: () => T, trace = currentAnyContext()): T {
  return runInScope({ trace, owner }, work);
}

export function currentOwner(): StrayErrorOwner | undefined {
  return currentScope().owner as StrayErrorOwner | undefined;
}

/**
 * Catches stray errors of this thread, until the returned function is called.
 * @param rank priority of `fallback` for errors without an owner: 'first' overrides earlier fallbacks, 'last' applies only if
 * there is no other fallback
 */
export function catchStrayErrors(fallback: StrayErrorListener, rank: 'first' | 'last' = 'first'): () => void {
  const count = rank === 'first' ? fallbacks.push(fallback) : fallbacks.unshift(fallback);
  if (count === 1)
    process.on('uncaughtException', onException).on('unhandledRejection', dispatch).on('rejectionHandled', onHandled);
  return () => {
    if (fallbacks.includes(fallback)) fallbacks.splice(fallbacks.indexOf(fallback), 1);
    if (fallbacks.length === 0)
      process.off('uncaughtException', onException).off('unhandledRejection', dispatch).off('rejectionHandled', onHandled);
  };
}

/** Passes an error to the fallback listener, because its owner can no longer report it. */
export function disown(error: unknown): void {
  fallbacks.at(-1)?.(error);
}

function onException(error: unknown, origin: NodeJS.UncaughtExceptionOrigin): void {
  // Skip rejections here. With --unhandled-rejections=strict, Node also reports each one as an uncaught exception.
  if (origin !== 'unhandledRejection') dispatch(error, undefined);
}

function dispatch(error: unknown, promise: Promise<unknown> | undefined): void {
  if (error instanceof Abandoned || (error instanceof Error && error.cause instanceof Abandoned)) return;
  if (isOurBug(error)) throw error;
  const owner = currentOwner();
  if (owner === undefined) return fallbacks.at(-1)?.(error, promise);
  if (promise !== undefined) ownersOfRejections.set(promise, owner);
  owner.caught(error, promise);
}

function onHandled(promise: Promise<unknown>): void {
  ownersOfRejections.get(promise)?.handled?.(promise);
}

/** Errors that the harness has passed to a user's code, each with the stack trace of the user's call if that is known. */
const handedOver = new WeakMap<object, Error | undefined>();

/**
 * Only this many calls capture the stack trace of their caller, because capturing takes microseconds. The count restarts when an
 * error turns out to have no captured trace.
 */
const MAX_CALL_SITES = 1_000;
let callSitesLeft = MAX_CALL_SITES;

/**
 * Marks an error as meant for a user's code, for example a failed request. If nothing handles the error, the mark keeps it from
 * being reported as a bug in Windtunnel.
 */
export function markHandedOver<T>(error: T, callSite?: Error): T {
  if (typeof error === 'object' && error !== null) handedOver.set(error, callSite ?? handedOver.get(error));
  return error;
}

export function isHandedOver(error: unknown): boolean {
  return handedOver.has(error as object);
}

/**
 * Wraps a promise of the harness for a user's code, so that its rejection is marked as meant for that code (see
 * `markHandedOver`). Call this function inside the user's call.
 */
export function handOver<T>(promise: Promise<T>, onError?: (error: unknown) => void): Promise<T> {
  let callSite: Error | undefined;
  if (callSitesLeft > 0) {
    callSitesLeft--;
    Error.captureStackTrace((callSite = new Error()), handOver);
  }
  return promise.catch((error: unknown) => {
    currentOwner()?.rejecting?.();
    onError?.(error);
    throw markHandedOver(error, callSite);
  });
}

/**
 * Returns the stack trace of the user's call that got this error. If none was captured, capturing restarts for the next calls.
 */
export function findCallSite(error: unknown): Error | undefined {
  const callSite = handedOver.get(error as object);
  if (callSite === undefined && isHandedOver(error)) callSitesLeft = MAX_CALL_SITES;
  return callSite;
}

/** Whether Windtunnel's own code threw the error, with no user code on the stack. Such a bug must not be blamed on the user. */
function isOurBug(error: unknown): boolean {
  if (!(error instanceof Error) || isHandedOver(error)) return false;
  const frames = (error.stack ?? '').split('\n').filter((line) => /^\s+at .*:\d+:\d+/.test(line) && !line.includes('node:'));
  const [first] = frames;
  return (
    first !== undefined && isOurFrame(first) && frames.every((frame) => isOurFrame(frame) || /[/\\]node_modules[/\\]/.test(frame))
  );
}

/** Whether a stack frame is in Windtunnel's source. Its tests and their scenarios count as users' code. */
function isOurFrame(frame: string): boolean {
  return (frame.includes(SOURCE_FOLDER) || frame.includes(SOURCE_URL)) && !/\.(scenario|test)\./.test(frame);
}
