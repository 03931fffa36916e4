// Counts the statements and calls that a service makes for each request, from the spans that it sends.

import { describeSpan, isBookkeeping, isForeign } from '../../../../observe/traces/span-names.ts';
import type { ReceivedSpan } from '../../../../observe/traces/received-span.ts';
import { startTraceReceiver, type TraceReceiver } from '../../../../observe/traces/receiver.ts';
import type { LaunchContext } from '../../../../systems/system-kind.ts';

export interface TracedRequest {
  readonly service: string;
  readonly route: string;
  statements: number;
  calls: number;
}

interface KeptSpan {
  readonly parent: string;
  readonly counts: 'statements' | 'calls' | undefined;
  /** Present for a server span. */
  readonly served: TracedRequest | undefined;
  /** Whether the span was kept by a `take` already, because its request had not ended. */
  isOld: boolean;
}

/** Maximum number of spans between two `take`s. Later ones are ignored. */
const MAX_SPANS = 200_000;
/** Ends the search for a span's request, also if the parents form a cycle. */
const MAX_DEPTH = 100;

export class CallCounter implements AsyncDisposable {
  readonly #spans = new Map<string, KeptSpan>();
  readonly #receivers = new Map<string, Promise<TraceReceiver>>();

  /** Starts to receive spans. Resolves with the settings for the members. */
  async listen(): Promise<NonNullable<LaunchContext['tracing']>> {
    const receiverAt = async (host: string): Promise<string> => {
      const receiver = this.#receivers.get(host) ?? startTraceReceiver({ host, onSpans: (spans) => (this.add(spans), 0) });
      this.#receivers.set(host, receiver);
      return (await receiver).url;
    };
    return { destination: undefined, receiver: await receiverAt('127.0.0.1'), receiverAt };
  }

  add(spans: readonly ReceivedSpan[]): void {
    for (const span of spans) {
      if (!isForeign(span) || this.#spans.size >= MAX_SPANS) continue;
      const { kind, name = span.name } = describeSpan(span);
      this.#spans.set(`${span.traceId}${span.spanId}`, {
        parent: `${span.traceId}${span.parentSpanId ?? ''}`,
        counts: kind === 'call' ? 'calls' : kind === 'statement' && !isBookkeeping(span) ? 'statements' : undefined,
        served: span.kind === 'server' ? { service: span.service, route: name, statements: 0, calls: 0 } : undefined,
        isOld: false,
      });
    }
  }

  /** Returns the requests whose server span has arrived since the last call. */
  take(): TracedRequest[] {
    const requests: TracedRequest[] = [];
    const done: string[] = [];
    for (const [id, span] of this.#spans) {
      const served = this.#requestOf(span);
      // A span is exported before the span of its request, which may come with the next batch.
      if (served !== undefined || span.isOld) done.push(id);
      span.isOld = true;
      if (served === undefined) continue;
      if (span.served !== undefined) requests.push(served);
      else if (span.counts !== undefined) served[span.counts]++;
    }
    for (const id of done) this.#spans.delete(id);
    return requests;
  }

  #requestOf(start: KeptSpan): KeptSpan['served'] {
    let span: KeptSpan | undefined = start;
    for (let depth = 0; span !== undefined && span.served === undefined && depth < MAX_DEPTH; depth++)
      span = this.#spans.get(span.parent);
    return span?.served;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled([...this.#receivers.values()].map(async (receiver) => (await receiver).close()));
  }
}
