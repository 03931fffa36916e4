// Computes the value of a threshold on the calls of one request.

import { quantileOf } from '../../../runtime/intervals.ts';
import { sum } from '../../../runtime/sum.ts';
import type { Observation } from '../../load/statistics/thresholds/threshold-verdicts.ts';
import type { Dependency } from '../../result/parts/calls.ts';
import type { ThresholdTags } from '../../scenario/thresholds.ts';
import { type Aggregation, holds, type ThresholdExpression } from '../../options/threshold-expression.ts';
import type { LinkGap } from '../../links/call-report.ts';
import { includeDoubtful, type SingleRequest } from './attribution.ts';
import { type Call, isCounted, routeKey, type SentRequest } from './call.ts';

export const NO_LINKS =
  'queries and calls are not counted in this run: the run must start the service and its dependencies, and --read-calls must not be off';

export interface CountedCalls {
  readonly single: readonly SingleRequest[];
  /** One request of each route that has had a success. */
  readonly routes: readonly SentRequest[];
  readonly dependencies: readonly Dependency[];
  readonly gaps?: readonly LinkGap[] | undefined;
  /** Whether the run has made a pass of single requests. */
  readonly hasPass: boolean;
}

/**
 * Returns no value, but a note, if any of the selected calls or requests could not be counted.
 * @param expression decides whether a range has a value, which it has if all of it is on one side of the limit
 */
export function observeCalls(
  counted: CountedCalls | undefined,
  tags: ThresholdTags,
  { kind }: Aggregation,
  expression?: ThresholdExpression,
): Observation {
  if (counted === undefined) return { note: NO_LINKS };
  const isChosen = ({ load, operation }: SentRequest): boolean =>
    (tags.load ?? load) === load && (tags.operation ?? operation) === operation;
  const isCalled = ({ to, forwardedTo = [] }: Pick<Call, 'to' | 'forwardedTo'>): boolean =>
    [to, ...forwardedTo].includes(tags.member ?? to);
  const dependencies = counted.dependencies.filter(isCalled);
  if (dependencies.length === 0) {
    const called = [...new Set(counted.dependencies.map(({ to }) => to))].join(', ');
    return {
      note:
        called === ''
          ? 'no query or call between the services was seen; load a route that calls a dependency, or remove this threshold'
          : `no call went to ${tags.member}, only to ${called}; name one of those in the threshold's tag \`member\``,
    };
  }
  const unread = dependencies.find((each) => each.unread !== undefined);
  if (unread !== undefined)
    return {
      note: `the calls from ${unread.from} to ${unread.to} were not seen; choose another dependency with the threshold's tag \`member\``,
    };
  const [gap] = counted.gaps ?? [];
  if (gap !== undefined && tags.member === undefined)
    return { note: `some calls were not seen, because ${gap.reason}; choose a dependency with the tag \`member\`` };
  const requests = counted.single.filter(isChosen);
  const seen = new Set(requests.map(routeKey));
  const missing = counted.routes.find((route) => isChosen(route) && !seen.has(routeKey(route)));
  if (missing !== undefined)
    return {
      note: counted.hasPass
        ? `${missing.name} succeeded too rarely in the survey to count its calls; fix its failures first`
        : `${missing.name} nearly always overlapped other requests, so its calls could not be counted; add --count-calls`,
    };
  if (requests.length === 0)
    return {
      note: "no such request has succeeded; compare the threshold's tags with the routes in the report, and fix their failures",
    };
  const count = ({ calls }: SingleRequest): number => calls.filter((call) => isCounted(call) && isCalled(call)).length;
  const aggregate = (counts: readonly number[]): number =>
    kind === 'avg' ? sum(counts) / counts.length : quantileOf(counts, kind === 'min' ? 0 : kind === 'med' ? 0.5 : 1);
  const [certain, possible] = [requests.map(count), requests.map((request) => count(includeDoubtful(request)))];
  const [low, high] = [aggregate(certain), aggregate(possible)];
  if (low === high)
    return { observed: low, ...(kind === 'max' && seen.size > 1 && { note: `in ${requests[certain.indexOf(low)]?.name}` }) };
  const route = requests.find((_, at) => certain[at] !== possible[at])?.name;
  const note = `between ${Number(low.toFixed(2))} and ${Number(high.toFixed(2))}, because some calls could not be told from background work during ${route}`;
  if (expression === undefined) return { note };
  const answers = new Set([low, high, Math.min(high, Math.max(low, expression.limit))].map((value) => holds(value, expression)));
  return answers.size > 1 ? { note } : { observed: answers.has(true) ? high : low, note };
}
