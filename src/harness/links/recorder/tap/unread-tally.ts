// The reader of last resort. It adds up the round trips and bytes of an edge's unread connections, for each millisecond. So the
// size of a report does not depend on the number of round trips.

import type { Edge, UnreadTraffic } from '../../call-report.ts';

const STEP_MS = 1;
/** Limit for one edge in one report. Later traffic is added to the last step. */
export const MAX_UNREAD_STEPS = 20_000;

type Step = [atMs: number, roundTrips: number, bytes: number, addedConnections: number];

export interface PackedUnreadTraffic extends Edge {
  readonly steps: readonly Step[];
}

export class UnreadTally {
  readonly #steps: Step[] = [];

  /** Returns false if there was no room for the time. The totals stay exact. */
  add(atMs: number, roundTrips: number, bytes: number, addedConnections: number): boolean {
    const last = this.#steps.at(-1);
    if (last === undefined || (atMs - last[0] >= STEP_MS && this.#steps.length < MAX_UNREAD_STEPS)) {
      this.#steps.push([atMs, roundTrips, bytes, addedConnections]);
      return true;
    }
    last[1] += roundTrips;
    last[2] += bytes;
    last[3] += addedConnections;
    return atMs - last[0] < STEP_MS;
  }

  take(): Step[] {
    return this.#steps.splice(0);
  }
}

/** @param offsetMs is added to all instants */
export function unpackUnreadTraffic({ from, to, steps }: PackedUnreadTraffic, offsetMs: number): UnreadTraffic[] {
  return steps.map(([atMs, roundTrips, bytes, addedConnections]) => ({
    from,
    to,
    atMs: atMs + offsetMs,
    roundTrips,
    bytes,
    addedConnections,
  }));
}
