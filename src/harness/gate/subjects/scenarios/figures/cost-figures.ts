// Computes what a request costs each service: CPU time, memory, traffic, and the calls that its own metrics count.

import { totalMs } from '../../../../../runtime/intervals.ts';
import { namesInShort } from '../../../../../runtime/numbers.ts';
import { sum } from '../../../../../runtime/sum.ts';
import { MIN_COUNT } from '../../../../compare/figures/count-rule.ts';
import { GROWN } from '../../../../compare/rounds/gate-rule.ts';
import { integrate, type PeriodValue, selectPeriod } from '../../../../observe/costs/recorded-work.ts';
import { isOfRuntime, type MemberFigure, type MemberResources } from '../../../../result/parts/members.ts';
import type { ScenarioResult } from '../../../../result/schema.ts';
import type { CountedRoute } from '../counts/counted-routes.ts';
import { type Figure, type FigureRule, MIN_SERVICE_CHANGE, nameTotal, type SideRound } from './figure.ts';
import { known } from '../../../../../runtime/assert.ts';

const CPU: FigureRule = { measure: 'cpu', unit: 'ms', better: 'lower', leastChange: MIN_SERVICE_CHANGE };
/**
 * Garbage collectors size their heaps differently in each process, so only a large difference counts. A few open connections
 * can double the memory of a small service, so the difference must be large in bytes too.
 */
const RESIDENT: FigureRule = {
  measure: 'resident',
  unit: 'bytes',
  better: 'lower',
  leastChange: Math.log(1.5),
  minChangeBytes: 32 * 2 ** 20,
};
/** A young heap grows for some rounds without a leak, so no verdict comes before the tenth round. */
const LEAK: FigureRule = {
  measure: 'leak',
  unit: 'bytes',
  better: 'lower',
  leastChange: Math.log(2),
  floor: 1_024,
  leap: { ...GROWN, change: Math.log(3) },
};
const TRAFFIC: FigureRule = { measure: 'traffic', unit: 'bytes', better: 'lower', leastChange: MIN_SERVICE_CHANGE, floor: 16 };
/** Where links count the calls, the bytes need not reveal one more query, and only much larger messages matter. */
const READ_TRAFFIC: FigureRule = { ...TRAFFIC, leastChange: Math.LN2, floor: 1_024 };

/** Less CPU use counts as this many cores, because the kernel counts CPU time in steps of 10 ms. */
const MIN_CORES = 0.02;

/** Names of counters that count statements, or calls to other services. */
const CALL_COUNTER = /(quer(y|ies)|statements?|(^|_)(sql|db|(http|rpc|grpc)_client))(_\w+)?_(total|count)$/;
const NO_COUNT = /(seconds|bytes|time|duration|rows)_total$/;

/** @param counted the single requests, if they were counted */
export function costFigures(round: SideRound, counted: readonly CountedRoute[] = []): Figure[] {
  const { result, traffic = [] } = round;
  const [total] = result.requests ?? [];
  if (total === undefined || total.perSecond === 0) return [];
  const serviceOf = (id: string): string => result.memberResources?.find(({ member }) => member === id)?.service ?? id;
  const services = Map.groupBy(result.memberResources ?? [], ({ service }) => service);
  const calls = counted.flatMap(({ head }) => head.requests.slice(0, 1)).flatMap((request) => request.calls);
  const isRead = (from: string, to: string): boolean =>
    calls.some((call) => [call.from, call.to].toSorted().join() === [serviceOf(from), serviceOf(to)].toSorted().join());
  // The traffic within a service depends on which member leads, so the costs of a cluster compare it, like with like.
  const betweenServices = traffic.filter(({ from, to }) => serviceOf(from) !== serviceOf(to));
  return [
    ...[...services].flatMap(([service, members]) => resourceFigures(service, members, round, total.perSecond)),
    ...counterFigures(result, total.perSecond),
    // Members of one service are interchangeable, so their traffic is added up.
    ...[...Map.groupBy(betweenServices, ({ from, to }) => `${serviceOf(from)} ${serviceOf(to)}`).values()].map((links) => {
      const { from, to } = known(links[0], 'a group has links');
      return {
        ...nameTotal(serviceOf(from), `bytes to ${serviceOf(to)} per request`),
        rule: isRead(from, to) ? READ_TRAFFIC : TRAFFIC,
        value: sum(links, ({ bytes }) => bytes) / total.count,
      };
    }),
  ];
}

function resourceFigures(service: string, members: readonly MemberResources[], round: SideRound, perSecond: number): Figure[] {
  const { result, previous } = round;
  const readings = (member: MemberResources, figure: MemberFigure) => afterWarmUp(result, member.at, member.figures[figure]);
  // NaN stands for a member without readings.
  const cores = sum(members, (member) => meanOf(readings(member, 'cpu')));
  const bytes = sum(members, (member) => readings(member, 'memoryBytes').at(-1)?.value ?? NaN);
  const growthPerRequest = sum(members, (member) => {
    const all = readings(member, 'memoryBytes');
    const [first, last] = [all[0], all.at(-1)];
    const before = previous?.memberResources?.find((each) => each.member === member.member)?.figures.memoryBytes?.at(-1);
    if (first === undefined || last === undefined) return NaN;
    const [from, ms] = typeof before === 'number' ? [before, last.toMs] : [first.value, last.toMs - first.toMs];
    return (last.value - from) / ((perSecond * ms) / 1_000);
  });
  return [
    { ...nameTotal(service, 'CPU time per request'), rule: CPU, value: (1_000 * Math.max(MIN_CORES, cores)) / perSecond },
    { ...nameTotal(service, 'memory'), rule: RESIDENT, value: bytes },
    { ...nameTotal(service, 'memory growth per request'), rule: LEAK, value: Math.max(0, growthPerRequest) },
  ].map((figure) => (Number.isFinite(figure.value) ? figure : { ...figure, value: undefined }));
}

function listCallCounters({ memberMetrics = [] }: ScenarioResult): NonNullable<ScenarioResult['memberMetrics']> {
  return memberMetrics.filter(
    ({ name, kind }) => kind === 'per second' && CALL_COUNTER.test(name) && !NO_COUNT.test(name) && !isOfRuntime(name),
  );
}

/** Only its name tells what a service's own counter counts, so the result says which ones the gate has taken. */
export function describeCallCounters(result: ScenarioResult): string[] {
  const names = listCallCounters(result).map(({ name }) => name);
  if (names.length === 0) return [];
  return [
    `These metrics are compared because their names suggest queries or calls: ${namesInShort(names)}. If one may rise, give its figure a larger change in results/thresholds.json.`,
  ];
}

function counterFigures(result: ScenarioResult, perSecond: number): Figure[] {
  return listCallCounters(result).map(({ name, at, series }) => {
    const value = sum(series, ({ values }) => meanOf(afterWarmUp(result, at, values)) || 0) / perSecond;
    // One more query is no regression, and a counter's rate does not cover exactly the same time as that of the requests.
    return callFigure(`${name} per request`, value, (value + 1) * Math.exp(MIN_SERVICE_CHANGE));
  });
}

/** A metric keeps the rule of its first figure, so the limit is that of BASE's first round. */
function callFigure(name: string, value: number, limit: number): Figure {
  const leastChange = Math.log(limit / Math.max(MIN_COUNT, value));
  return { name, value, rule: { measure: 'calls', unit: 'per operation', better: 'lower', leastChange, floor: MIN_COUNT } };
}

function afterWarmUp(
  { phases }: ScenarioResult,
  at: readonly number[],
  values: readonly (number | null)[] | undefined,
): PeriodValue[] {
  return selectPeriod(at, values, { fromMs: phases.find(({ phase }) => phase === 'warmup')?.endMs ?? 0, toMs: Infinity });
}

/** Returns the mean over time, or NaN without intervals. */
function meanOf(intervals: readonly PeriodValue[]): number {
  return integrate(intervals) / totalMs(intervals);
}
