// Compares two results. Differences in time are only reported. Only wrong responses and exact counts, such as messages, can fail the comparison.

import {
  COMPARISON_VERSION,
  type Comparison,
  type CorrectnessComparison,
  type CountComparison,
  perOperation,
} from '../../result/documents/comparison.ts';
import type { Run, ScenarioResult } from '../../result/schema.ts';
import { environmentDifferences } from './environments.ts';
import { growthOf } from './grown-parts.ts';
import { CLEARLY_WITHOUT_YARDSTICK, driftOf, judge, type MachineSpeed, withoutChange } from './judge.ts';
import { machineRatio, speedRatio } from './machine-speed.ts';
import {
  compareAllocations,
  compareCounts,
  compareInstructions,
  compareMicrobenchmark,
  countsMissing,
  mayBeNeighbours,
} from './microbenchmarks.ts';
import { compareScenario, moreFailuresOf } from './scenarios.ts';
import { EXIT } from '../../../runtime/exit-code.ts';

export const ON_TIMES =
  'Times are reported, never gated: the same code, recorded minutes apart, differs. Slower and faster is only what lies beyond a factor of 2.5, or of 3 without a yardstick.';

/**
 * If response times grew by at least this factor, the comparison lists the parts of a request that got slower. Two runs of the
 * same code often differ by a smaller factor.
 */
const MIN_GROWTH = 1.5;

/** Compares two runs. Both must come from `readRun`, which refuses other schemas. */
export function compareRuns(base: Run, head: Run): Comparison {
  const differences = environmentDifferences(base.environment, head.environment);
  const micro = pair(base.microbenchmarks, head.microbenchmarks, ({ id }) => id);
  const scenarios = pair(base.scenarios, head.scenarios, ({ name }) => name);
  const machine = machineRatio(base, head);
  const whole: MachineSpeed | undefined = machine === undefined ? undefined : { ratio: machine, by: 'yardstick' };
  const clearly =
    machine === undefined || differences.some(({ matters }) => matters === 'much') ? CLEARLY_WITHOUT_YARDSTICK : undefined;
  const related = micro.both.map((both) => ({ both, measurements: compareMicrobenchmark(both) }));
  const drift = driftOf(related.flatMap(({ measurements }) => measurements));
  const ofBenchmarks = related.flatMap(({ both: [one, other], measurements }) => {
    const speed: MachineSpeed | undefined =
      machine === undefined
        ? drift && { ratio: drift.ratio, by: 'benchmarks' }
        : { ratio: speedRatio(one.speed, other.speed) ?? machine, by: 'yardstick' };
    const isDoubtful = mayBeNeighbours([one, other]);
    return measurements.map((each) => judge(each, speed, clearly)).map((each) => (isDoubtful ? withoutChange(each) : each));
  });
  const compared = scenarios.both.map(([one, other]) => compareScenario(one, other, whole, clearly));
  const counts = micro.both.flatMap((both) => [
    ...compareCounts(both),
    ...compareInstructions(both, [base.environment, head.environment]),
  ]);
  const correctness = scenarios.both.flatMap(compareCorrectness);
  const unpaired = head.scenarios.filter((each) => !scenarios.both.some(([, other]) => other === each));
  const lost = [
    ...correctness.filter(({ head: verdict }) => verdict === 'violated').map(lossOf),
    ...unpaired.flatMap(({ name, verdicts }) => (verdicts.correct === 'violated' ? [`${name}: correctness is violated`] : [])),
  ];
  const reasons = [...lost, ...counts.filter(({ verdict }) => verdict === 'more').map(riseOf)];
  const growth = scenarios.both.flatMap(([one, other]) => growthOf(one, other, MIN_GROWTH));
  const moreFailures = scenarios.both.flatMap(([one, other]) => moreFailuresOf(one, other));
  const uncounted = scenarios.both.flatMap(([{ name }], at) => (compared[at]?.hasUncounted === true ? name : []));
  const newFindings = scenarios.both.flatMap(newFindingsOf);
  return {
    schema: 'windtunnel-comparison',
    schemaVersion: COMPARISON_VERSION,
    base: sideOf(base),
    head: sideOf(head),
    differences,
    onTimes: ON_TIMES,
    ...(machine !== undefined && { machine }),
    ...(drift !== undefined && { drift }),
    correctness,
    measurements: [...ofBenchmarks, ...compared.flatMap(({ measurements }) => measurements)],
    ...(compared.length > 0 && { requests: compared.flatMap(({ requests }) => requests) }),
    ...(uncounted.length > 0 && { uncounted }),
    ...(growth.length > 0 && { growth }),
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
    exit: { code: lost.length > 0 ? EXIT.violated : reasons.length > 0 ? EXIT.regression : EXIT.passed, reasons },
  };
}

function compareCorrectness([base, head]: readonly [ScenarioResult, ScenarioResult]): CorrectnessComparison[] {
  const [before, after] = [base.verdicts.correct, head.verdicts.correct];
  if (before === after && after !== 'violated') return [];
  const reasons = head.checks.flatMap(({ verdict, reason }) => (verdict === after && reason !== undefined ? [reason] : []));
  return [{ scenario: head.name, base: before, head: after, ...(reasons.length > 0 && { reason: reasons.join('; ') }) }];
}

/** Returns the findings that only HEAD has. Empty if BASE was recorded by a version without findings. */
function newFindingsOf([base, head]: readonly [ScenarioResult, ScenarioResult]): NonNullable<Comparison['newFindings']> {
  const known = base.diagnosis?.findings;
  return (head.diagnosis?.findings ?? [])
    .filter(({ kind, service }) => known?.every((each) => each.kind !== kind || each.service !== service) === true)
    .map(({ kind, sentence }) => ({ scenario: head.name, kind, sentence }));
}

function lossOf({ scenario, base, head, reason }: CorrectnessComparison): string {
  const verdicts = base === head ? `is ${head} in both results` : `was ${base} and is ${head}`;
  return `${scenario}: correctness ${verdicts}${reason === undefined ? '' : `: ${reason}`}`;
}

function riseOf({ benchmark, count, base, head }: CountComparison): string {
  return `${benchmark}: ${perOperation(base)} ${count} an operation became ${perOperation(head)}`;
}

function sideOf({ id, startedAt, environment: { git } }: Run): Comparison['base'] {
  return { id, startedAt, ...(git !== undefined && { commit: git.commit, dirty: git.dirty }) };
}

/** Pairs items by name, in BASE's order. Repeated names are numbered and paired in order. */
export function pair<T>(base: readonly T[], head: readonly T[], nameOf: (each: T) => string) {
  const named = (all: readonly T[]) => {
    const seen = new Map<string, number>();
    return new Map(
      all.map((each) => {
        const name = nameOf(each);
        const number = (seen.get(name) ?? 0) + 1;
        seen.set(name, number);
        return [number === 1 ? name : `${name} (${number})`, each];
      }),
    );
  };
  const [before, after] = [named(base), named(head)];
  return {
    both: [...before].flatMap(([name, each]) => (after.has(name) ? [[each, after.get(name) as T] as const] : [])),
    onlyInBase: [...before.keys()].filter((name) => !after.has(name)),
    onlyInHead: [...after.keys()].filter((name) => !before.has(name)),
  };
}
