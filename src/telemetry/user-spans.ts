// Traces users' code: the steps of flows, and the spans that it makes with @opentelemetry/api. Only the latter need user-sdk.ts,
// which loads some 500 modules.

import { errorMessage } from '../runtime/error-message.ts';
import { type BinaryTraceparent, childOf, fromBinary, isSampled, toBinary, traceIdOf } from './binary-traceparent.ts';
import { DistributedContext } from './context.ts';
import { currentAnyContext, withContext } from './current-context.ts';
import type { Span } from './span.ts';
import type { TracedWork, Tracer } from './tracer.ts';

type Wrapper = <R>(run: () => R) => R;

let sdk: { readonly asParent: Wrapper; readonly belowActiveSpan: Wrapper } | undefined;

export function connectUserSpans(wrappers: typeof sdk): void {
  sdk = wrappers;
}

/** Makes the current context the parent of the spans that `run` makes. Returns its result. */
export function asParentOfUserSpans<R>(run: () => R): R {
  return sdk === undefined ? run() : sdk.asParent(run);
}

/** Runs `run` in the context of the user's active span, if there is one. Returns its result. */
export function belowUserSpan<R>(run: () => R): R {
  return sdk === undefined ? run() : sdk.belowActiveSpan(run);
}

/** Runs a step or a pause in a span of its own, if its operation has a trace. */
export async function inUserSpan<R>(tracer: Tracer | undefined, name: string, run: () => R | Promise<R>): Promise<R> {
  const current = belowUserSpan(currentAnyContext);
  if (tracer === undefined || current === undefined) return run();
  const parent = current instanceof DistributedContext ? toBinary(current) : current;
  const [context, startMs] = [childOf(parent), tracer.now()];
  let failure: { readonly error: string } | undefined;
  try {
    return await withContext(context, () => asParentOfUserSpans(run));
  } catch (error) {
    failure = { error: errorMessage(error) };
    throw error;
  } finally {
    tracer.ended(describeWork(context, parent, { name, startMs, endMs: tracer.now(), ...failure }));
  }
}

/** A separate function, so that the kept closure does not hold the step's own variables. */
function describeWork(
  context: BinaryTraceparent,
  parent: BinaryTraceparent,
  own: Pick<Span, 'name' | 'startMs' | 'endMs' | 'error'>,
): TracedWork {
  const traceId = traceIdOf(context);
  const draw = (): Span[] => {
    const ids = { traceId, spanId: fromBinary(context).spanId, parentSpanId: fromBinary(parent).spanId };
    return [{ ...own, ...ids, kind: 'internal', attributes: {}, links: [], events: [] }];
  };
  return { traceId, sampled: isSampled(context), draw };
}
