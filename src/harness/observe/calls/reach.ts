// Finds the services that a request has reached. Only they can have made its calls, so the calls of a worker never count.

import type { Edge } from '../../links/call-report.ts';
import { CLOCK_SLACK_MS } from './call.ts';

/** A call, or a millisecond of unread traffic. */
export interface LinkEvent extends Edge {
  readonly fromMs: number;
}

/**
 * Returns the events of the service that got a request, and of the services that these have called, from then on.
 * @param service the service that got the request. If it is unknown, every service may have been reached
 */
export function selectReached<Event extends LinkEvent>(service: string | undefined, events: readonly Event[]): readonly Event[] {
  if (service === undefined) return events;
  const sinceMs = new Map([[service, -Infinity]]);
  const isReached = ({ from, fromMs }: LinkEvent): boolean => fromMs + CLOCK_SLACK_MS >= (sinceMs.get(from) ?? Infinity);
  for (let hasGrown = true; hasGrown;) {
    hasGrown = false;
    for (const event of events) {
      if (!isReached(event) || event.fromMs >= (sinceMs.get(event.to) ?? Infinity)) continue;
      sinceMs.set(event.to, event.fromMs);
      hasGrown = true;
    }
  }
  return events.filter(isReached);
}
