// Recognises the calls of timers and workers, from what the system does while no request is in flight.

import { firstAfter, holesOf, totalMs, type Interval, unionOf } from '../../../runtime/intervals.ts';
import { callKey } from '../../result/parts/calls.ts';
import { CLOCK_SLACK_MS, type SentRequest, type Traffic } from './call.ts';

/** A service may still make calls for a request during this time after its response, such as a COMMIT. */
export const TRAILING_MS = 40;
/** The system is taken to work this long on a request that got no response, unless it was seen to be quiet. */
export const ABANDONED_MS = 30_000;
const MIN_IDLE_CALLS = 3;

/** Returns the time until which the system may have prepared the response. */
export function workEndMs({ toMs, outcome, quietFromMs }: SentRequest): number {
  return outcome === 'abandoned' ? (quietFromMs ?? toMs + ABANDONED_MS) : toMs;
}

/** Returns the time until which a call may be the request's own. */
export function trailEndMs(request: SentRequest): number {
  return Math.max(workEndMs(request) + TRAILING_MS, request.trailsUntilMs ?? -Infinity);
}

export function findIdleTimes({ requests, complete }: Traffic): Interval[] {
  const busy = unionOf(requests.flatMap((each) => each.turn ?? { fromMs: each.fromMs - CLOCK_SLACK_MS, toMs: trailEndMs(each) }));
  return complete.flatMap((window) => holesOf(window, busy));
}

/** Clears calls of blame while requests overlap. No count depends on it. */
export class Background {
  readonly #idleMs: number;
  readonly #idleCalls = new Map<string, number>();

  constructor(traffic: Traffic) {
    const { calls } = traffic;
    const idle = findIdleTimes(traffic);
    const starts = idle.map(({ fromMs }) => fromMs);
    this.#idleMs = totalMs(idle);
    for (const call of calls) {
      if (call.fromMs > (idle[firstAfter(starts, call.fromMs) - 1]?.toMs ?? -Infinity)) continue;
      this.#idleCalls.set(callKey(call), (this.#idleCalls.get(callKey(call)) ?? 0) + 1);
    }
  }

  /** The `callKey`s of the calls that were made while no request was in flight. */
  get keys(): string[] {
    return [...this.#idleCalls.keys()];
  }

  /** Whether the system would have made at least half of these calls in that time without any request. */
  explains(key: string, calls: number, durationMs: number): boolean {
    const idleCalls = this.#idleCalls.get(key) ?? 0;
    return idleCalls >= MIN_IDLE_CALLS && (idleCalls * durationMs) / this.#idleMs >= calls / 2;
  }
}
