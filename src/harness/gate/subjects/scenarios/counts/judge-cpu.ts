// Fails a route whose CPU time has risen, even if its response time and the service's total hide that.
//
// A process can be slow by chance for as long as it runs. So the first single requests only raise a suspicion, which the single
// requests of new, warm systems must confirm.

import { quantileOf } from '../../../../../runtime/intervals.ts';
import { sum } from '../../../../../runtime/sum.ts';
import { mannWhitney } from '../../../../compare/statistics/mann-whitney.ts';
import { routeKey } from '../../../../observe/calls/call.ts';
import type { GateSubject } from '../../../../result/documents/gate.ts';
import { listOwnCpuMs } from '../../../../survey/route-code.ts';
import { makeId, askRoute } from '../../../lists/listed-ids.ts';
import { leastChangeFor, type Threshold } from '../../../lists/thresholds.ts';
import { type ComparedCpu, compareRouteCpu } from '../route-cpu.ts';
import { nameRoute } from './count-questions.ts';
import { type CountedRoute, countRequests } from './counted-routes.ts';

/** Two processes of the same code differ by less. Smaller rises are left to the timed rounds. */
const MIN_RISE = { factor: 1.5, ms: 1 };
/** Two-sided significance level of the confirmation, and a number of requests that can reach it despite an outlier. */
const CONFIRMATION = { level: 0.01, requests: 10 };

export interface CpuSuspect extends ComparedCpu {
  readonly identity: Pick<GateSubject, 'id' | 'question'>;
  /** The smallest rise that fails. */
  readonly factor: number;
}

/** @param judged the rows so far. A route that is worse in one of them gets no second row, which would need its own acceptance */
export function findCpuSuspects(
  scenario: string,
  routes: readonly CountedRoute[],
  judged: readonly GateSubject[],
  thresholds: readonly Threshold[],
): CpuSuspect[] {
  const worse = judged.filter(({ verdict }) => verdict === 'slower' || verdict === 'accepted');
  const all = compareRouteCpu(routes);
  return all.flatMap((compared) => {
    const { route, record } = compared;
    const [name, figure] = [nameRoute(scenario, route), `CPU time of ${record.service}`];
    const ofTime = makeId(scenario, `${route.load}:`, route.operation, 'p50');
    const ofService = makeId(scenario, `${record.service}: CPU time per request`);
    if (
      worse.some(
        ({ id, question, verdict }) => question?.name === name || id === ofTime || (id === ofService && verdict === 'accepted'),
      )
    )
      return [];
    const identity = { id: `${name} ${figure}`, question: { ...askRoute(scenario, route), figure } };
    const [listed = 0] = [
      identity.question,
      ...(route.operation === route.name ? [] : [ofTime]),
      { ...identity.question, figure: 'p50' },
      ofService,
      scenario,
    ].flatMap((id) => leastChangeFor(id, thresholds) ?? []);
    const factor = Math.max(MIN_RISE.factor, Math.exp(listed));
    return hasRisen(compared, all, factor) ? { ...compared, identity, factor } : [];
  });
}

/** Whether a suspect's route has too few requests among `routes` for a verdict. */
export function lacksRequests({ route }: CpuSuspect, routes: readonly CountedRoute[]): boolean {
  return !routes.some((each) => routeKey(each) === routeKey(route) && countRequests(each) >= CONFIRMATION.requests);
}

/** Returns a row for each suspect that `routes` do not clear. */
export function judgeCpuSuspects(suspects: readonly CpuSuspect[], routes: readonly CountedRoute[]): GateSubject[] {
  const all = compareRouteCpu(routes);
  return suspects.flatMap((suspect): GateSubject[] => {
    const { service } = suspect.record;
    const route = routes.find((each) => routeKey(each) === routeKey(suspect.route));
    const [before = [], after = []] = [route?.base, route?.head].map((side) => listOwnCpuMs(side?.requests ?? [], service));
    const again = all.find((each) => each.route === route && each.record.service === service);
    const isHigher = again !== undefined && hasRisen(again, all, suspect.factor);
    if (isHigher && mannWhitney(before, after) < CONFIRMATION.level) return [{ ...describe(suspect, again), verdict: 'slower' }];
    const hasEnough = Math.min(before.length, after.length) >= CONFIRMATION.requests;
    if (hasEnough || (again !== undefined && !isHigher)) return [];
    const reason = 'too few single requests could confirm the rise. Send the route in every iteration';
    return [{ ...describe(suspect, suspect), verdict: 'undecided', suspected: true, reason }];
  });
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

function describe({ identity }: CpuSuspect, { route, record: { base, head } }: ComparedCpu): Omit<GateSubject, 'verdict'> {
  return {
    ...identity,
    kind: 'scenario',
    measure: 'cpu',
    unit: 'ms',
    better: 'lower',
    seconds: 0,
    base,
    head,
    first: { rounds: [], judged: 0, pSlower: 1, pFaster: 1, ratio: head / (base || MIN_RISE.ms) },
    singleRequests: countRequests(route),
  };
}
