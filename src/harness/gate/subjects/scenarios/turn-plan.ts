// Decides whether a scenario can be gated in short turns on systems that keep running, and makes the scenario of one turn.

import { formatRate, plural } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { isOnDistribution } from '../../../load/statistics/thresholds/threshold-samples.ts';
import type { AnyThreshold } from '../../../load/statistics/thresholds/threshold-verdicts.ts';
import { hasShare, isTime } from '../../../result/metric-names.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import type { ScriptThreshold } from '../../../k6/valid-script.ts';
import { namespaceNeeds } from '../../../scenario/namespace-needs.ts';
import type { Threshold } from '../../../scenario/thresholds.ts';
import { isChecked, isFlow, type ValidLoad, type ValidScenario } from '../../../scenario/valid-scenario.ts';
import { factsOf, systemKind } from '../../../systems/registry.ts';
import { hasExecutor } from '../../../workloads/executors/executor-kind.ts';
import { rampingArrivalRate } from '../../../workloads/executors/ramping-arrival-rate.ts';
import { rampingVus } from '../../../workloads/executors/ramping-vus.ts';
import { sharedIterations } from '../../../workloads/executors/shared-iterations.ts';
import type { Ramp } from '../../../workloads/executors/stages.ts';
import { executorOf } from '../../../workloads/executors/registry.ts';
import { usesUpRows } from '../../../workloads/users/options.ts';
import { theLoad } from '../../../result/shown-names.ts';
import type { ScenarioSide } from './scenario-sides.ts';

/** Members' resources are read after a second and at the end. The last reading counts only if it is 0.5 s after the one before. */
const MIN_TURN_MS = 1_600;
const MAX_TURN_MS = 5_000;
const OPERATIONS_PER_TURN = 100;
/** Each iteration of a flow gives a sample of all its requests, so it counts as this many operations. */
const WEIGHT_OF_FLOW = 4;

/**
 * Returns why every round must start the systems anew and run the whole scenario, or undefined if turns measure the same.
 */
export function findRestartReason(scenario: ValidScenario, sides: readonly ScenarioSide[]): string | undefined {
  const { faults, nemesis, hooks, checks, thresholds } = scenario;
  const loads = Object.entries(scenario.loads);
  if (faults.length > 0 || nemesis !== undefined) return 'it has faults';
  for (const { system, systemFolder } of sides) {
    const canRunTwice =
      systemKind(system).canRunTwice?.(system, systemFolder) ?? `its system (${system.kind}) may not run twice at once`;
    if (canRunTwice !== true) return canRunTwice;
  }
  // A scenario's teardown may assert on a whole run. That of a k6 script runs once, after the last turn.
  if (hooks?.teardown === true && scenario.script === undefined) return 'it has a teardown';
  if (hooks?.verify === true) return 'it verifies business rules';
  if (Object.keys(checks).length > 0 || loads.some(([, { workload }]) => isChecked(workload))) return 'it checks correctness';
  const uneven = findUnevenLoad(scenario);
  if (uneven !== undefined) return uneven;
  const whole = thresholds.find((threshold) => !isLeftToComparison(threshold) && !holdsInEveryTurn(threshold));
  const ofScript = scenario.script?.thresholds.find((threshold) => scopeInScript(threshold) === 'run');
  const text = whole ? `${whole.metric} ${whole.threshold}` : ofScript && `${ofScript.metric} ${ofScript.threshold}`;
  return text && `the threshold ${text} is about a whole run`;
}

/** Returns why a load cannot be held at one level for any length of time. Undefined if all loads can. */
export function findUnevenLoad(scenario: ValidScenario): string | undefined {
  const loads = Object.entries(scenario.loads);
  const uneven = loads.find(([, load]) => !isConstant(levelled(load, scenario)) || load.startTimeMs > 0);
  if (uneven !== undefined) return `${theLoad(uneven[0], scenario)} is not constant from start to end`;
  const withRows = loads.find(([, { inputs }]) => usesUpRows(inputs));
  return withRows && `${theLoad(withRows[0], scenario)} uses up its rows of data`;
}

/** Returns the part of a scenario whose single requests can be counted, if there is one. Checked loads need a whole history. */
export function toCountable(scenario: ValidScenario): ValidScenario | undefined {
  const loads = Object.entries(scenario.loads).filter(([, { workload }]) => !isChecked(workload));
  const countable = { ...scenario, loads: Object.fromEntries(loads), faults: [], nemesis: undefined };
  const startsHere = factsOf(scenario.system).comesFrom === 'folder' && namespaceNeeds(countable).length === 0;
  return startsHere && loads.length > 0 ? countable : undefined;
}

/** Says what can judge a threshold of a k6 script: the comparison of the sides, every turn, or only a whole run. */
function scopeInScript({ series: { type }, expression }: ScriptThreshold): 'comparison' | 'turn' | 'run' {
  if (type === 'rate') return 'turn';
  return type === 'trend' || (type === 'counter' && expression.aggregation.kind === 'rate') ? 'comparison' : 'run';
}

function isConstant({ executor }: ValidLoad): boolean {
  return executor === 'constant-arrival-rate' || executor === 'constant-vus';
}

/** Replaces a ramp with a constant load at its mean. Its peak could overload the system for good. */
function levelled(load: ValidLoad, { script, loads }: ValidScenario): ValidLoad {
  if (hasExecutor(load, rampingArrivalRate))
    return { ...load, executor: 'constant-arrival-rate', rate: meanOf(load.startRate, load) };
  if (hasExecutor(load, rampingVus)) return { ...load, executor: 'constant-vus', vus: Math.ceil(meanOf(load.startVUs, load)) };
  // A k6 script without a load in its options runs once for each user, which is too little to compare.
  const runsOnce = hasExecutor(load, sharedIterations) && load.iterations === load.vus;
  return runsOnce && script !== undefined && Object.keys(loads).length === 1 ? { ...load, executor: 'constant-vus' } : load;
}

function meanOf(start: number, { stages, durationMs }: Ramp): number {
  return sum(stages.map((stage, at) => stage.durationMs * ((stages[at - 1]?.target ?? start) + stage.target))) / (2 * durationMs);
}

/** Returns the scenario with the constant loads of its turns, and a sentence for each load that this changes. */
export function withConstantLoads(scenario: ValidScenario): { readonly scenario: ValidScenario; readonly notes: string[] } {
  const loads = Object.entries(scenario.loads).map(([name, load]) => [name, levelled(load, scenario)] as const);
  const notes = loads.flatMap(([name, load]) => {
    const { users, ratePerSecond } = executorOf(load).demand(load);
    const size = ratePerSecond === undefined ? plural(users, 'user') : `${formatRate(ratePerSecond)} iterations a second`;
    return load === scenario.loads[name]
      ? []
      : [`The gate holds ${theLoad(name, scenario)} at ${size}. --restart runs it as written.`];
  });
  return { scenario: { ...scenario, loads: Object.fromEntries(loads), saturation: undefined }, notes };
}

/** Whether a threshold is on a time or a throughput. The gate judges those by comparing the sides. */
export function isLeftToComparison(threshold: AnyThreshold): boolean {
  if ('series' in threshold) return scopeInScript(threshold) === 'comparison';
  const { name, tags } = threshold.selector;
  const { aggregation } = threshold.expression;
  const isThroughput = /^(operations|requests)$/.test(name) && aggregation.kind === 'rate' && (tags.outcome ?? 'ok') === 'ok';
  return isTime(name) || isThroughput;
}

/** Whether a threshold means the same for a turn as for a whole run. A limit on a count does not. */
function holdsInEveryTurn({ selector: { name }, expression: { aggregation } }: Threshold): boolean {
  return hasShare(name) && aggregation.kind === 'rate';
}

/** Returns the length of a turn in milliseconds. Slow arrivals get longer turns. */
export function turnLengthMs({ loads }: ValidScenario): number {
  const perSecond = sum(
    Object.values(loads),
    (load) => (executorOf(load).demand(load).ratePerSecond ?? Infinity) * (isFlow(load.workload) ? WEIGHT_OF_FLOW : 1),
  );
  return Math.round(Math.min(MAX_TURN_MS, Math.max(MIN_TURN_MS, (1_000 * OPERATIONS_PER_TURN) / perSecond)));
}

/** Longest typical operation, and lowest rate, for which a slice of some 200 ms has several whole operations. */
const SLICEABLE = { operationMs: 60, perSecond: 15, utilization: 0.8 };

/** Whether a turn has shown that the operations are short and frequent enough to alternate in slices. */
export function fitsSlices({ loads }: ValidScenario, { loads: played, requests, instrument }: ScenarioResult): boolean {
  // In slices, a generator that limits the load would look half idle, and the run would not say so.
  if ((instrument.utilization ?? 0) > SLICEABLE.utilization) return false;
  const areShort = Object.entries(loads).every(([name, load]) => {
    const { users, ratePerSecond } = executorOf(load).demand(load);
    // The throughput of a closed loop also shows the pauses of its flows.
    const operationMs =
      ratePerSecond === undefined
        ? (1_000 * users) / (played.find((each) => each.load === name)?.okPerSecond ?? 0)
        : requests.find((row) => row.load === name && row.name === undefined)?.p50;
    return operationMs !== undefined && operationMs <= SLICEABLE.operationMs;
  });
  return areShort && sum(played, ({ okPerSecond }) => okPerSecond) >= SLICEABLE.perSecond;
}

/** Returns the scenario with loads of `durationMs`, and without a warm-up. */
export function shortened(scenario: ValidScenario, durationMs: number): ValidScenario {
  const loads = Object.entries(scenario.loads).map(([name, load]): [string, ValidLoad] => [
    name,
    // A long flow may take as much time to finish as it has in the whole scenario.
    { ...load, durationMs, gracefulStopMs: load.gracefulStopMs + Math.max(0, load.durationMs - durationMs) },
  ]);
  // A threshold on times stays, because only then are the samples with its tags kept apart. A script's series do that.
  const thresholds = scenario.thresholds
    .filter((each) => holdsInEveryTurn(each) || isOnDistribution(each))
    .map((threshold) => ({ ...threshold, abortOnFail: false }));
  const script = scenario.script && {
    ...scenario.script,
    thresholds: scenario.script.thresholds
      .filter((threshold) => scopeInScript(threshold) === 'turn')
      .map((threshold) => ({ ...threshold, abortOnFail: false })),
  };
  return { ...scenario, loads: Object.fromEntries(loads), thresholds, script, warmupMs: 0, totalDurationMs: durationMs };
}
