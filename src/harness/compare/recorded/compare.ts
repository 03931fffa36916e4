// Compares two results. Differences in time are only reported. Wrong responses, failed requests and counts can fail the comparison.

import { formatPercent } from '../../../runtime/numbers.ts';
import { findCrowding, findSurveyCrowding } from '../../observe/findings/usage.ts';
import { COMPARISON_VERSION, type Comparison, type CorrectnessComparison } from '../../result/documents/comparison.ts';
import type { Question } from '../../result/parts/questions.ts';
import type { Microbenchmark, Run, ScenarioResult } from '../../result/schema.ts';
import {
  type ComparedSide,
  type FromRun,
  type Paired,
  pairMicrobenchmarks,
  pairScenarios,
  splitPairs,
} from './choose-results.ts';
import {
  askAboutBenchmark,
  askAboutFiltered,
  askAboutReference,
  askAboutResults,
  askAboutScenario,
  combineVerdicts,
  concludeComparison,
  explainVerdict,
} from './comparison-questions.ts';
import { findLinkedSide, ranOnReference } from './configurations.ts';
import { environmentDifferences } from './environments.ts';
import { growthOf } from '../figures/grown-parts.ts';
import { CLEARLY, CLEARLY_WITHOUT_YARDSTICK, driftOf, judge, type MachineSpeed, withoutChange } from './judge.ts';
import { machineRatio, speedRatio } from './machine-speed.ts';
import {
  compareAllocations,
  compareCounts,
  compareInstructions,
  compareMicrobenchmark,
  compareSized,
  countsMissing,
  mayBeNeighbours,
} from './microbenchmarks.ts';
import { compareProfiles } from './profiles.ts';
import { compareScenario, moreFailuresOf } from './scenarios.ts';
import { acceptSkipped, type ComparisonScope } from './scope.ts';
import { compareSurveys } from './survey-figures.ts';
import { compareClusterFigures } from './cluster-figures.ts';
import { alignUrls } from './align-urls.ts';
import { areSearches } from './max-rates.ts';
import { alignRoutes } from './align-routes.ts';
import type { RecordedTimeRow } from '../../result/documents/recorded-rows.ts';

export function describeNoise(factor: number): string {
  return `Slower times do not fail this command. These runs were recorded separately, so differences below a factor of ${factor} may be noise. To decide them, use the gate.`;
}

/**
 * If response times grew by at least this factor, the comparison lists the parts of a request that got slower. Two runs of the
 * same code often differ by a smaller factor.
 */
const MIN_GROWTH = 1.5;

/** Compares two runs, or all runs of two commits. */
export function compareRuns(before: Run | ComparedSide, after: Run | ComparedSide, scope: ComparisonScope = {}): Comparison {
  const [base, head] = [toSide(before), toSide(after)];
  const scenarios = pairScenarios(base, head).map(withAlignedUrls);
  const benchmarks = pairMicrobenchmarks(base, head);
  const isChosen = ({ name }: { readonly name: string }): boolean => name.includes(scope.filter ?? '');
  const chosen = [...scenarios, ...benchmarks].filter(isChosen);
  const common = chosen.filter((each) => each.base !== undefined && each.head !== undefined);
  // A user who once tried `bench` on BASE has lost no evidence about their own system.
  const skipsReference = common.length > 0 && !head.runs.some((run) => run.scenarios.some(ranOnReference));
  const isLeftOut = ({ name, head: own }: Paired<ScenarioResult>): boolean => {
    const ofBase = base.runs.flatMap((run) => run.scenarios.filter((each) => each.name === name));
    return skipsReference && own === undefined && ofBase.length > 0 && ofBase.every(ranOnReference);
  };
  const ask = (pair: Paired<ScenarioResult>) => (isLeftOut(pair) ? askAboutReference(pair.name) : askAboutScenario(pair, head));
  const { ofRequests, ...figures } = compareFigures(scenarios.filter(isChosen), benchmarks.filter(isChosen));
  const questions = [
    ...[base, head].flatMap(askAboutResults),
    ...scenarios.map((each) => (isChosen(each) ? ask(each) : askAboutFiltered(each.name))),
    ...ofRequests,
    ...benchmarks.flatMap((each) => (isChosen(each) ? askAboutBenchmark(each, head) : askAboutFiltered(each.name))),
  ];
  const [baseRun = base.runs[0], ...moreOfBase] = new Set(common.flatMap((each) => each.base?.run ?? []));
  const [headRun = head.runs[0], ...moreOfHead] = new Set([...common, ...chosen].flatMap((each) => each.head?.run ?? []));
  const machine = machineRatio(baseRun, headRun);
  return concludeComparison(
    {
      schema: 'windtunnel-comparison',
      schemaVersion: COMPARISON_VERSION,
      base: sideOf(baseRun, moreOfBase),
      head: sideOf(headRun, moreOfHead),
      differences: environmentDifferences(baseRun.environment, headRun.environment),
      onTimes: [describeNoise(chooseFactor(baseRun, headRun)), ...describeCrowding(scenarios.filter(isChosen))].join(' '),
      ...(machine !== undefined && { machine }),
      ...figures,
    },
    acceptSkipped(questions, scope.skip),
  );
}

function withAlignedUrls(pair: Paired<ScenarioResult>): Paired<ScenarioResult> {
  if (pair.base === undefined || pair.head === undefined) return pair;
  const { run, ...base } = pair.base;
  return { ...pair, base: { ...alignUrls(base, pair.head), run } };
}

function describeCrowding(pairs: readonly Paired<ScenarioResult>[]): string[] {
  const { both } = splitPairs(pairs);
  const sides = { BASE: both.map(([base]) => base), HEAD: both.map(([, head]) => head) };
  return Object.entries(sides).flatMap(([side, scenarios]) => {
    const shares = scenarios.flatMap((each) => findCrowding(each) ?? findSurveyCrowding(each) ?? []);
    if (shares.length === 0) return [];
    return `Other programs used ${formatPercent(Math.max(...shares))} of the machine during ${side}, so its times may be too high.`;
  });
}

function toSide(side: Run | ComparedSide): ComparedSide {
  return 'runs' in side ? side : { runs: [side] };
}

/** Returns the factor that a change must exceed to be called slower or faster. */
function chooseFactor(base: Run, head: Run): number {
  const isOtherMachine = environmentDifferences(base.environment, head.environment).some(({ matters }) => matters === 'much');
  return isOtherMachine || machineRatio(base, head) === undefined ? CLEARLY_WITHOUT_YARDSTICK : CLEARLY;
}

function judgeBenchmark(
  both: readonly [FromRun<Microbenchmark>, FromRun<Microbenchmark>],
  drift: Comparison['drift'],
): RecordedTimeRow[] {
  const [base, head] = both;
  const machine = machineRatio(base.run, head.run);
  const speed: MachineSpeed | undefined =
    machine === undefined
      ? drift && { ratio: drift.ratio, by: 'benchmarks' }
      : { ratio: speedRatio(base.speed, head.speed) ?? machine, by: 'yardstick' };
  const judged = compareMicrobenchmark(both).map((each) => judge(each, speed, chooseFactor(base.run, head.run)));
  return [
    ...(mayBeNeighbours(both) ? judged.map(withoutChange) : judged),
    ...compareSized(both, chooseFactor(base.run, head.run)),
  ];
}

type ComparedFigures = Omit<Comparison, 'schema' | 'schemaVersion' | 'base' | 'head' | 'differences' | 'onTimes' | 'exit'>;

function compareFigures(
  ofScenarios: readonly Paired<ScenarioResult>[],
  ofMicro: readonly Paired<Microbenchmark>[],
): ComparedFigures & { readonly ofRequests: readonly Question[] } {
  const [scenarios, micro] = [splitPairs(ofScenarios), splitPairs(ofMicro)];
  const drift = driftOf(micro.both.flatMap(compareMicrobenchmark));
  const ofBenchmarks = micro.both.flatMap((both) => judgeBenchmark(both, drift));
  const compared = scenarios.both.map(([one, other]) => {
    const ratio = machineRatio(one.run, other.run);
    const machine: MachineSpeed | undefined = ratio === undefined ? undefined : { ratio, by: 'yardstick' };
    const clearly = chooseFactor(one.run, other.run);
    const aligned = [alignRoutes(one, other), alignRoutes(other, one)] as const;
    return {
      ...compareScenario(one, other, machine, clearly),
      survey: compareSurveys(...aligned, machine, clearly),
      profiles: compareProfiles(...aligned, clearly),
    };
  });
  const counts = micro.both.flatMap(([one, other]) => [
    ...compareCounts([one, other]),
    ...compareInstructions([one, other], [one.run.environment, other.run.environment]),
  ]);
  const correctness = scenarios.both.flatMap(compareCorrectness);
  // Links add time and reveal calls. Neither is a change of the code, and nor are the queues of a higher rate.
  const alike = scenarios.both.filter(([one, other]) => findLinkedSide(one, other) === undefined && !areSearches(one, other));
  const growth = alike.flatMap(([one, other]) => growthOf(one, other, MIN_GROWTH));
  const moreFailures = scenarios.both.flatMap(([one, other]) => moreFailuresOf(one, other));
  const uncounted = scenarios.both.flatMap(([{ name }], at) => (compared[at]?.hasUncounted === true ? name : []));
  const cluster = scenarios.both.flatMap(([one, other]) => compareClusterFigures(one, other));
  const survey = compared.flatMap((each) => each.survey);
  const profiles = compared.flatMap((each) => each.profiles);
  const newFindings = alike.flatMap(newFindingsOf);
  return {
    ofRequests: compared.flatMap(({ questions }) => questions),
    ...(drift !== undefined && { drift }),
    correctness,
    measurements: [...ofBenchmarks, ...compared.flatMap(({ measurements }) => measurements)],
    ...(compared.length > 0 && { requests: compared.flatMap(({ requests }) => requests) }),
    ...(survey.length > 0 && { survey }),
    ...(cluster.length > 0 && { cluster }),
    ...(uncounted.length > 0 && { uncounted }),
    ...(growth.length > 0 && { growth }),
    ...(profiles.length > 0 && { profiles }),
    ...(moreFailures.length > 0 && { moreFailures }),
    ...(newFindings.length > 0 && { newFindings }),
    counts,
    allocations: micro.both.flatMap(compareAllocations),
    onlyInBase: [
      ...micro.onlyInBase,
      ...micro.both.flatMap(([one, other]) => countsMissing(one, other)),
      ...scenarios.onlyInBase,
      ...compared.flatMap((each) => each.onlyInBase),
    ],
    onlyInHead: [
      ...micro.onlyInHead,
      ...micro.both.flatMap(([one, other]) => countsMissing(other, one)),
      ...scenarios.onlyInHead,
      ...compared.flatMap((each) => each.onlyInHead),
    ],
  };
}

function compareCorrectness([base, head]: readonly [ScenarioResult, ScenarioResult]): CorrectnessComparison[] {
  const [before, after] = [combineVerdicts(base), combineVerdicts(head)];
  if (before === after && after !== 'violated') return [];
  const reason = explainVerdict(head);
  return [{ scenario: head.name, base: before, head: after, ...(reason !== undefined && { reason }) }];
}

/**
 * Returns the causes that only HEAD has. Empty if BASE was recorded by a version without findings. A minor loop is no cause, and
 * shows in the counts.
 */
function newFindingsOf([base, head]: readonly [ScenarioResult, ScenarioResult]): NonNullable<Comparison['newFindings']> {
  const [known, found = []] = [base, head].map(({ diagnosis }) => diagnosis?.findings.filter(({ minor }) => minor === undefined));
  // The same loop can be minor in one run only, because that depends on measured times.
  const concluded = new Set(base.diagnosis?.findings.map(({ conclusion }) => conclusion));
  return found
    .filter(({ conclusion }) => conclusion === undefined || !concluded.has(conclusion))
    .filter(({ kind, service }) => known?.every((each) => each.kind !== kind || each.service !== service) === true)
    .map(({ kind, sentence }) => ({ scenario: head.name, kind, sentence }));
}

function sideOf({ id, startedAt, environment: { git } }: Run, others: readonly Run[]): Comparison['base'] {
  return {
    id,
    startedAt,
    ...(git !== undefined && { commit: git.commit, dirty: git.dirty }),
    ...(others.length > 0 && { others: others.map((each) => each.id) }),
  };
}
