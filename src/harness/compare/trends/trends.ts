// Turns results into one time series for each metric, with its usual range and its change points.

import { medianOf } from '../../../runtime/median.ts';
import { makeCommonNames } from '../../benchmarks/formats/names.ts';
import type { Recording } from '../../benchmarks/formats/recording.ts';
import type { Gate } from '../../result/documents/gate.ts';
import { unexcusedMemberFailures } from '../../result/evidence.ts';
import { restsOnFewSamples } from '../../result/parts/latency.ts';
import type { Run, ScenarioResult, Speed } from '../../result/schema.ts';
import {
  type Trend,
  type TrendPoint,
  type Trends,
  type TrendUnit,
  TRENDS_VERSION,
  unitOfQuantity,
} from '../../result/documents/trends.ts';
import { showFigure, showId } from '../../result/shown-names.ts';
import { isWarning, reasonsFor } from '../../verdict/decide.ts';
import { placeResults } from './ancestry.ts';
import { readFurtherFigures } from './benchmark-readings.ts';
import { type CommitGraph, NO_COMMITS } from './commit-graph.ts';
import { listRecordedCosts } from './cost-series.ts';
import { describeLinkChanges, isLinked, type PlacedScenario } from './link-changes.ts';
import { describeMachineChanges, type MachineFacts, MachineList } from './machines.ts';
import { FALSE_RATE, MIN_POINTS } from '../statistics/change-points.ts';
import { loadOf } from '../recorded/configurations.ts';
import { countingFingerprintOf, fingerprintOf } from '../recorded/environments.ts';
import { speedRatio } from '../recorded/machine-speed.ts';
import { COMPARED_PERCENTILES, countsOfRow, identifyRows } from '../figures/row-figures.ts';
import { listValues } from '../figures/request-counts.ts';
import { hasTooManyFailures } from '../../verdict/too-many-failures.ts';
import { listFaultTimes, listRates, SUCCESSES } from '../recorded/scenarios.ts';
import { acceptSkipped, listSelection } from '../recorded/scope.ts';
import type { MeasuredResult } from './trend-gaps.ts';
import { findLevels, type GrowingTrend } from './trend-levels.ts';
import { askWithoutRange, type CommitRange, judgeRange } from './trend-questions.ts';
import { isMeasured } from '../../result/documents/rows.ts';

interface TrendReading extends Pick<Trend, 'label' | 'source' | 'quantity' | 'tolerance' | 'cost'>, Pick<TrendPoint, 'samples'> {
  readonly metric: string;
  /** The labels without the request's path, and with the path alone, by which --metric also finds the series. */
  readonly otherLabels?: readonly string[];
  readonly unit: TrendUnit;
  readonly better: Trend['better'];
  readonly value: number;
  /** Configuration of the load under which the value was measured. */
  readonly condition?: string;
  /** Instruction counts for each seed. Present only if `value` is an instruction count. */
  readonly counts?: readonly number[];
}

export interface TrendOptions {
  readonly refused: Trends['refused'];
  /** Text that the metric's name must contain, in any case. */
  readonly metric?: string;
  /** Default: no commit is known, so results are ordered by time. */
  readonly graph?: CommitGraph;
  /** Name of the machine for results that name none. */
  readonly machine?: string | undefined;
  /** The commits whose changes are judged. Default: changes are only reported. */
  readonly since?: CommitRange | undefined;
  /** Open questions whose name contains one of these texts are accepted. */
  readonly skip?: readonly string[];
}

export type Recorded = Run | Gate | Recording;

export function trendsOf(runs: readonly Recorded[], options: TrendOptions): Trends {
  const { since: range, skip, metric, graph: { hashes } = NO_COMMITS } = options;
  const { trends, measured } = collectSeries(runs, options);
  if (range === undefined) return { ...trends, questions: askWithoutRange(trends) };
  const { since, questions } = judgeRange(trends, { ...range, hashes, measured, isFiltered: metric !== undefined });
  return { ...trends, since, questions: acceptSkipped(questions, skip) };
}

function collectSeries(runs: readonly Recorded[], options: TrendOptions): { trends: Trends; measured: MeasuredResult[] } {
  const { refused, metric = '', graph = NO_COMMITS } = options;
  const machines = new MachineList();
  const origins = distinct(runs).map((run) => ({ ...(run.schema !== 'foreign' && run.environment.git), ...nameOf(run), run }));
  const results: Trends['results'] = [];
  const measured: MeasuredResult[] = [];
  const scenarios: PlacedScenario[] = [];
  const series: GrowingTrend[] = [];
  const byMetric = new Map<string, SeriesState[]>();
  // Reference speed of each machine: the first one that was measured on it (see yardstick.ts).
  const speeds = new Map<number, Speed>();
  const rename = makeCommonNames(runs.flatMap((run) => (run.schema === 'foreign' ? run.figures : [])));
  for (const { result, branch } of placeResults(origins, graph)) {
    const { run } = result;
    const facts = describeMachine(run, options.machine);
    const own = machines.addTiming(facts);
    results.push({ ...nameOf(run), machine: own });
    const yardstick = 'yardstick' in run ? run.yardstick : undefined;
    if (yardstick !== undefined && !speeds.has(own)) speeds.set(own, yardstick);
    const readings = readingsOf(run.schema === 'foreign' ? { ...run, figures: run.figures.map(rename) } : run, speeds.get(own));
    if (run.schema !== 'windtunnel-gate')
      measured.push({ ...nameOf(run), ...describeAttempt(run), branch, metrics: new Set(readings.map((each) => each.metric)) });
    if (run.schema === 'windtunnel-run')
      for (const scenario of run.scenarios)
        if (scenario.status === 'complete') scenarios.push({ scenario, machine: own, branch });
    const name = nameOf(run);
    const changesSince = new Map<MachineFacts, string[]>();
    for (const reading of readings) {
      if (metric !== '' && !isNamed(reading, metric)) continue;
      const { value, samples, condition = '', counts, tolerance } = reading;
      const machine =
        counts === undefined || run.schema === 'foreign' ? own : machines.addCounting(countingFingerprintOf(run.environment));
      const ofMetric = byMetric.getOrInsertComputed(reading.metric, () => []);
      const variants = ofMetric.filter(({ trend }) => trend.machine === machine && trend.branch === branch);
      let state = variants.find((each) => each.condition === condition);
      if (state === undefined) {
        state = { trend: beginSeries(reading, { machine, variant: variants.length + 1 }, branch), condition, facts };
        ofMetric.push(state);
        series.push(state.trend);
      }
      const { trend } = state;
      if (tolerance !== undefined) trend.tolerance = tolerance;
      const point: TrendPoint = { id: name.id, startedAt: name.startedAt, value };
      if (name.commit !== undefined) point.commit = name.commit;
      if (samples) point.samples = samples;
      const machineChanges = changesSince.getOrInsertComputed(state.facts, (before) => describeMachineChanges(before, facts));
      if (machineChanges.length > 0) point.machineChanges = machineChanges;
      state.facts = facts;
      trend.points.push(point);
      if (counts !== undefined) trend.counts.push(counts);
    }
  }
  const commits = new Set(results.flatMap(({ commit }) => commit ?? []));
  const unknownCommits = [...commits].filter((commit) => !graph.hashes.has(commit)).length;
  const hasSeries = ({ scenario }: PlacedScenario): boolean => series.some((each) => each.metric.startsWith(`${scenario.name} `));
  const notes = describeLinkChanges(scenarios.filter(hasSeries));
  const trends: Trends = {
    schema: 'windtunnel-history',
    schemaVersion: TRENDS_VERSION,
    machines: machines.all,
    results,
    refused: [...refused],
    ...(commits.size > 1 && unknownCommits > 0 && { unknownCommits }),
    ...(notes.length > 0 && { notes }),
    falseRate: FALSE_RATE,
    leastPoints: MIN_POINTS,
    // Most requests never fail, and many make no calls.
    series: series
      .filter(({ quantity, cost, points }) => (quantity ?? cost) === undefined || points.flatMap(listValues).some(Boolean))
      .map(findLevels),
  };
  return { trends, measured };
}

interface SeriesState {
  readonly trend: GrowingTrend;
  readonly condition: string;
  /** The machine of its latest point. */
  facts: MachineFacts;
}

function beginSeries(
  { value: _value, samples: _samples, condition: _condition, counts: _counts, otherLabels: _labels, ...what }: TrendReading,
  place: Pick<Trend, 'machine' | 'variant'>,
  branch: string | undefined,
): GrowingTrend {
  return { ...what, ...place, ...(branch !== undefined && { branch }), points: [], counts: [] };
}

function isNamed({ metric, label = '', otherLabels = [] }: TrendReading, text: string): boolean {
  return [metric, ...otherLabels, label].some((each) => each.toLowerCase().includes(text.toLowerCase()));
}

function describeAttempt(run: Run | Recording): Pick<MeasuredResult, 'selection' | 'subjects'> {
  const subjects = new Map<string, 'sound' | 'failed'>();
  if (run.schema === 'foreign') return { selection: '', subjects };
  for (const { id, status } of run.microbenchmarks) subjects.set(id, status === 'failed' ? 'failed' : 'sound');
  for (const each of run.scenarios)
    subjects.set(
      each.name,
      each.status === 'complete' && hasReliableTimes(each) && !hasTooManyFailures(each) ? 'sound' : 'failed',
    );
  return { selection: listSelection(run).join(' '), subjects };
}

function describeMachine(run: Recorded, defaultName: string | undefined): MachineFacts {
  const name = (run.schema === 'foreign' ? undefined : run.environment.machineName) ?? defaultName;
  const facts = run.schema === 'foreign' ? { CPU: run.cpu ?? 'not stated' } : fingerprintOf(run.environment);
  return { ...(name !== undefined && { name }), ...facts };
}

export function commitOf(run: Recorded): string | undefined {
  return run.schema === 'foreign' ? run.commit : run.environment.git?.commit;
}

/** Removes duplicates: results/baseline is a copy of a result that may still exist. */
function distinct(runs: readonly Recorded[]): Recorded[] {
  return [...new Map(runs.map((run) => [`${run.id} ${run.startedAt}`, run])).values()];
}

function nameOf(run: Recorded): Pick<TrendPoint, 'id' | 'startedAt' | 'commit'> {
  const commit = commitOf(run);
  return { id: run.id, startedAt: run.startedAt, ...(commit !== undefined && { commit }) };
}

function readingsOf(run: Recorded, usual: Speed | undefined): TrendReading[] {
  if (run.schema === 'foreign')
    return run.figures.map(({ id, benchmark: name, unit, better, value }) => ({
      metric: id,
      source: { kind: 'command', name },
      unit,
      better,
      value,
    }));
  return run.schema === 'windtunnel-gate' ? ofGate(run) : ofRun(run, usual);
}

/**
 * Returns the values that a gate measured for HEAD. They are kept in other series than the values of runs, because a gate
 * measures differently: in many fresh processes.
 */
function ofGate({ subjects, injected }: Gate): TrendReading[] {
  if (injected !== undefined) return [];
  return subjects.filter(isMeasured).flatMap(({ type, kind, experiment, id, unit, better, head }): TrendReading[] => {
    // A gate lists failures and counts only if they changed, which makes no series.
    if (head === undefined || unit === 'percent' || type === 'count' || type === 'cost' || type === 'limit') return [];
    const source = { kind, name: experiment };
    return unit === 'instructions'
      ? [{ metric: `${id} instructions in gates`, source, unit: 'per operation', better, value: head }]
      : [
          {
            metric: `${id} in gates`,
            source,
            ...(showId(id) !== id && { label: `${showId(id)} in gates` }),
            unit,
            better,
            value: head,
          },
        ];
  });
}

/**
 * Returns the values of a run.
 * @param usual the machine's usual speed, to which medians are normalised
 */
function ofRun(run: Run, usual: Speed | undefined): TrendReading[] {
  const lower = { better: 'lower' } as const;
  const ofBenchmarks = run.microbenchmarks.flatMap(({ id, nanoseconds, speed, heapBytesPerOperation, counts }): TrendReading[] =>
    withSource('microbenchmark', id, [
      ...(nanoseconds === undefined
        ? []
        : [
            {
              metric: `${id} median`,
              unit: 'ns',
              ...lower,
              value: nanoseconds.median / (speedRatio(usual, speed) ?? 1),
            } as const,
          ]),
      ...(heapBytesPerOperation === undefined
        ? []
        : [{ metric: `${id} heap`, unit: 'bytes', ...lower, value: heapBytesPerOperation } as const]),
      ...Object.entries(counts?.counted ?? {}).map(
        ([name, counted]) =>
          ({
            metric: `${id} ${name}`,
            unit: 'per operation',
            ...lower,
            value: counted / (counts?.operations ?? 1),
            ...(counts?.tolerances && { tolerance: counts.tolerances[name] }),
          }) as const,
      ),
    ]),
  );
  const counted = run.microbenchmarks.flatMap(({ id, instructions: counts }): TrendReading[] =>
    counts === undefined
      ? []
      : withSource('microbenchmark', id, [
          { metric: `${id} instructions`, unit: 'per operation', ...lower, value: medianOf(counts), counts },
        ]),
  );
  const further = run.microbenchmarks.flatMap((each) => withSource('microbenchmark', each.id, readFurtherFigures(each)));
  return [
    ...ofBenchmarks,
    ...further,
    ...counted,
    ...run.scenarios
      .filter(({ status }) => status === 'complete')
      .flatMap((each) => withSource('scenario', each.name, ofScenario(each))),
  ];
}

function withSource(kind: 'microbenchmark' | 'scenario', name: string, readings: readonly TrendReading[]): TrendReading[] {
  return readings.map((reading) => ({ ...reading, source: { kind, name } }));
}

function hasReliableTimes(scenario: ScenarioResult): boolean {
  return (
    scenario.lateness === undefined &&
    !reasonsFor(scenario).some((reason) => 'silence' in reason && !isWarning(reason)) &&
    scenario.invalid.length + unexcusedMemberFailures(scenario).length === 0
  );
}

/** Failures can make a run look fast. If it has too many, only the requests that never failed keep their times. */
function ofScenario(scenario: ScenarioResult): TrendReading[] {
  const { name } = scenario;
  const setUp = loadOf(scenario);
  const condition = JSON.stringify([setUp, isLinked(scenario)]);
  // The series of a figure that links do not change continues if they are added or removed.
  const acrossLinks = { condition: JSON.stringify([setUp]) };
  const [isTimed, isFailing] = [hasReliableTimes(scenario), hasTooManyFailures(scenario)];
  const read = (metric: string, unit: TrendUnit, value: number | undefined, more?: Partial<TrendReading>): TrendReading[] => {
    const better = unit === 'per second' ? 'higher' : 'lower';
    return value === undefined ? [] : [{ metric: `${name} ${metric}`, unit, better, value, condition, ...more }];
  };
  const fixed = scenario.routes.filter(({ isFixed }) => isFixed);
  const ofRows = identifyRows(scenario).flatMap((row) => {
    const paths = fixed.flatMap(({ load, method, path }) => (load === row.load ? `${method} ${path}` : []));
    const label = (figure: string): Partial<TrendReading> => ({
      label: `${name} ${row.labelWithPath ?? row.label} ${showFigure(figure)}`,
      otherLabels: [row.label, ...paths].map((each) => `${name} ${each} ${showFigure(figure)}`),
    });
    const hasTimes = isTimed && (!isFailing || (row.kind === 'request' && row.failed === 0));
    const percentiles = COMPARED_PERCENTILES.filter((word) => hasTimes && !restsOnFewSamples(row.timed, word));
    return [
      ...percentiles.flatMap((word) => read(`${row.id} ${word}`, 'ms', row.responseTime?.[word], label(word))),
      ...[...countsOfRow(row)].flatMap(([quantity, { value, samples }]) =>
        read(`${row.id} ${quantity}`, unitOfQuantity(quantity), value, { ...label(quantity), ...acrossLinks, quantity, samples }),
      ),
    ];
  });
  const ofCosts = listRecordedCosts(scenario, isTimed).flatMap(({ metric, unit, value, cost }) =>
    read(metric, unit, value, { ...acrossLinks, cost }),
  );
  if (!isTimed) return [...ofCosts, ...ofRows];
  // The iterations of a script succeed, and come round sooner, if its requests fail quickly.
  const isRateInflated = isFailing && scenario.flows !== undefined;
  const ofSingles = [...listFaultTimes(scenario), ...listRates(scenario)]
    .filter(({ metric }) => metric !== SUCCESSES || !isRateInflated)
    .flatMap(({ metric, unit, value, dependsOnLinks }) => read(metric, unit, value, dependsOnLinks ? {} : acrossLinks));
  return [...ofCosts, ...ofRows, ...ofSingles];
}
