// Assembles a trace from its spans, and finds out what is missing.

import { kindOf, type ReceivedSpan } from './received-span.ts';

export interface AssembledTrace {
  readonly traceId: string;
  /** The span without a parent. Undefined if it did not arrive. */
  readonly root: ReceivedSpan | undefined;
  /** All spans of the trace, sorted by start time. */
  readonly spans: readonly ReceivedSpan[];
  /** Descriptions of what did not arrive. Empty if the trace is complete. */
  readonly missing: readonly string[];
}

/** Sorts the spans of a trace, which may arrive in any order, and finds its root and its missing spans. */
export function assemble(traceId: string, arrived: readonly ReceivedSpan[]): AssembledTrace {
  const spans = byStart(arrived);
  return { traceId, root: rootOf(spans), spans, missing: missingOf(spans) };
}

/** The span without a parent. If there are several, the one that began first. */
export function rootOf(spans: readonly ReceivedSpan[]): ReceivedSpan | undefined {
  return spans.find(({ parentSpanId }) => parentSpanId === undefined);
}

export class SpanChildren {
  readonly #children: ReadonlyMap<string | undefined, readonly ReceivedSpan[]>;

  constructor(spans: readonly ReceivedSpan[]) {
    this.#children = Map.groupBy(byStart(spans), ({ parentSpanId }) => parentSpanId);
  }

  of(span: ReceivedSpan): readonly ReceivedSpan[] {
    return this.#children.get(span.spanId) ?? [];
  }
}

/** Names a span with its process, such as 'raft.append of n2'. */
export function spanTitle({ name, instance, service }: ReceivedSpan): string {
  return instance === '' ? `${name} of ${service}` : `${name} of ${instance}`;
}

function byStart(spans: readonly ReceivedSpan[]): ReceivedSpan[] {
  return [...spans].sort((a, b) => a.startMs - b.startMs || b.endMs - a.endMs);
}

function missingOf(spans: readonly ReceivedSpan[]): string[] {
  if (spans.length === 0) return ['every span'];
  const children = new SpanChildren(spans);
  const missing = [
    ...(rootOf(spans) === undefined ? ['the root'] : []),
    ...missingParents(spans),
    ...spans.flatMap((span) => missingBelow(span, children)),
  ];
  return [...new Set(missing)];
}

function missingParents(spans: readonly ReceivedSpan[]): string[] {
  const ids = new Set(spans.map(({ spanId }) => spanId));
  return spans
    .filter(({ parentSpanId }) => parentSpanId !== undefined && !ids.has(parentSpanId))
    .map((span) => `the parent of ${spanTitle(span)}`);
}

/**
 * Lists the missing children of a span. A successful attempt needs a span at a node, and a committed write needs a span for each
 * disk that it names.
 */
function missingBelow(span: ReceivedSpan, children: SpanChildren): string[] {
  if (span.error !== undefined) return [];
  const kind = kindOf(span);
  if (kind === 'retry.attempt' && !children.of(span).some((child) => child.kind === 'server'))
    return [`the node's side of attempt ${span.attributes['windtunnel.attempt']}`];
  if (kind !== 'raft.quorum') return [];
  const below = children.of(span).flatMap((child) => [child, ...children.of(child)]);
  const appended = new Set(below.filter((each) => kindOf(each) === 'raft.append').map(({ instance }) => instance));
  const nodes = String(span.attributes['windtunnel.raft.durable_on'] ?? '').split(',');
  return nodes.filter((node) => !appended.has(node)).map((node) => `the append of ${node || 'a majority'}`);
}
