// Finds the calls in which a service waited for long, in the traces that a run has kept.

import { SpanChildren } from '../../observe/traces/assembly.ts';
import type { ReceivedSpan } from '../../observe/traces/received-span.ts';
import { describeSpan, isForeign } from '../../observe/traces/span-names.ts';
import type { KeptTrace } from '../../result/parts/traces.ts';

export interface LongCall extends Pick<KeptTrace, 'traceId' | 'load' | 'operation'> {
  readonly service: string;
  /** The statement, route or span, without literals. */
  readonly name: string;
}

/** Returns the innermost span of each trace that lasted for `minMs` or longer, unless that is a service's whole request. */
export function findLongCalls(
  kept: readonly KeptTrace[],
  spansByTrace: ReadonlyMap<string, readonly ReceivedSpan[]>,
  minMs: number,
): LongCall[] {
  return kept.flatMap(({ traceId, load, operation }) => {
    const long = (spansByTrace.get(traceId) ?? []).filter((span) => isForeign(span) && span.endMs - span.startMs >= minMs);
    const children = new SpanChildren(long);
    const innermost = long.find((span) => span.kind !== 'server' && children.of(span).length === 0);
    if (innermost === undefined) return [];
    return [{ traceId, load, operation, service: innermost.service, name: describeSpan(innermost).name ?? innermost.name }];
  });
}
