// Divides the time of a request that was alone among the services that computed for it, and the links on which it waited.

import { totalMs, unionOf } from '../../runtime/intervals.ts';
import { sum } from '../../runtime/sum.ts';
import { linkName, type RouteCalls } from './parts/calls.ts';
import type { OwnFunction } from './parts/members.ts';
import type { RouteFigures } from './parts/survey.ts';

export type RouteTimePart = { readonly ms: number } & (
  | { readonly kind: 'cpu'; readonly service: string; readonly hottest: OwnFunction | undefined }
  | { readonly kind: 'statement' | 'call'; readonly to: string; readonly count: number }
  | { readonly kind: 'unseen' }
);

/** Returns the largest part first. A call includes the parts of the called service, so the parts can exceed the whole. */
export function divideRouteTime({ timeMs, computing = [] }: RouteFigures, route: RouteCalls | undefined): RouteTimePart[] {
  const calls = (route?.example.calls ?? []).flatMap(({ index, startMs, durationMs }) => {
    const call = route?.byName[index];
    return call === undefined ? [] : { ...call, fromMs: startMs, toMs: startMs + durationMs };
  });
  const onLinks = [...Map.groupBy(calls, linkName).values()].flatMap((own) =>
    own.slice(0, 1).map(({ kind, to }): RouteTimePart => {
      const count = own.filter(({ role }) => role !== 'control').length;
      return { kind, to, count, ms: totalMs(unionOf(own)) };
    }),
  );
  // The CPU time of a database is that of its queries.
  const onCpu = computing
    .filter(({ service }) => !calls.some(({ to, kind }) => to === service && kind === 'statement'))
    .map(({ service, cpuMs, functions }) => ({ kind: 'cpu', service, hottest: functions?.[0], ms: cpuMs }) as const);
  const outsideCalls = onCpu.filter(({ service }) => !calls.some(({ to }) => to === service));
  const unseenMs = timeMs.median - totalMs(unionOf(calls)) - sum(outsideCalls, ({ ms }) => ms);
  const parts: RouteTimePart[] = [...onLinks, ...onCpu, { kind: 'unseen', ms: unseenMs }];
  return parts.filter(({ ms }) => ms > 0).toSorted((a, b) => b.ms - a.ms);
}
