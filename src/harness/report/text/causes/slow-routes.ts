// Says where the time of each slow route goes, unless its findings say so.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatCount, formatPercent, plural } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { routeKey } from '../../../observe/calls/call.ts';
import { describeCode } from '../../../result/code-places.ts';
import { divideRouteTime, type RouteTimePart } from '../../../result/route-time.ts';
import type { ScenarioResult } from '../../../result/schema.ts';

const MIN_SLOW_MS = 100;
/** Findings with this share of a route's time explain the route. */
const EXPLAINED_SHARE = 0.7;
/** A smaller part is named only if it is the largest. */
const MIN_PART_SHARE = 0.1;
const MAX_PARTS = 3;
const MAX_ROUTES = 3;

/** Returns a sentence for each route, the slowest first. */
export function describeSlowRoutes({
  survey,
  calls,
  diagnosis,
}: Pick<ScenarioResult, 'survey' | 'calls' | 'diagnosis'>): string[] {
  // The share of a finding with several routes is that of its first.
  const findings = Map.groupBy(diagnosis?.findings ?? [], ({ routes }) => routes?.[0] && routeKey(routes[0]));
  const slow = (survey?.routes ?? [])
    .flatMap(({ figures, ...route }) =>
      figures !== undefined && figures.timeMs.median >= MIN_SLOW_MS ? { ...route, figures } : [],
    )
    .filter((route) => sum(findings.get(routeKey(route)) ?? [], ({ share = 0 }) => share) < EXPLAINED_SHARE)
    .toSorted((a, b) => b.figures.timeMs.median - a.figures.timeMs.median);
  const sentences = slow.slice(0, MAX_ROUTES).map((route) => {
    const { median } = route.figures.timeMs;
    const own = calls?.routes.find((each) => routeKey(each) === routeKey(route));
    const parts = divideRouteTime(route.figures, own)
      .filter(({ ms }, at) => at === 0 || ms >= MIN_PART_SHARE * median)
      .slice(0, MAX_PARTS)
      .map((part) => `${formatDuration(part.ms)} ${describePart(part, own?.example.omitted)}`);
    return `${route.name} takes ${formatDuration(median)} alone: ${parts.join('; ')}`;
  });
  if (slow.length <= MAX_ROUTES) return sentences;
  return [...sentences, `the page has the calls and functions of ${plural(slow.length - MAX_ROUTES, 'more slow route')}`];
}

/** @param omitted the number of the request's calls whose times were not stored */
function describePart(part: RouteTimePart, omitted: number | undefined): string {
  switch (part.kind) {
    case 'cpu':
      return `of CPU in ${part.service}${part.hottest ? `, ${formatPercent(part.hottest.share)} of it in ${describeCode(part.hottest)}` : ''}`;
    case 'statement':
      return `in ${formatCount(part.count)} ${part.count === 1 ? 'query' : 'queries'} to ${part.to}`;
    case 'call':
      return `in ${plural(part.count, 'call')} to ${part.to}`;
    case 'unseen':
      return omitted === undefined
        ? 'outside the measured calls and CPU time'
        : `in ${plural(omitted, 'further call')} or elsewhere`;
  }
}
