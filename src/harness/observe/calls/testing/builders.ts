// Builds single calls and requests of a service `api` that has a database `db`.

import type { Interval } from '../../../../runtime/intervals.ts';
import type { CallReport } from '../../../links/call-report.ts';
import type { PerRequest } from '../../../result/parts/calls.ts';
import type { SingleRequest } from '../attribution.ts';
import type { Call } from '../call.ts';

export const TO_DB = { from: 'api', to: 'db' } as const;
export const HTTP_CALL = { to: 'bank', protocol: 'http', kind: 'call', name: 'GET /rates' } as const;

export function repeat<T>(length: number, make: (at: number) => T): T[] {
  return Array.from({ length }, (_, at) => make(at));
}

/** Returns evenly spaced times. */
export function ticks(count: number, firstMs: number, gapMs: number): number[] {
  return repeat(count, (at) => firstMs + at * gapMs);
}

export function between(fromMs: number, toMs: number): Interval {
  return { fromMs, toMs };
}

export function range(min: number, median = min, max = median): PerRequest {
  return { min, median, max };
}

export function mapOf<T>(entries: Readonly<Record<string, T>>): Map<string, T> {
  return new Map(Object.entries(entries));
}

export function callAt(fromMs: number, toMs = fromMs + 1, more: Partial<Call> = {}): Call {
  return {
    ...TO_DB,
    member: 'api',
    server: 'db',
    connection: '1',
    protocol: 'postgresql',
    kind: 'statement',
    name: 'SELECT a',
    requestBytes: 10,
    responseBytes: 20,
    fromMs,
    toMs,
    ...more,
  };
}

/** Returns calls of 1 ms, one after the other. */
export function makeCalls(count: number, more: Partial<Call> = {}): Call[] {
  return repeat(count, (at) => callAt(at, at + 1, more));
}

export function requestAt(fromMs: number, toMs = fromMs + 10, more: Partial<SingleRequest> = {}): SingleRequest {
  const { name = 'GET /a' } = more;
  return {
    load: 'web',
    name,
    operation: name,
    service: 'api',
    outcome: 'ok',
    fromMs,
    toMs,
    window: { fromMs, toMs },
    calls: [],
    doubtful: [],
    unread: new Map(),
    ...more,
  };
}

/** Returns requests of 100 ms, one in each second. */
export function makeRequests(count: number, more: Partial<SingleRequest> = {}): SingleRequest[] {
  return ticks(count, 0, 1_000).map((fromMs) => requestAt(fromMs, fromMs + 100, more));
}

export function makeReport(more: Partial<CallReport> = {}): CallReport {
  return { totals: [], edges: [], calls: [], connections: [], busyShare: 0, ...more };
}
