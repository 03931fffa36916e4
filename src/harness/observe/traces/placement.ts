// Places spans of several processes on one time axis. Their clocks may differ by milliseconds, or by seconds after a
// fault, so that a node seems to respond before it was called.

import type { ReceivedSpan } from './received-span.ts';
import { isForeign, wasGivenUp } from './span-names.ts';

/** A span on the time axis of its trace, in whole microseconds since the origin. */
export interface Placed {
  readonly span: ReceivedSpan;
  readonly fromUs: number;
  readonly toUs: number;
  /** Milliseconds that were added to the times of the span's process. */
  readonly shiftMs: number;
}

/** If a span lies further outside its parent than this, its clock is taken to be wrong. */
const WRONG_CLOCK_MS = 5;

/** Places a span without a parent on an axis that begins at `originMs`. */
export function placeRoot(span: ReceivedSpan, originMs: number): Placed {
  return placed(span, -originMs);
}

/**
 * Places a child on the axis of its parent, or the root of a batch below a span that links to it. Spans of the same process keep
 * their times, because they share a clock. A span of another process is moved only where its times are impossible: a server works
 * after it was called, and before its response arrives.
 */
export function placeChild(span: ReceivedSpan, parent: Placed, siblings: readonly ReceivedSpan[] = []): Placed {
  let { shiftMs } = parent;
  if (isElsewhere(span, parent.span) && (!isForeign(span) || isCalled(span, parent.span))) {
    // The server's span cannot start before the request got a connection from the pool.
    const waits = siblings.filter((each) => each.name === 'pool.acquire' && !isElsewhere(each, parent.span));
    const fromMs = Math.max(parent.span.startMs, ...waits.map(({ endMs }) => endMs)) + parent.shiftMs;
    // Use the end of the whole parent span, because `parent` may cover only a part of its time.
    const toMs = parent.span.endMs + parent.shiftMs;
    const [earlyMs, lateMs] = [fromMs - (span.startMs + shiftMs), span.endMs + shiftMs - toMs];
    const fits = earlyMs + lateMs <= 0;
    if (!isForeign(span)) shiftMs += fits ? Math.max(0, earlyMs) - Math.max(0, lateMs) : 0;
    else if (wasGivenUp(parent.span)) shiftMs += Math.max(0, earlyMs);
    else if (!fits) shiftMs += earlyMs > 0 || span.startMs + shiftMs > toMs ? earlyMs : 0;
    // Align the ends, because requests wait before a service far more often than responses wait after it.
    else if (lateMs > 0 || earlyMs > WRONG_CLOCK_MS) shiftMs -= lateMs;
    else shiftMs += Math.max(0, earlyMs);
  }
  return placed(span, shiftMs);
}

function isCalled(span: ReceivedSpan, parent: ReceivedSpan): boolean {
  return span.kind === 'server' && (parent.kind === 'client' || !isForeign(parent));
}

function placed(span: ReceivedSpan, shiftMs: number): Placed {
  return { span, fromUs: microseconds(span.startMs + shiftMs), toUs: microseconds(span.endMs + shiftMs), shiftMs };
}

function microseconds(ms: number): number {
  return Math.round(ms * 1_000);
}

export function isElsewhere(span: ReceivedSpan, other: ReceivedSpan): boolean {
  return span.instance !== other.instance || span.service !== other.service;
}
