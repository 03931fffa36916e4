// Single calls and requests, on the time axis of their scenario.

import type { Interval } from '../../../runtime/intervals.ts';
import type { ObservedCall, UnreadTraffic } from '../../links/call-report.ts';
import type { IterationAddress } from '../../workloads/action.ts';
import type { StackSamples } from '../profiles/samples.ts';
import type { ForwardedCall } from './forwarded-calls.ts';
import type { Route } from '../../result/parts/routes.ts';

/** A call between two services, which `from` and `to` name. Opening a connection counts as a call of the kind 'connect'. */
export interface Call extends Interval, ForwardedCall, Omit<ObservedCall, 'startMs' | 'endMs' | 'kind' | 'connection'> {
  readonly kind: ObservedCall['kind'] | 'connect';
  /** The calling member. */
  readonly member: string;
  /** The called member. */
  readonly server: string;
  /** Identifies the connection among all of the run. */
  readonly connection: string;
}

/** A request of the load, from its sending to its response. */
export interface SentRequest extends Interval {
  readonly load: string;
  /** The name in the statistics and thresholds. */
  readonly operation: string;
  /** The same, but with the URL where that name is only a method. */
  readonly name: string;
  /** The route of an HTTP request in a flow or a script, unless the user has named the request. */
  readonly route?: Route | undefined;
  /** The round of the survey that sent it. The warm-up is round 0. */
  readonly round?: number | undefined;
  /** The iteration that sent it. Absent for a request of a test suite. */
  readonly address?: IterationAddress | undefined;
  /** Whether the survey has played that iteration again to send it. */
  readonly isReplay?: true;
  /** `abandoned` means that no response came, so the system may have gone on working. */
  readonly outcome: 'ok' | 'failed' | 'abandoned';
  readonly status?: number | undefined;
  /** The error code of a request that did not succeed. */
  readonly code?: string | undefined;
  readonly responseBytes?: number | undefined;
  /** Whether the response was a list without items. Only the survey looks. */
  readonly isEmptyList?: boolean | undefined;
  /** The service that got the request, if that is known and every call passes a link. */
  readonly service?: string | undefined;
  /** For an abandoned request: the time from which the survey has seen the system quiet. */
  readonly quietFromMs?: number | undefined;
  /** The time until which calls followed the response without a break, if that is longer than usual. */
  readonly trailsUntilMs?: number;
  /** Whether the survey asked for a made-up path in place of the route's own. */
  readonly isDecoy?: true;
  /** The servers outside the run to which connections were blocked during the request. Only the survey looks. */
  readonly outside?: readonly string[] | undefined;
  /** For a request of a test suite: the times in which it may have begun calls. */
  readonly turn?: readonly Interval[] | undefined;
  /** The process that got the request, if it runs tests too. */
  readonly hostPid?: number | undefined;
  /** Whether other requests of the suite were sent while this one was in flight. */
  readonly isOverlapped?: true;
  /** The CPU time of each service during the request. Only the survey measures it. */
  readonly cpuMs?: ReadonlyMap<string, number> | undefined;
  /** The cores that each service used in the pause before the request. */
  readonly idleCores?: ReadonlyMap<string, number> | undefined;
  /** The samples of each profiled service during the request. Only the reading of a survey has them. */
  readonly profiles?: ReadonlyMap<string, StackSamples> | undefined;
}

/** The requests and the calls of one stretch of time. Both lists are sorted by start. */
export interface Traffic {
  readonly requests: readonly SentRequest[];
  readonly calls: readonly Call[];
  /** The traffic of the connections that links cannot read. Only the survey keeps it. */
  readonly unread?: readonly UnreadTraffic[] | undefined;
  /** The times for which both lists are complete. */
  readonly complete: readonly Interval[];
  /** The highest number of open connections, by `linkName`. It includes those that carried no call. */
  readonly maxOpen?: ReadonlyMap<string, number>;
}

/** The clocks of two processes on one machine differ by less than this. */
export const CLOCK_SLACK_MS = 1;

export function liesWithin(inner: Interval, outer: Interval): boolean {
  return inner.fromMs >= outer.fromMs - CLOCK_SLACK_MS && inner.toMs <= outer.toMs + CLOCK_SLACK_MS;
}

/** Whether a call counts as a query or request. Opening a connection and controlling a transaction do not. */
export function isCounted({ kind, role }: Pick<Call, 'kind' | 'role'>): boolean {
  return kind !== 'connect' && role !== 'control';
}

/** Whether the requests are those of a test suite, which cannot be asked to send more of them. */
export function isOfSuite(requests: readonly SentRequest[]): boolean {
  return requests[0]?.turn !== undefined;
}

export function routeKey({ load, name }: Pick<SentRequest, 'load' | 'name'>): string {
  return `${load}\n${name}`;
}

/** Returns the time in which the caller has waited for a call, also behind others on a shared connection. */
export function waitOf({ fromMs, toMs, queuedMs = 0 }: Call): Interval {
  return { fromMs: fromMs - queuedMs, toMs };
}

/** Returns the same traffic, with times that are relative to `originMs`. */
export function shiftTraffic({ requests, calls, unread, complete }: Traffic, originMs: number): Traffic {
  const shift = <T extends Interval>(each: T): T => ({ ...each, fromMs: each.fromMs - originMs, toMs: each.toMs - originMs });
  return {
    requests: requests.map(({ quietFromMs, ...each }) => ({
      ...shift(each),
      quietFromMs: quietFromMs && quietFromMs - originMs,
    })),
    calls: calls.map(shift),
    unread: unread?.map((step) => ({ ...step, atMs: step.atMs - originMs })),
    complete: complete.map(shift),
  };
}
