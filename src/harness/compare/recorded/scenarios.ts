// Compares one scenario between two results: the rows of its requests, and the figures that have a single value per run.

import type { Comparison } from '../../result/documents/comparison.ts';
import { unexcusedMemberFailures, isAboutFailures } from '../../result/evidence.ts';
import { PERCENTILES } from '../../result/parts/latency.ts';
import type { Question } from '../../result/parts/questions.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { findFailedSubject } from '../../verdict/decide.ts';
import { explainLinkedSide, isDespiteLinks } from './across-links.ts';
import { findLinkedSide } from './configurations.ts';
import { describeDifferences } from './describe-differences.ts';
import { type Compared, judge, type MachineSpeed, relate } from './judge.ts';
import { areSearches, compareMaxRates } from './max-rates.ts';
import { sides } from './microbenchmarks.ts';
import { compareRequestCounts, failsMuchMore } from '../figures/request-counts.ts';
import { mergeTimes } from '../../result/statistics/merge-times.ts';
import { COMPARED_PERCENTILES, type IdentifiedRow, identifyRows, nameRow } from '../figures/row-figures.ts';
import { alignRoutes } from './align-routes.ts';
import { askAboutRequests } from './request-questions.ts';
import type { Quantity, RecordedCountRow, RecordedTimeRow } from '../../result/documents/recorded-rows.ts';

export const SUCCESSES = 'successes';

/** A figure that has a single value per run. */
export interface SingleFigure {
  readonly metric: string;
  readonly unit: 'ms' | 'per second';
  readonly value: number | undefined;
  /** False if timers or the configured rate decide the value, so that runs with and without links can be compared. */
  readonly dependsOnLinks: boolean;
}

export interface ScenarioComparison {
  readonly measurements: readonly RecordedTimeRow[];
  readonly requests: readonly RecordedCountRow[];
  /** Whether the failures and counts of `requests` have held. */
  readonly questions: readonly Question[];
  /** Whether calls changed, and a request that may have made them has no count of its own in both results. */
  readonly hasUncounted: boolean;
  /** Rows that only one result has, such as 'shop GET /cart'. */
  readonly onlyInBase: readonly string[];
  readonly onlyInHead: readonly string[];
}

/**
 * Compares one scenario of two results.
 * @param clearly the factor that a change must exceed; see `judge`
 */
export function compareScenario(
  base: ScenarioResult,
  head: ScenarioResult,
  machine: MachineSpeed | undefined,
  clearly: number | undefined,
): ScenarioComparison {
  const ofAll = obstacleOf(base, head, findFlaw);
  const ofSound = obstacleOf(base, head, findFlawBesideFailures);
  const before = byId(alignRoutes(base, head));
  const after = byId(alignRoutes(head, base));
  const rows = [...before].flatMap(([id, row]) => {
    const other = after.get(id);
    if (other === undefined) return [];
    return [{ row, other, times: responseTimes(base.name, row, other), counts: compareRequestCounts(base.name, row, other) }];
  });
  const requests = rows.flatMap(({ counts }) => counts);
  const machineFor = ({ metric }: Compared) => (metric === SUCCESSES && hasFixedRate(head) ? undefined : machine);
  const linked = findLinkedSide(base, head);
  const judgeOne = (each: Compared, why: string | undefined, dependsOnLinks = true): RecordedTimeRow => {
    const judged = judge(relate(each, why), machineFor(each), clearly);
    if (why !== undefined || linked === undefined || !dependsOnLinks || isDespiteLinks(judged, linked)) return judged;
    return judge(relate(each, explainLinkedSide(linked, base, head)), machineFor(each), clearly);
  };
  const times = rows.flatMap(({ row, other, counts, times: own }) =>
    own.map((each) => {
      // Requests that fail quickly leave more of the system to the others. So a route without failures can still be found slower.
      const ofRoute = row.kind === 'request' && row.failed + other.failed === 0 ? judgeOne(each, ofSound) : undefined;
      if (ofRoute?.verdict === 'slower') return ofRoute;
      return doubtImprovement(judgeOne(each, ofAll), row.kind === 'request' ? counts : requests);
    }),
  );
  const onlyIn = (one: typeof before, other: typeof before): string[] =>
    [...one.values()]
      .filter(({ id, load, name }) => load !== undefined && name !== undefined && !other.has(id))
      .map(({ label, labelWithPath = label }) => `${base.name} ${labelWithPath}`);
  const singles = pairSingles(base, head).map(({ compared, dependsOnLinks }) => judgeOne(compared, ofAll, dependsOnLinks));
  const findObstacle = (one: ScenarioResult, other: ScenarioResult): string | undefined =>
    obstacleOf(one, other, findFlaw) ?? (linked && explainLinkedSide(linked, one, other));
  return {
    measurements: areSearches(base, head) ? compareMaxRates(base, head, findObstacle, machine, clearly) : [...times, ...singles],
    requests,
    questions: askAboutRequests(
      rows.map(({ row, other, counts }) => ({ base: row, head: other, counts })),
      { differences: describeDifferences(base, head), seeksKnee: head.saturation !== undefined },
    ),
    hasUncounted:
      requests.some(({ causes }) => causes !== undefined) &&
      rows.some(
        ({ row: { id, kind, load, name, route } }) => kind === 'request' && load && name && !(route && after.get(id)?.route),
      ),
    onlyInBase: onlyIn(before, after),
    onlyInHead: onlyIn(after, before),
  };
}

/** A request that fails quickly shortens its iteration, and a slow one that times out leaves only the fast ones to be timed. */
function doubtImprovement(measurement: RecordedTimeRow, counts: readonly RecordedCountRow[]): RecordedTimeRow {
  const failsMore = counts.some(({ figure, verdict }) => figure === 'failures' && verdict === 'slower');
  if (measurement.verdict !== 'faster' || !failsMore) return measurement;
  return { ...measurement, verdict: 'undecided', reason: 'many more requests fail in HEAD' };
}

/** Whether any load starts operations at a configured rate, which does not depend on the machine's speed. */
function hasFixedRate(scenario: ScenarioResult): boolean {
  return listExecutors(scenario).some(isArrivalRate);
}

/** Whether all loads start operations at a configured rate, and none is meant to exceed what the system can serve. */
function hasOnlyFixedRates(scenario: ScenarioResult): boolean {
  return scenario.saturation === undefined && hasFixedRate(scenario) && listExecutors(scenario).every(isArrivalRate);
}

function listExecutors({ configuration }: ScenarioResult): string[] {
  const loads = (configuration['loads'] ?? {}) as Record<string, { readonly executor?: string } | null>;
  return Object.values(loads).map((load) => String(load?.executor));
}

function isArrivalRate(executor: string): boolean {
  return executor.endsWith('arrival-rate');
}

/** Returns both failure rates if HEAD's is much higher, regardless of the scenario's thresholds. */
export function moreFailuresOf(base: ScenarioResult, head: ScenarioResult): NonNullable<Comparison['moreFailures']> {
  const ofOperations = ({ totals: { ok, fail, info } }: ScenarioResult): number => (fail + info) / (ok + fail + info || 1);
  const ofRequests = ({ requests: [all] }: ScenarioResult): number => (all ? all.failed / (all.count || 1) : NaN);
  // An iteration may succeed although its requests fail, and the other way round.
  return [ofRequests, ofOperations]
    .map((shareOf) => ({ scenario: head.name, base: shareOf(base), head: shareOf(head) }))
    .filter((each) => failsMuchMore(100 * each.base, 100 * each.head))
    .slice(0, 1);
}

/** Returns why the times of a run cannot be compared with any other. */
export function findFlaw(scenario: ScenarioResult, side: 'BASE' | 'HEAD'): string | undefined {
  return findFlawBesideFailures(scenario, side) ?? findFailures(scenario, side);
}

function findFlawBesideFailures(scenario: ScenarioResult, side: 'BASE' | 'HEAD'): string | undefined {
  const { status, invalid, casualties } = scenario;
  if (status !== 'complete') return `${status} in ${side}`;
  const [problem] = scenario.survey?.suite?.problems ?? [];
  if (problem !== undefined) return `in ${side}, ${problem.reason}`;
  const [casualty] = unexcusedMemberFailures({ casualties });
  if (casualty !== undefined) return `a service did not survive in ${side}: ${casualty.reason}`;
  if (invalid.length > 0) return `INVALID in ${side}: ${invalid[0]}`;
  if (scenario.lateness !== undefined) return `unreliable times in ${side}: ${scenario.lateness[0]}`;
  return undefined;
}

/** Only successes are timed, so a system that rejects much of its load would look fast. */
function findFailures(scenario: ScenarioResult, side: 'BASE' | 'HEAD'): string | undefined {
  const failures = scenario.thresholds.find((each) => !each.passed && isAboutFailures(each));
  if (failures !== undefined) return `too many failures in ${side}: ${failures.metric} ${failures.threshold} did not hold`;
  if (findFailedSubject(scenario) !== undefined) return `too many failures of one operation in ${side}`;
  return undefined;
}

/** Why the results cannot be compared, whatever machines they come from. */
function obstacleOf(base: ScenarioResult, head: ScenarioResult, find: typeof findFlaw): string | undefined {
  const flaw = find(base, 'BASE') ?? find(head, 'HEAD');
  if (flaw !== undefined) return flaw;
  // A system that returns wrong responses can look fast too.
  const [before, after] = [base, head].map(({ verdicts }) => verdicts.correct === 'violated');
  if (before && after) return 'responses were wrong in both';
  if (before !== after) return `responses were wrong in ${after ? 'HEAD' : 'BASE'}`;
  return describeDifferences(base, head);
}

function byId(scenario: ScenarioResult): Map<string, IdentifiedRow> {
  return new Map(identifyRows(scenario).map((row) => [row.id, row]));
}

function responseTimes(name: string, base: IdentifiedRow, head: IdentifiedRow): Compared[] {
  const [before, after] = [percentilesOf(base), percentilesOf(head)];
  return COMPARED_PERCENTILES.flatMap((word, at): Compared[] => {
    const both = sides(before[at], after[at]);
    if (both.base === undefined && both.head === undefined) return [];
    const label = { experiment: name, ...nameRow(head), figure: word, metric: `${head.id} ${word}` };
    return [{ kind: 'scenario', ...label, unit: 'ms', better: 'lower', ...both }];
  });
}

/** A percentile needs enough samples for an interval. Without them only the median is kept, which then gets no verdict. */
function percentilesOf({ cells, responseTime }: IdentifiedRow): (Quantity | undefined)[] {
  const histogram = mergeTimes(cells);
  return COMPARED_PERCENTILES.map((word) => {
    const us = histogram.percentile(PERCENTILES[word]);
    const interval = histogram.interval95(PERCENTILES[word]);
    const value = responseTime?.[word];
    if (us === undefined || interval === undefined) return word === 'p50' && value !== undefined ? { value } : undefined;
    return { value: value ?? us / 1_000, interval95: [interval[0] / 1_000, interval[1] / 1_000] };
  });
}

/** Pairs the figures that have a single value per run. They have no confidence interval, and so get no verdict. */
function pairSingles(base: ScenarioResult, head: ScenarioResult): { compared: Compared; dependsOnLinks: boolean }[] {
  if (head.survey?.suite !== undefined) return [];
  const listSingles = (scenario: ScenarioResult): SingleFigure[] => [...listRates(scenario), ...listFaultTimes(scenario)];
  const ofHead = listSingles(head);
  return listSingles(base).flatMap(({ metric, unit, value, dependsOnLinks }, at) => {
    const after = ofHead[at];
    if (value === undefined || after?.value === undefined) return [];
    const better = unit === 'ms' ? 'lower' : 'higher';
    const label = { experiment: base.name, figure: metric, metric };
    return {
      compared: { kind: 'scenario', ...label, unit, better, base: { value }, head: { value: after.value } },
      dependsOnLinks: dependsOnLinks || after.dependsOnLinks,
    };
  });
}

export function listRates(scenario: ScenarioResult): SingleFigure[] {
  return [
    { metric: SUCCESSES, unit: 'per second', value: scenario.totals.okPerSecond, dependsOnLinks: !hasOnlyFixedRates(scenario) },
    { metric: 'knee', unit: 'per second', value: scenario.saturation?.knee, dependsOnLinks: true },
  ];
}

/** An election waits for a timer, and the first write for the election. Without one, that write is an ordinary response time. */
export function listFaultTimes({ faults }: ScenarioResult): SingleFigure[] {
  return faults.flatMap(({ kind, electionMs, firstWriteMs, recoveredMs }, at): SingleFigure[] => [
    { metric: `${kind} ${at + 1}: election`, unit: 'ms', value: electionMs, dependsOnLinks: false },
    { metric: `${kind} ${at + 1}: first write`, unit: 'ms', value: firstWriteMs, dependsOnLinks: electionMs === undefined },
    { metric: `${kind} ${at + 1}: recovered`, unit: 'ms', value: recoveredMs, dependsOnLinks: true },
  ]);
}
