// Fails a route whose CPU time has risen, even if its response time and the service's total hide that.
//
// A process can be slow by chance for as long as it runs. So the first single requests only raise a suspicion, which the single
// requests of new, warm systems must confirm.

import { quantileOf } from '../../../../../runtime/intervals.ts';
import { sum } from '../../../../../runtime/sum.ts';
import { describeRisen } from '../../../../compare/figures/compare-samples.ts';
import { mannWhitney } from '../../../../compare/statistics/mann-whitney.ts';
import { routeKey } from '../../../../observe/calls/call.ts';
import type { GateRow, RequestsRow } from '../../../../result/documents/rows.ts';
import { listMeasured, listOwnCpuMs } from '../../../../survey/route-code.ts';
import { DISMISSING_REQUESTS } from '../../../../compare/figures/compare-samples.ts';
import { makeId } from '../../../lists/listed-ids.ts';
import { leastChangeFor, type Threshold } from '../../../lists/thresholds.ts';
import { type ComparedCpu, compareRouteCpu } from '../route-cpu.ts';
import { nameRoute } from './count-questions.ts';
import { type CountedRoute, countRequests, pairRoutes } from './counted-routes.ts';
import { confirmOutliers, type CpuOutliers, suspectOutliers } from './cpu-outliers.ts';
import { FULL_PASS, FURTHER, type PassPlan } from './play-pass.ts';
import { nameOwnedRow, type ScenarioRowName, toRouteOwner } from '../scenario-rows.ts';

/** Two processes of the same code differ by less. Smaller rises are left to the timed rounds. */
const MIN_RISE = { factor: 1.5, ms: 1 };
/** Two-sided significance level of the confirmation, and a number of requests that can reach it despite an outlier. */
const CONFIRMATION = { level: 0.01, requests: 10 };
const UNCONFIRMED = {
  verdict: 'undecided',
  suspected: true,
  reason: 'too few single requests could confirm the rise. Send the route in every iteration',
} as const;

export interface CpuSuspect extends ComparedCpu {
  readonly identity: ScenarioRowName;
  /** The smallest rise that fails. */
  readonly factor: number;
  /** Present if only some requests look more costly. */
  readonly outliers?: CpuOutliers;
}

/**
 * @param judged the rows so far. A route that is worse in one of them gets no second row, which would need its own acceptance
 * @param roughRoutes the routes with all their requests, also those without pauses
 */
export function findCpuSuspects(
  scenario: string,
  routes: readonly CountedRoute[],
  judged: readonly GateRow[],
  thresholds: readonly Threshold[],
  roughRoutes = routes,
): CpuSuspect[] {
  const worse = judged.filter(({ verdict }) => verdict === 'slower' || verdict === 'accepted');
  const all = compareRouteCpu(routes);
  const comparedOf = Map.groupBy(all, ({ route }) => routeKey(route));
  return roughRoutes.flatMap((route) =>
    listMeasured(route.head.requests).flatMap((service): CpuSuspect[] => {
      const rule = findRule({ scenario, route, service }, worse, thresholds);
      if (rule === undefined) return [];
      const compared = comparedOf.get(routeKey(route))?.find(({ record }) => record.service === service);
      if (compared !== undefined && hasRisen(compared, all, rule.factor)) return [{ ...compared, ...rule }];
      const outliers = { route, service, factor: rule.factor };
      const change = suspectOutliers(outliers);
      if (change === undefined) return [];
      const record = { load: route.load, route: makeId(route.name), service, base: change.base, head: change.head };
      return [{ route, record, causes: [], outliers, ...rule }];
    }),
  );
}

/** Returns undefined if one of the `worse` rows covers this CPU time. */
function findRule(
  { scenario, route, service }: { readonly scenario: string; readonly route: CountedRoute; readonly service: string },
  worse: readonly GateRow[],
  thresholds: readonly Threshold[],
): Pick<CpuSuspect, 'identity' | 'factor'> | undefined {
  const name = nameRoute(scenario, route);
  const figure = `CPU time of ${service}`;
  const ofTime = makeId(scenario, `${route.load}:`, route.operation, 'p50');
  const ofService = makeId(scenario, `${service}: CPU time per request`);
  const covers = ({ id, question, verdict }: GateRow): boolean =>
    question?.name === name || id === ofTime || (id === ofService && verdict === 'accepted');
  if (worse.some(covers)) return undefined;
  const identity = nameOwnedRow(toRouteOwner(scenario, route), figure);
  const [listed = 0] = [
    identity.question,
    ...(route.operation === route.name ? [] : [ofTime]),
    { ...identity.question, figure: 'p50' },
    ofService,
    scenario,
  ].flatMap((id) => leastChangeFor(id, thresholds) ?? []);
  return { identity, factor: Math.max(MIN_RISE.factor, Math.exp(listed)) };
}

/** Plans the single requests of new systems, until each suspect has enough for a verdict. */
export function planConfirmation(suspects: readonly CpuSuspect[]): PassPlan {
  return {
    first: FULL_PASS,
    planMore(readings) {
      const routes = pairRoutes(readings);
      const open = new Set(suspects.filter((each) => lacksRequests(each, routes)).map(({ route }) => routeKey(route)));
      if (open.size === 0) return undefined;
      const evidence = sum(routes, (route) =>
        open.has(routeKey(route)) ? Math.min(countRequests(route), DISMISSING_REQUESTS) : 0,
      );
      return { ...FURTHER, focus: open, wait: { stake: 'verdict', evidence } };
    },
  };
}

function lacksRequests({ route, outliers }: CpuSuspect, routes: readonly CountedRoute[]): boolean {
  const again = routes.find((each) => routeKey(each) === routeKey(route));
  if (outliers !== undefined) return confirmOutliers(outliers, again) === 'open';
  return again === undefined || countRequests(again) < CONFIRMATION.requests;
}

/** Returns a row for each suspect that `routes` do not clear. */
export function judgeCpuSuspects(suspects: readonly CpuSuspect[], routes: readonly CountedRoute[]): RequestsRow[] {
  const all = compareRouteCpu(routes);
  return suspects.flatMap((suspect): RequestsRow[] => {
    const { service } = suspect.record;
    const route = routes.find((each) => routeKey(each) === routeKey(suspect.route));
    if (suspect.outliers !== undefined) return judgeOutliers(suspect, suspect.outliers, route);
    const [before = [], after = []] = [route?.base, route?.head].map((side) => listOwnCpuMs(side?.requests ?? [], service));
    const again = all.find((each) => each.route === route && each.record.service === service);
    const isHigher = again !== undefined && hasRisen(again, all, suspect.factor);
    if (isHigher && mannWhitney(before, after) < CONFIRMATION.level) return [{ ...describe(suspect, again), verdict: 'slower' }];
    const hasEnough = Math.min(before.length, after.length) >= CONFIRMATION.requests;
    if (hasEnough || (again !== undefined && !isHigher)) return [];
    return [{ ...describe(suspect, suspect), ...UNCONFIRMED }];
  });
}

function judgeOutliers(suspect: CpuSuspect, outliers: CpuOutliers, again: CountedRoute | undefined): RequestsRow[] {
  const outcome = confirmOutliers(outliers, again);
  if (outcome === 'cleared') return [];
  if (outcome === 'open') return [{ ...describe(suspect, suspect), ...UNCONFIRMED }];
  const { base, head, risen, requests } = outcome;
  const row = describe(suspect, { ...suspect, record: { ...suspect.record, base, head } });
  return [{ ...row, verdict: 'slower', singleRequests: requests, ...(risen && { reason: describeRisen(risen, requests) }) }];
}

function hasRisen({ route, record }: ComparedCpu, all: readonly ComparedCpu[], factor: number): boolean {
  const { base, head, grew, service } = record;
  // Work that has moved, as from the application into its database, is no regression.
  const totalGainMs = sum(all, (each) => (each.route === route ? each.record.head - each.record.base : 0));
  // A garbage collection or a timer adds to some requests, so the cheap ones must have risen too.
  const lowHead = quantileOf(listOwnCpuMs(route.head.requests, service), 0.25);
  // BASE keeps its background work, whose estimate during a long request can exceed all that the service does for the request.
  const lowBase = quantileOf(
    route.base.requests.map(({ cpuMs }) => cpuMs?.get(service) ?? base),
    0.25,
  );
  return (
    grew === true &&
    head >= Math.max(factor * base, base + MIN_RISE.ms) &&
    lowHead >= lowBase + MIN_RISE.ms &&
    totalGainMs >= (head - base) / 2
  );
}

function describe({ identity }: CpuSuspect, { route, record: { base, head } }: ComparedCpu): Omit<RequestsRow, 'verdict'> {
  return {
    type: 'requests',
    ...identity,
    measure: 'cpu',
    unit: 'ms',
    better: 'lower',
    base,
    head,
    ratio: head / (base || MIN_RISE.ms),
    singleRequests: countRequests(route),
  };
}
