// The critical path that Jaeger's page shows (versions 1.75 and 2.20), to check what users see.

export interface JaegerSpan {
  readonly spanId: string;
  readonly parentSpanId: string | undefined;
  /** Whole microseconds. */
  readonly fromUs: number;
  readonly toUs: number;
}

export interface PathSection {
  readonly spanId: string;
  readonly fromUs: number;
  readonly toUs: number;
}

/** Sorted from the end of the trace to its beginning. */
export function jaegerPath(spans: readonly JaegerSpan[]): PathSection[] {
  const sections: PathSection[] = [];
  const childrenOf = (parent: JaegerSpan) => spans.filter(({ parentSpanId }) => parentSpanId === parent.spanId);
  const follow = (span: JaegerSpan): void => {
    // Children are cut to the time of their parent, and dropped if nothing remains.
    const children = childrenOf(span)
      .filter(({ fromUs, toUs }) => fromUs < span.toUs && (fromUs >= span.fromUs || toUs > span.fromUs))
      .map((child) => ({ ...child, fromUs: Math.max(child.fromUs, span.fromUs), toUs: Math.min(child.toUs, span.toUs) }));
    let untilUs = span.toUs;
    for (let isFirst = true; ; isFirst = false) {
      // Only the first child may end together with its parent.
      const ended = children.filter(({ toUs }) => isFirst || toUs < untilUs);
      const last = ended.reduce<JaegerSpan | undefined>(
        (found, each) => (found && found.toUs >= each.toUs ? found : each),
        undefined,
      );
      const fromUs = last?.toUs ?? span.fromUs;
      if (fromUs !== untilUs) sections.push({ spanId: span.spanId, fromUs, toUs: untilUs });
      if (last === undefined) return;
      follow(last);
      untilUs = last.fromUs;
    }
  };
  for (const root of spans.filter(({ parentSpanId }) => parentSpanId === undefined)) follow(root);
  return sections;
}
