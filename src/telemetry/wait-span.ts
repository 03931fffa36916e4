// Spans for time that no other span shows, which Jaeger would draw as a blank. Only exported traces get them.

import type { Span } from './span.ts';
import { Drawing } from './tracer.ts';

/** A shorter gap is the overhead of a call. Spans for those would double the rows of every trace. */
export const MIN_WAIT_MS = 1;

/** The waits that a generator knows by itself, with their causes. It exports them with every sampled trace. */
export const SAMPLED_WAITS = {
  'generator wait': 'The request was due, but the load generator was busy or had no free user.',
  'retry pause': 'The client paused after a failed attempt.',
} as const;

/** Times are milliseconds since the Unix epoch. */
export interface DrawnWait extends Pick<Span, 'name' | 'startMs' | 'endMs'> {
  readonly cause: string;
}

/** @param root its faults are repeated in the wait */
export function drawWait(parent: Span, { name, cause, startMs, endMs }: DrawnWait, root: Span = parent): Span {
  const drawing = new Drawing({ traceId: parent.traceId, random: parent.random === true });
  const faults = root.attributes['windtunnel.fault'];
  const attributes = { 'windtunnel.wait.cause': cause, 'windtunnel.fault': faults === undefined ? undefined : String(faults) };
  drawing.add('load.wait', parent.spanId, { name: `wait: ${name}`, startMs, endMs, attributes });
  return drawing.spans[0] as Span;
}

/** Returns the span of a wait that a generator knows, or none if it was too short. */
export function sampledWait(name: keyof typeof SAMPLED_WAITS, parent: Span, startMs: number, endMs: number): Span[] {
  return endMs - startMs < MIN_WAIT_MS ? [] : [drawWait(parent, { name, cause: SAMPLED_WAITS[name], startMs, endMs })];
}

/** Returns a span for each pause between two attempts of one call. */
export function retryPauses(spans: readonly Span[]): Span[] {
  const pauses: Span[] = [];
  let previous: Span | undefined;
  for (const attempt of spans) {
    if (attempt.attributes['windtunnel.attempt'] === undefined) continue;
    const call = previous && spans.find(({ spanId }) => spanId === attempt.parentSpanId);
    if (previous !== undefined && call !== undefined)
      pauses.push(...sampledWait('retry pause', call, previous.endMs, attempt.startMs));
    previous = attempt;
  }
  return pauses;
}
