// Compares what one request of each route costs when it is alone. Unlike the times of a load, this does not depend on the rate.

import { routeKey } from '../../observe/calls/call.ts';
import { findSurveyCrowding } from '../../observe/findings/usage.ts';
import type { RouteFigures } from '../../result/parts/survey.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { judge, type MachineSpeed, relate } from './judge.ts';
import { MIN_REQUESTS } from '../../observe/calls/own-share.ts';
import type { Quantity, RecordedVerdict, SurveyRow } from '../../result/documents/recorded-rows.ts';

/** A few cold requests do not resolve smaller times. */
const NOISE_MS = 2;
const TIME_ALONE = 'time alone';

interface AloneTime {
  readonly median: number;
  readonly min: number;
}

/** @param clearly the factor that a change must exceed; see `judge` */
export function compareSurveys(
  base: ScenarioResult,
  head: ScenarioResult,
  machine: MachineSpeed | undefined,
  clearly: number,
): SurveyRow[] {
  const ofBase = new Map(base.survey?.routes.map((route) => [routeKey(route), route]));
  return (head.survey?.routes ?? []).flatMap((route) => {
    const former = ofBase.get(routeKey(route));
    // A route that was measured without its outside server may have skipped its work.
    if (former?.figures === undefined || route.figures === undefined || (former.outside ?? route.outside) !== undefined)
      return [];
    // The only requests that a test suite sends to a route may have been cold.
    if (Math.min(former.sent, route.sent) < MIN_REQUESTS) return [];
    const before = listTimes(former.figures);
    return [...listTimes(route.figures)].flatMap(([figure, after]): SurveyRow[] => {
      const earlier = before.get(figure);
      if (earlier === undefined) return [];
      const judged = judgeTime(earlier, after, machine, clearly);
      const verdict = figure === TIME_ALONE && mayBeCrowding(judged, base, head) ? 'undecided' : judged;
      const label = { experiment: head.name, load: route.load, part: route.name, figure };
      return [{ type: 'survey', ...label, unit: 'ms', base: earlier.median, head: after.median, verdict }];
    });
  });
}

/** Whether other programs crowded the slower run. Its requests then waited for a core, which the yardstick does not show. */
function mayBeCrowding(verdict: RecordedVerdict, base: ScenarioResult, head: ScenarioResult): boolean {
  if (verdict === 'slower') return findSurveyCrowding(head) !== undefined;
  return verdict === 'faster' && findSurveyCrowding(base) !== undefined;
}

function listTimes({ timeMs, cpuMs = {}, computing = [] }: RouteFigures): Map<string, AloneTime> {
  const ofServices = Object.entries(cpuMs).map(([service, median]): [string, AloneTime] => {
    const min = computing.find((each) => each.service === service)?.minCpuMs ?? median;
    return [`CPU time of ${service}`, { median, min: Math.min(min, median) }];
  });
  return new Map([...ofServices, [TIME_ALONE, timeMs]]);
}

/** Noise only adds to a time, so the true value lies between the lowest and the median. */
function judgeTime(base: AloneTime, head: AloneTime, machine: MachineSpeed | undefined, clearly: number): RecordedVerdict {
  if (Math.abs(head.median - base.median) < NOISE_MS) return 'same';
  const toQuantity = ({ min, median }: AloneTime): Quantity => {
    const value = Math.max(NOISE_MS, median);
    return { value, interval95: [Math.max(NOISE_MS, min), value] };
  };
  const compared = { kind: 'scenario', experiment: '', figure: '', metric: '', unit: 'ms', better: 'lower' } as const;
  return judge(relate({ ...compared, base: toQuantity(base), head: toQuantity(head) }, undefined), machine, clearly).verdict;
}
