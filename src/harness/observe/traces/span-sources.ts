// Asks processes for the spans of the traces that are worth keeping. A process keeps its spans only for a short time.

import type { GeneratorSpans } from '../../load/generators/generators.ts';
import { decodeRequest } from '../otlp/encoding.ts';
import { spansOf } from './otlp-spans.ts';
import { kindOf, type ReceivedSpan, receivedSpans } from './received-span.ts';

export interface SpanSource {
  /** Returns and forgets the spans of these traces. Called again only after it has settled. */
  take(traceIds: readonly string[]): Promise<readonly ReceivedSpan[]>;
}

/** Adapts a process that returns its spans as OTLP protobuf messages. */
export function otlpSource(kept: { take(traceIds: readonly string[]): AsyncIterable<Buffer> }): SpanSource {
  return {
    async take(traceIds) {
      const spans: ReceivedSpan[] = [];
      for await (const otlp of kept.take(traceIds)) spans.push(...spansOf(decodeRequest('traces', otlp, 'protobuf')));
      return spans;
    },
  };
}

export function generatorSource(spans: GeneratorSpans): SpanSource {
  return { take: async (traceIds) => receivedSpans(await spans.take(traceIds), spans.resource) };
}

/** Sends a source one request at a time. Further trace ids wait for the next request. */
class Asked {
  readonly #source: SpanSource;
  readonly #onSpans: (spans: readonly ReceivedSpan[]) => void;
  #next = new Set<string>();
  #asking: Promise<void> | undefined;

  constructor(source: SpanSource, onSpans: (spans: readonly ReceivedSpan[]) => void) {
    this.#source = source;
    this.#onSpans = onSpans;
  }

  ask(traceIds: readonly string[]): Promise<void> {
    for (const id of traceIds) this.#next.add(id);
    this.#asking ??= this.#ask().finally(() => {
      this.#asking = undefined;
    });
    return this.#asking;
  }

  async #ask(): Promise<void> {
    do {
      const traceIds = [...this.#next];
      this.#next = new Set();
      try {
        this.#onSpans(await this.#source.take(traceIds));
      } catch {
        // Keep the ids for the next request. The process may only be paused, and still have the spans when it continues.
        for (const id of traceIds) this.#next.add(id);
        return;
      }
    } while (this.#next.size > 0);
  }
}

export class SpanSources {
  readonly #all: readonly Asked[];
  /** Ids of the traces that were first requested in the previous call of `ask`. */
  #before: readonly string[] = [];
  /**
   * Ids of the traces whose replication spans a leader has sent since the last `ask`. They are requested again, to get the
   * followers' spans.
   */
  readonly #replicated = new Set<string>();

  constructor(sources: readonly SpanSource[], onSpans: (spans: readonly ReceivedSpan[]) => void) {
    const receive = (spans: readonly ReceivedSpan[]) => {
      // Note the trace when its replication span arrives, not when it is requested. A paused leader may respond, and inform its
      // followers, only many calls of `ask` later.
      for (const span of spans) if (kindOf(span) === 'raft.replicate') this.#replicated.add(span.traceId);
      onSpans(spans);
    };
    this.#all = sources.map((source) => new Asked(source, receive));
  }

  /**
   * Asks all sources for these traces, and again for those of the previous call. The repetition is for Raft followers: a leader
   * that is asked informs its followers, so their spans are available only a moment later. Resolves when each source has
   * responded or failed. A paused process may delay that. Sends a request even without trace ids, because each request makes a
   * process export its sampled spans.
   */
  async ask(traceIds: readonly string[]): Promise<void> {
    const fresh = [...traceIds, ...this.#replicated];
    const all = [...this.#before, ...fresh];
    this.#before = fresh;
    this.#replicated.clear();
    await Promise.all(this.#all.map((source) => source.ask(all)));
  }
}
