// Adds spans that users make with @opentelemetry/api to our traces. OpenTelemetry's SDK carries
// their context through asynchronous code and hands over finished spans.

import {
  type Context,
  context as apiContext,
  isSpanContextValid,
  ROOT_CONTEXT,
  SpanStatusCode,
  trace,
  TraceFlags,
} from '@opentelemetry/api';
import { fromBinary } from './binary-traceparent.ts';
import { DistributedContext } from './context.ts';
import { type AnyContext, currentAnyContext, currentContext, withContext } from './current-context.ts';
import type { ReadableSpan } from './readable-span.ts';
import type { AttributeValue, Span } from './span.ts';
import { traceFlagsOf } from './trace-context.ts';
import type { Tracer } from './tracer.ts';
import { connectUserSpans } from './user-spans.ts';

const KINDS: readonly Span['kind'][] = ['internal', 'server', 'client', 'producer', 'consumer'];
/** Record the span although head sampling did not choose it. */
const RECORD = 1;
const RECORD_AND_SAMPLED = 2;

/**
 * Passes all spans of this thread's user code to `tracer`, sampled or not. Loads the SDK, which
 * takes 0.4 s. Resolves with a function that stops it. Call once per thread.
 */
export async function takeUserSpans(tracer: Pick<Tracer, 'ended'>): Promise<() => Promise<void>> {
  const { NodeSDK } = await import('@opentelemetry/sdk-node');
  const sdk = new NodeSDK({
    autoDetectResources: false,
    instrumentations: [],
    logRecordProcessors: [],
    metricReaders: [],
    sampler: {
      shouldSample: (parent) => {
        const flags = trace.getSpanContext(parent)?.traceFlags ?? TraceFlags.NONE;
        return { decision: (flags & TraceFlags.SAMPLED) === 0 ? RECORD : RECORD_AND_SAMPLED };
      },
    },
    spanProcessors: [
      {
        onStart() {},
        onEnd(span) {
          const { traceId, traceFlags } = span.spanContext();
          tracer.ended({ traceId, sampled: (traceFlags & TraceFlags.SAMPLED) !== 0, draw: () => [spanOf(span)] });
        },
        forceFlush: () => Promise.resolve(),
        shutdown: () => Promise.resolve(),
      },
    ],
  });
  sdk.start();
  connectUserSpans({ asParent, belowActiveSpan });
  return () => sdk.shutdown();
}

/** Makes the current context the parent of the spans that `run` makes. Returns its result. */
function asParent<R>(run: () => R): R {
  const current = currentAnyContext();
  return current === undefined ? run() : apiContext.with(new LazyParent(current), run);
}

/** OpenTelemetry's context with our span as the parent. Most operations make no user span, so it is built at the first use. */
class LazyParent implements Context {
  readonly #parent: AnyContext;
  #built: Context | undefined = undefined;

  constructor(parent: AnyContext) {
    this.#parent = parent;
  }

  getValue(key: symbol): unknown {
    return this.#context.getValue(key);
  }

  setValue(key: symbol, value: unknown): Context {
    return this.#context.setValue(key, value);
  }

  deleteValue(key: symbol): Context {
    return this.#context.deleteValue(key);
  }

  /** Whether this context stands for the span of the running work. */
  get isCurrent(): boolean {
    return this.#parent === currentAnyContext();
  }

  get #context(): Context {
    if (this.#built !== undefined) return this.#built;
    const parent = this.#parent instanceof DistributedContext ? this.#parent : fromBinary(this.#parent);
    const { traceId, spanId } = parent;
    return (this.#built = trace.setSpanContext(ROOT_CONTEXT, {
      traceId,
      spanId,
      traceFlags: traceFlagsOf(parent),
      isRemote: true,
    }));
  }
}

/** Runs `run` in the context of the user's active span, if there is one. Returns its result. */
function belowActiveSpan<R>(run: () => R): R {
  const context = apiContext.active();
  if (context instanceof LazyParent && context.isCurrent) return run();
  const active = trace.getSpanContext(context);
  if (active === undefined || active.spanId === currentContext()?.spanId || !isSpanContextValid(active)) return run();
  const { traceId, spanId, traceFlags } = active;
  const sampled = (traceFlags & TraceFlags.SAMPLED) !== 0;
  // The SDK drops the flag for random ids.
  return withContext(new DistributedContext({ traceId, spanId, sampled, random: currentContext()?.random ?? false }), run);
}

function spanOf(span: ReadableSpan): Span {
  const { traceId, spanId } = span.spanContext();
  const { name, kind, startTime, endTime, status, links, events } = span;
  return {
    name,
    kind: KINDS[kind] ?? 'internal',
    traceId,
    spanId,
    parentSpanId: span.parentSpanContext?.spanId,
    startMs: msOf(startTime),
    endMs: msOf(endTime),
    attributes: attributesOf(span.attributes),
    links: links.map(({ context }) => ({ traceId: context.traceId, spanId: context.spanId })),
    events: events.map((event) => ({
      name: event.name,
      timeMs: msOf(event.time),
      attributes: attributesOf(event.attributes ?? {}),
    })),
    ...(status.code === SpanStatusCode.ERROR && { error: status.message ?? 'error' }),
  };
}

function attributesOf(attributes: ReadableSpan['attributes']): Record<string, AttributeValue> {
  return Object.fromEntries(
    Object.entries(attributes).flatMap(([key, value]): [string, AttributeValue][] => {
      if (typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean') return [[key, value]];
      return value === undefined ? [] : [[key, JSON.stringify(value)]];
    }),
  );
}

function msOf([seconds, nanoseconds]: readonly [number, number]): number {
  return seconds * 1_000 + nanoseconds / 1e6;
}
