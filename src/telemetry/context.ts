// The context of a piece of work: its trace, and the baggage that its callers sent along.

import { type Baggage, type BaggageEntry, checkBaggage, NO_BAGGAGE } from './baggage.ts';
import { cryptoIds, type IdSource } from './trace-ids.ts';

export { type Baggage, type BaggageEntry, BaggageError } from './baggage.ts';
export type { IdSource } from './trace-ids.ts';

export interface ContextFields {
  readonly traceId: string;
  readonly spanId: string;
  /** Span of the caller. Undefined at a root. */
  readonly parentSpanId?: string | undefined;
  /** Whether the caller records this trace. */
  readonly sampled: boolean;
  /** See TraceParent. Default true, as for our own ids. */
  readonly random?: boolean;
  /** The W3C tracestate to pass on, or ''. */
  readonly traceState?: string;
  readonly baggage?: Baggage;
}

export interface RootOptions {
  readonly ids?: IdSource;
  readonly sampled?: boolean;
  readonly baggage?: Baggage;
}

/**
 * Immutable: every change makes a new context.
 * @example
 * ```ts
 * import { DistributedContext } from '@windtunnel/harness/telemetry/context';
 * const call = DistributedContext.root().withBaggage('tenant', 'acme').child();
 * ```
 */
export class DistributedContext {
  readonly traceId: string;
  readonly spanId: string;
  readonly parentSpanId: string | undefined;
  readonly sampled: boolean;
  readonly random: boolean;
  readonly traceState: string;
  readonly baggage: Baggage;

  /** For checked values. To make contexts from scratch, use `root`, `child` and the extractors. */
  constructor({ traceId, spanId, parentSpanId, sampled, random = true, traceState = '', baggage = NO_BAGGAGE }: ContextFields) {
    this.traceId = traceId;
    this.spanId = spanId;
    this.parentSpanId = parentSpanId;
    this.sampled = sampled;
    this.random = random;
    this.traceState = traceState;
    this.baggage = baggage;
  }

  /** Makes the first context of a new trace. */
  static root({ ids = cryptoIds, sampled = true, baggage = NO_BAGGAGE }: RootOptions = {}): DistributedContext {
    return new DistributedContext({ traceId: ids.traceId(), spanId: ids.spanId(), sampled, baggage });
  }

  /** Makes a context for work on behalf of this one: same trace and baggage, new span. */
  child(ids: IdSource = cryptoIds): DistributedContext {
    const { traceId, spanId: parentSpanId, sampled, random, traceState, baggage } = this;
    return new DistributedContext({ traceId, spanId: ids.spanId(), parentSpanId, sampled, random, traceState, baggage });
  }

  baggageValue(key: string): string | undefined {
    return this.baggage.get(key)?.value;
  }

  /**
   * Returns a context with one more item of baggage. It travels with every call made for this work,
   * so keep it short and free of secrets. `properties` is W3C metadata ('' or 'key=value;flag'),
   * passed on unread. Throws BaggageError for a key or properties that no header can carry.
   */
  withBaggage(key: string, value: string, properties = ''): DistributedContext {
    checkBaggage(key, properties);
    const baggage = new Map<string, BaggageEntry>(this.baggage).set(key, { value, properties });
    return new DistributedContext({ ...this.#fields(), baggage });
  }

  withoutBaggage(key: string): DistributedContext {
    const baggage = new Map(this.baggage);
    baggage.delete(key);
    return new DistributedContext({ ...this.#fields(), baggage });
  }

  #fields(): ContextFields {
    const { traceId, spanId, parentSpanId, sampled, random, traceState, baggage } = this;
    return { traceId, spanId, parentSpanId, sampled, random, traceState, baggage };
  }
}
