// Gives access to the running work's context without passing it through every function.

import { currentScope, runInScope } from '../runtime/async-scope.ts';
import { type BinaryTraceparent, fromBinary, isSampled, traceIdOf } from './binary-traceparent.ts';
import { DistributedContext } from './context.ts';

/** A context without tracestate and baggage may be binary, which is cheaper. */
export type AnyContext = DistributedContext | BinaryTraceparent;

/** An operation asks for its context several times in a row. */
let last: { readonly binary: BinaryTraceparent; readonly context: DistributedContext } | undefined;

/** Runs `run`, and everything asynchronous that it starts, in `context`. Returns its result. */
export function withContext<R>(context: AnyContext, run: () => R): R {
  return runInScope({ trace: context, owner: currentScope().owner }, run);
}

export function currentContext(): DistributedContext | undefined {
  const context = currentAnyContext();
  if (context === undefined || context instanceof DistributedContext) return context;
  if (last?.binary !== context) last = { binary: context, context: new DistributedContext(fromBinary(context)) };
  return last.context;
}

/** Returns the context in the form in which `withContext` got it. */
export function currentAnyContext(): AnyContext | undefined {
  return currentScope().trace as AnyContext | undefined;
}

/** Returns the id of the current trace, if that is sampled. */
export function sampledTraceId(): string | undefined {
  const context = currentAnyContext();
  if (context instanceof DistributedContext) return context.sampled ? context.traceId : undefined;
  return context !== undefined && isSampled(context) ? traceIdOf(context) : undefined;
}
