// Tells whether a system's spans are still to come. SDKs send them in batches, seconds after they end.

import { type AssembledTrace, SpanChildren } from './assembly.ts';
import type { ReceivedSpan } from './received-span.ts';
import { isForeignServer, isRequest } from './self-time.ts';
import { isForeign } from './span-names.ts';

/** Extra wait for the export itself, and for timers that are late. */
const MARGIN_MS = 300;
/** OpenTelemetry's SDKs send every 5 s unless they are told otherwise. */
export const USUAL_DELAY_MS = 5_000 + MARGIN_MS;

/** Learns how long the system keeps a span before it sends it. */
export class BatchDelay {
  #longestMs: number | undefined;

  /** Longest delay so far, plus a margin. Undefined until the system has sent a span. */
  get longestMs(): number | undefined {
    return this.#longestMs === undefined ? undefined : this.#longestMs + MARGIN_MS;
  }

  /** @param nowMs milliseconds since the Unix epoch */
  note(batch: readonly ReceivedSpan[], nowMs: number): void {
    const ends = batch.filter(isForeign).map(({ endMs }) => endMs);
    if (ends.length === 0) return;
    // Take the latest span end as the sending time if it is later than now, because the sender's clock may be ahead.
    const sentMs = ends.reduce((latest, endMs) => Math.max(latest, endMs), nowMs);
    this.#longestMs = ends.reduce((longest, endMs) => Math.max(longest, sentMs - endMs), this.#longestMs ?? 0);
  }
}

/** Returns the server addresses of the load's requests in this trace for which a server span has arrived. */
export function addressesWithSpans(trace: AssembledTrace): string[] {
  return requestsOf(trace).served.map(addressOf);
}

/** The load's requests to these addresses for which no span has arrived. */
export function requestsWithoutSpans(trace: AssembledTrace, addresses: readonly string[]): ReceivedSpan[] {
  // A request that was cut off at the end of the load has no address.
  const mayBeServed = (request: ReceivedSpan): boolean =>
    addresses.includes(addressOf(request)) || (addresses.length > 0 && request.attributes['server.address'] === undefined);
  return requestsOf(trace).others.filter(mayBeServed);
}

function requestsOf({ spans }: AssembledTrace): Record<'served' | 'others', ReceivedSpan[]> {
  const requests = spans.filter(isRequest);
  if (requests.length === 0) return { served: [], others: [] };
  const children = new SpanChildren(spans);
  const served = requests.filter((request) => children.of(request).some(isForeignServer));
  return { served, others: requests.filter((request) => !children.of(request).some(isForeign)) };
}

function addressOf({ attributes }: ReceivedSpan): string {
  return `${attributes['server.address']}:${attributes['server.port']}`;
}
