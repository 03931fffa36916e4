// Turns the calls that links have read into spans, with OpenTelemetry's attributes.

import type { Interval } from '../../../runtime/intervals.ts';
import { OWN_SCOPE, type ResourceAttributes } from '../../../telemetry/readable-span.ts';
import { HARNESS_SERVICE } from '../../../telemetry/resource.ts';
import type { Span, SpanContext } from '../../../telemetry/span.ts';
import { cryptoIds } from '../../../telemetry/trace-ids.ts';
import { shortenStatement } from '../../../telemetry/statement-names.ts';
import { cacheByText } from '../../links/protocols/text-cache.ts';
import { LINK_SCOPE, type ReceivedSpan } from '../traces/received-span.ts';
import { isRequest } from '../traces/self-time.ts';
import { describeSpan, isForeign } from '../traces/span-names.ts';
import type { SingleRequest } from './attribution.ts';
import { type Call, liesWithin } from './call.ts';

const MAX_SPANS_OF_REQUEST = 2_000;
/** Each span of a loop repeats its statement. */
const MAX_QUERY_TEXT = 2_000;

const shorten = cacheByText((name) => ({ name: shortenStatement(name), text: shortenStatement(name, MAX_QUERY_TEXT) }));

export class LinkSpans {
  readonly #originWallMs: number;
  readonly #resources = new Map<string, ResourceAttributes>();
  readonly #calls = new WeakMap<ReceivedSpan, Call>();

  /** @param originWallMs the wall time to which the times of calls are relative */
  constructor(originWallMs: number) {
    this.#originWallMs = originWallMs;
  }

  /** Returns a trace of its own for a request that the load has not traced. */
  traceOf({ name, fromMs, toMs, calls }: SingleRequest): ReceivedSpan[] {
    const root: ReceivedSpan = {
      traceId: cryptoIds.traceId(),
      spanId: cryptoIds.spanId(),
      name,
      kind: 'client',
      startMs: this.#originWallMs + fromMs,
      endMs: this.#originWallMs + toMs,
      attributes: {},
      service: HARNESS_SERVICE,
      instance: '',
      resource: { 'service.name': HARNESS_SERVICE },
      scope: OWN_SCOPE,
    };
    return [root, ...this.#below(root, calls, [])];
  }

  /**
   * Returns the spans that a trace lacks: the calls that carry its context, and those of its requests that were alone. A call for
   * which its service has sent a span gets no second one.
   */
  complete(spans: readonly ReceivedSpan[], single: readonly SingleRequest[], withContext: readonly Call[]): ReceivedSpan[] {
    const foreign = spans.filter(isForeign);
    const requests = spans.filter(isRequest);
    const ownerOf = (call: Call): ReceivedSpan | undefined => {
      const [only, ...others] = requests.filter((each) => liesWithin(call, this.#intervalOf(each)));
      return requests.find(({ spanId }) => spanId === call.parentSpanId) ?? (others.length === 0 ? only : undefined);
    };
    const byRequest = Map.groupBy(withContext, ownerOf);
    const isTraced = (call: Call): boolean =>
      foreign.some((span) => {
        const { kind } = describeSpan(span);
        const isSameKind = kind === call.kind || (call.kind === 'connect' && (kind === 'pool' || kind === 'call'));
        return isSameKind && (span.service === call.from || liesWithin(call, this.#intervalOf(span)));
      });
    return requests.flatMap((request) => {
      const middleMs = (request.startMs + request.endMs) / 2 - this.#originWallMs;
      const alone = single.find(({ fromMs, toMs }) => fromMs <= middleMs && middleMs <= toMs);
      const calls = [...new Set([...(alone?.calls ?? []), ...(byRequest.get(request) ?? [])])];
      const untraced = calls.slice(0, MAX_SPANS_OF_REQUEST).filter((call) => !isTraced(call));
      return this.#below(request, untraced, foreign);
    });
  }

  /** Returns the call for which a span of a trace stands. */
  callOf(span: ReceivedSpan): Call | undefined {
    return this.#calls.get(span);
  }

  spanOf(call: Call, { traceId, spanId: parentSpanId }: SpanContext): ReceivedSpan {
    const resource = this.#resources.getOrInsertComputed(call.member, () => ({
      'service.name': call.from,
      'service.instance.id': call.member,
    }));
    return {
      traceId,
      spanId: cryptoIds.spanId(),
      parentSpanId,
      name: call.name,
      ...(call.kind === 'statement' && { name: shorten(call.name).name, statement: call.name }),
      kind: 'client',
      startMs: this.#originWallMs + call.fromMs,
      endMs: this.#originWallMs + call.toMs,
      attributes: attributesOf(call),
      ...(call.error !== undefined && { error: call.error }),
      service: call.from,
      instance: call.member,
      resource,
      scope: LINK_SCOPE,
    };
  }

  /** Puts each call below the innermost span in which its service worked, or else below the request. */
  #below(request: ReceivedSpan, calls: readonly Call[], foreign: readonly ReceivedSpan[]): ReceivedSpan[] {
    const parents = foreign
      .filter(({ kind }) => kind === 'server' || kind === 'internal')
      .map((span) => ({ ...this.#intervalOf(span), span, service: span.service }))
      .sort((a, b) => a.fromMs - b.fromMs);
    return calls
      .toSorted((a, b) => a.fromMs - b.fromMs)
      .slice(0, MAX_SPANS_OF_REQUEST)
      .map((call) => {
        const parent = parents.findLast((each) => each.service === call.from && liesWithin(call, each));
        const span = this.spanOf(call, parent?.span ?? request);
        this.#calls.set(span, call);
        if (call.kind === 'call' && !foreign.some(({ service }) => service === call.to))
          parents.push({ fromMs: call.fromMs, toMs: call.toMs, span, service: call.to });
        return span;
      });
  }

  #intervalOf({ startMs, endMs }: Span): Interval {
    return { fromMs: startMs - this.#originWallMs, toMs: endMs - this.#originWallMs };
  }
}

function attributesOf({ kind, protocol, name, to, rows, error, responseBytes, isPipelined }: Call): Span['attributes'] {
  const common = { 'windtunnel.seen_on': 'link', 'server.address': to };
  if (kind === 'connect') return common;
  const [method = '', path = ''] = name.split(' ');
  return {
    ...common,
    ...(kind === 'statement'
      ? { 'db.system.name': protocol, 'db.query.text': shorten(name).text }
      : protocol === 'grpc'
        ? { 'rpc.system.name': protocol, 'rpc.method': name }
        : { 'http.request.method': method, 'url.template': path }),
    ...(rows !== undefined && { 'db.response.returned_rows': rows }),
    ...(error !== undefined && { 'error.type': error }),
    ...(isPipelined === true && { 'windtunnel.pipelined': true }),
    'windtunnel.response_bytes': responseBytes,
  };
}
