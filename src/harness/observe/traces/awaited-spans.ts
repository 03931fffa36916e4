// Finds the spans that each span waited for. A parent only says which span started some work. A queued job or a call that is not
// awaited has a parent too, but does not add to the parent's response time.

import { type AssembledTrace, SpanChildren } from './assembly.ts';
import { isElsewhere, type Placed, placeChild, placeRoot } from './placement.ts';
import type { ReceivedSpan } from './received-span.ts';
import { hasFailed, isForeign, layerOf, wasGivenUp } from './span-names.ts';

export interface Awaited extends Placed {
  readonly children: readonly Awaited[];
}

/** JavaScript's SDK knows the start of a span only to the millisecond. */
const SLACK_US = 2_000;

/** Returns the root span with the tree of spans that it waited for. Undefined if the trace has no root. */
export function awaitedSpans({ root, spans }: AssembledTrace): Awaited | undefined {
  const children = new SpanChildren(spans);
  const build = (placed: Placed, isGivenUp: boolean): Awaited => {
    const isCutOff = isGivenUp || wasGivenUp(placed.span);
    const awaited = startedBy(placed, children).filter((child) => isAwaited(child, placed, isCutOff));
    return { ...placed, children: awaited.map((child) => build(child, isCutOff)) };
  };
  return root && build(placeRoot(root, root.startMs), false);
}

/**
 * Returns a span's children, and those grandchildren that ended after the internal span that started them. Wrapper spans of a web
 * framework are replaced by their children.
 */
function startedBy(parent: Placed, children: SpanChildren): Placed[] {
  const siblings = children.of(parent.span);
  return siblings.flatMap((span) => {
    const child = placeChild(span, parent, siblings);
    if (isOnlyAround(span, siblings, children)) return startedBy(child, children);
    if (!isStep(span) || hasFailed(span)) return [child];
    return [child, ...startedBy(child, children).filter((below) => outlasts(below, child))];
  });
}

/**
 * Whether a framework's span only wraps other work, and so gets no row of its own in the response time breakdown. A middleware
 * counts as a wrapper only if the rest of the request runs inside it.
 */
function isOnlyAround(span: ReceivedSpan, siblings: readonly ReceivedSpan[], children: SpanChildren): boolean {
  const layer = layerOf(span);
  if (layer !== 'middleware') return layer === 'routing';
  const isInside = ({ startMs, endMs }: ReceivedSpan): boolean =>
    Math.min(endMs, span.endMs) - Math.max(startMs, span.startMs) > SLACK_US / 1_000;
  return (
    children.of(span).some((child) => layerOf(child) !== undefined) || siblings.some((each) => each !== span && isInside(each))
  );
}

/**
 * Whether the parent span waited for the child.
 * @param isCutOff whether a caller gave up, so that parent spans ended while their children still ran
 */
function isAwaited(child: Placed, parent: Placed, isCutOff: boolean): boolean {
  const [{ span }, { span: above }] = [child, parent];
  if (!isForeign(span)) return true;
  // The sender of a message does not wait until the message is processed.
  const [isReceived, isSent] = [span.kind === 'consumer', above.kind === 'producer'];
  if (isElsewhere(span, above) ? isReceived || isSent : isReceived && isSent) return false;
  if (span.kind === 'server' && above.kind === 'client') return true;
  if (child.fromUs > parent.toUs + SLACK_US) return false;
  return !outlasts(child, parent) || hasFailed(above) || (isCutOff && !isStep(above));
}

function isStep(span: ReceivedSpan): boolean {
  return isForeign(span) && span.kind === 'internal';
}

function outlasts(child: Placed, parent: Placed): boolean {
  return child.toUs > parent.toUs + SLACK_US;
}
