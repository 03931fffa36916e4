// Selects the times and failures that the gate compares from a scenario's result.

import { sum } from '../../../../../runtime/sum.ts';
import { HUGE } from '../../../../compare/rounds/gate-rule.ts';
import { type RequestRow, requestRows } from '../../../../compare/figures/request-rows.ts';
import { tally } from '../../../../result/parts/subjects.ts';
import type { ScenarioResult } from '../../../../result/schema.ts';
import { LatencyHistogram } from '../../../../result/statistics/histogram.ts';
import type { ValidScenario } from '../../../../scenario/valid-scenario.ts';
import { executorOf } from '../../../../workloads/executors/registry.ts';
import { type Figure, type FigureRule, MEDIAN, MIN_SERVICE_CHANGE, MIN_TAIL_CHANGE, nameTotal, TAIL, TIME } from './figure.ts';
import type { GatedRoute } from '../../../../result/parts/routes.ts';
import { mergeTimes } from '../../../../result/statistics/merge-times.ts';

/** A request or a step of a load. */
type Named = NonNullable<Figure['about']> & { readonly load: string; readonly part: string };

/** The floor makes no failure at all comparable with some. */
const FAILURES: FigureRule = {
  measure: 'failures',
  unit: 'percent',
  better: 'lower',
  leastChange: MIN_SERVICE_CHANGE,
  floor: 0.1,
  leap: { ...HUGE, change: Math.log(50) },
};

/** With fewer samples in a round, a request counts as rare. */
const MIN_SAMPLES = 5;

/**
 * Returns the figures of a whole scenario: response times outside faults for loads with an arrival rate, throughput if all loads
 * are closed loops, and for each fault the time until writes succeed again. Without a result, they have no values.
 */
export function overallFigures(scenario: ValidScenario, result?: ScenarioResult, timeShare = 1): Figure[] {
  const open = Object.entries(scenario.loads).flatMap(([load, { executor }]) =>
    executor.endsWith('-arrival-rate') ? [load] : [],
  );
  const baseline = (result?.statistics ?? []).filter(({ phase, outcome }) => phase === 'baseline' && outcome === 'ok');
  const times = new LatencyHistogram();
  for (const { load, responseTime } of baseline)
    if (open.includes(load)) times.merge(LatencyHistogram.decode(responseTime.histogram));
  const responseTime = (percentile: number): Figure => ({
    name: `p${percentile}`,
    rule: TIME,
    value: times.count === 0 ? undefined : times.nearestRank(percentile) / 1_000,
    ...(percentile > 50 && { samples: { count: times.count, needed: LatencyHistogram.samplesFor(percentile) } }),
  });
  const baselineMs = sum(result?.phases ?? [], ({ phase, startMs, endMs }) => (phase === 'baseline' ? endMs - startMs : 0));
  const throughput: Figure = {
    name: 'throughput',
    rule: { measure: 'time', unit: 'per second', better: 'higher' },
    value: baselineMs > 0 ? (sum(baseline, ({ count }) => count) * 1_000) / (baselineMs * timeShare) : undefined,
  };
  return [
    ...(open.length > 0 ? [50, ...tailOf(scenario)].map(responseTime) : [throughput]),
    ...scenario.faults.map(({ kind }, at) => ({
      ...nameTotal(`${kind} ${at + 1}`, 'first write'),
      rule: TIME,
      value: result?.faults[at]?.firstWriteMs,
    })),
  ];
}

/**
 * Gives a figure of the whole scenario the limit of a request, because in turns the luck of a process does not average out. A
 * tail needs a verdict only if one turn has enough arrivals for it.
 */
export function inTurns(figure: Figure, scenario: ValidScenario, turnMs: number): Figure {
  // Of `overallFigures`, only a tail needs a number of samples.
  const isTail = figure.samples !== undefined;
  const leastChange = isTail ? MIN_TAIL_CHANGE : MIN_SERVICE_CHANGE;
  const isTooShort = (arrivalsPerSecond(scenario) * turnMs) / 1_000 < (figure.samples?.needed ?? 0);
  const notRequired = 'each turn of the load is too short to measure it. A threshold on it gets a row of its own';
  return { ...figure, rule: { ...figure.rule, leastChange, ...(isTooShort && { notRequired }) } };
}

function arrivalsPerSecond({ loads }: ValidScenario): number {
  return sum(Object.values(loads), (load) => executorOf(load).demand(load).ratePerSecond ?? 0);
}

/**
 * Returns the highest percentile that the scenario's operations are enough to measure. Assumes that faults and failures leave
 * 70 % of the operations.
 */
function tailOf(scenario: ValidScenario): readonly number[] {
  const expected = (0.7 * arrivalsPerSecond(scenario) * (scenario.totalDurationMs - scenario.warmupMs)) / 1_000;
  return [99, 95, 90].filter((percentile) => LatencyHistogram.samplesFor(percentile) <= expected).slice(0, 1);
}

/** Returns the rows of the named requests and steps of each load, with the name that the gate gives them. */
function listNamedRows(result: ScenarioResult): { readonly about: Named; readonly row: RequestRow }[] {
  return requestRows(result).flatMap((row) => {
    const { kind, load, name } = row;
    if (kind === 'iteration' || load === undefined || name === undefined) return [];
    if (kind === 'step') return { row, about: { topic: 'step', name: `${load}: step ${name}`, load, part: `step ${name}` } };
    const route = result.routes?.find((each) => each.load === load && (each.isFixed === true || each.name === name));
    return { row, about: describeRoute(`${load}: ${name}`, route ?? { load, name }) };
  });
}

function describeRoute(name: string, route: Omit<GatedRoute, 'scenario'>): Named {
  return { topic: 'route', name, route, load: route.load, part: route.name };
}

function nameFigure({ load, part, ...about }: Named, figure: string): Pick<Figure, 'name' | 'label' | 'about'> {
  const label = { load, part, figure, ...(about.topic === 'step' && { isTotal: true as const }) };
  return { name: `${about.name} ${figure}`, label, about: { ...about, figure } };
}

/** Returns the median of a request that no round has timed yet. @param label its load and operation, such as 'web: GET /' */
export function expectedMedian(label: string, route: Omit<GatedRoute, 'scenario'>): Figure {
  const about = describeRoute(label, route);
  return { ...nameFigure(about, 'p50'), rule: MEDIAN, value: undefined, samples: { count: 0, needed: MIN_SAMPLES } };
}

export function requestTimes(result: ScenarioResult): Figure[] {
  return listNamedRows(result).flatMap(({ about, row }): Figure[] => {
    const { responseTime: { p50, p95 } = {}, timed, cells } = row;
    // Many pairs of single samples decide sooner than a few pairs of medians.
    const pooling = {
      aggregation: { kind: 'med' },
      minCount: 1,
      read: () => ({ values: mergeTimes(cells), per: 1_000 }),
    } as const;
    return [
      { ...nameFigure(about, 'p50'), rule: MEDIAN, value: p50, samples: { count: timed, needed: MIN_SAMPLES, pooling } },
      { ...nameFigure(about, 'p95'), rule: TAIL, value: p95 },
    ];
  });
}

/** Returns the share that failed of all requests, and of each request, step, flow and check. */
export function failureShares(result: ScenarioResult): Figure[] {
  const share = (failed: number, tried: number): Pick<Figure, 'rule' | 'value'> => ({
    rule: FAILURES,
    value: tried === 0 ? undefined : (100 * failed) / tried,
  });
  const rows = listNamedRows(result);
  const [total] = result.requests ?? [];
  const others = (result.subjects ?? []).filter(({ kind }) => kind === 'check' || kind === 'iteration' || kind === 'connection');
  return [
    ...(total === undefined || rows.length < 2 ? [] : [{ name: 'failures', ...share(total.failed, total.count) }]),
    ...rows.map(({ about, row }) => ({
      ...share(row.failed, row.count),
      ...nameFigure(about, 'failures'),
    })),
    ...others.map(({ kind, load, name, periods }) => {
      const { failed, tried } = tally(periods);
      const label = {
        load,
        part: `${kind} ${name}`,
        figure: 'failures',
        ...(kind === 'iteration' && { isTotal: true as const }),
      };
      return { name: `${load}: ${label.part} failures`, label, ...share(failed, tried) };
    }),
  ];
}
