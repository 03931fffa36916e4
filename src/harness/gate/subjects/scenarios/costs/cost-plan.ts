// Derives the two short scenarios with which the gate counts a cluster's costs. One has the load without faults, and then single
// operations. The other repeats the faults in one running system, which is far cheaper than a new system for each.

import { sum } from '../../../../../runtime/sum.ts';
import type { ValidFault } from '../../../../faults/fault-kind.ts';
import { faultKind } from '../../../../faults/kinds/registry.ts';
import { harmsSyncedData } from '../../../../faults/kinds/together.ts';
import { endOf, groupOverlapping } from '../../../../faults/scheduling/in-turn.ts';
import { listReplicas } from '../../../../observe/costs/cluster.ts';
import { executorOf } from '../../../../workloads/executors/registry.ts';
import { aimOf, classifyFault, describeOptions } from '../../../../observe/costs/fault-names.ts';
import { listLimitedCounters } from '../../../../observe/costs/own-counters.ts';
import { faultsOf } from '../../../../scenario/nemesis.ts';
import { shortenLoads } from '../../../../scenario/passes.ts';
import { lasting, type ValidScenario } from '../../../../scenario/valid-scenario.ts';
import { findUnevenLoad, withConstantLoads } from '../turn-plan.ts';

const WARM_UP_MS = 1_000;
/** The load before the first fault shows which member gets the requests. */
const LEAD_MS = 1_000;
/** A recovery gets shorter until the faults fit so many times. With a second system, that gives the rank test its six samples. */
const WANTED_REPEATS = 3;
const MAX_REPEATS = 4;
/** Faults that take up to this share of their time come twice. That is three faults of 3 s. */
const MAX_DOUBLED_SHARE = 0.75;
const MIN_RECOVERY_MS = 2_500;
/** The load ends with the last recovery. Slow restarts may delay that up to this multiple of the planned time. */
const MAX_STRETCH = 3;

/** Faults that overlap, with times from the start of the first. */
export interface FaultGroup {
  readonly faults: readonly ValidFault[];
  readonly lengthMs: number;
  readonly isRepeatable: boolean;
}

export interface FaultPlan {
  readonly groups: readonly FaultGroup[];
  readonly recoveryMs: number;
  /** The time that the groups may take together. */
  readonly limitMs: number;
}

/** Returns the scenario with `loadMs` of load after a warm-up, and without faults. Uneven loads are only shortened. */
export function planCalmRun(scenario: ValidScenario, loadMs: number): ValidScenario {
  const plain = withoutJudgement(scenario);
  if (findUnevenLoad(scenario) === undefined) return lasting(plain, WARM_UP_MS + loadMs);
  const loads = shortenLoads(Object.entries(plain.loads));
  const totalDurationMs = Math.max(...Object.values(loads).map((load) => load.startTimeMs + load.durationMs));
  return { ...plain, loads, totalDurationMs, warmupMs: 0 };
}

/**
 * Each fault keeps its length, because only the user knows what it must outlast: a failure detector, a lease or a backoff.
 * @param limitMs the time for all repetitions
 */
export function planFaults(scenario: ValidScenario, seed: number, limitMs: number): FaultPlan {
  const planned = faultsOf(scenario, seed);
  const { scenario: named = [], nemesis: drawn = [] } = Object.groupBy(planned, ({ by }) => by);
  const oneOfEach = new Map(drawn.toReversed().map(({ fault }) => [classifyFault(aimOf(fault), []), fault]));
  const groups = distinct([
    ...groupFaults(named.map(({ fault }) => fault)),
    ...[...oneOfEach.values()].flatMap((each) => groupFaults([each])),
  ]);
  const wantedMs = limitMs / WANTED_REPEATS;
  const fittingMs = (wantedMs - cycleMs(groups, 0)) / Math.max(1, groups.length);
  const recoveryMs = Math.floor(Math.min(scenario.recoveryMs, Math.max(fittingMs, MIN_RECOVERY_MS)));
  return { groups, recoveryMs, limitMs };
}

/**
 * Returns the scenario that repeats the plan's faults. Those that cannot be repeated come last.
 * @param minRepeats applies even if the repetitions then exceed the plan's time
 * @param maxRecoveryMs a recovery goes on up to this time while the system has not recovered
 */
export function planFaultRun(
  scenario: ValidScenario,
  { groups, recoveryMs, limitMs }: FaultPlan,
  minRepeats = 1,
  maxRecoveryMs = recoveryMs,
): ValidScenario {
  const { repeated = [], single = [] } = Object.groupBy(groups, ({ isRepeatable }) => (isRepeatable ? 'repeated' : 'single'));
  const fitting = Math.floor((limitMs - cycleMs(single, recoveryMs)) / cycleMs(repeated, recoveryMs));
  // One sample is often far off by chance, and the look that would correct it takes longer than a second repeat.
  const fewest = cycleMs(groups, recoveryMs) <= MAX_DOUBLED_SHARE * limitMs ? 2 : 1;
  const repeats = repeated.length === 0 ? 0 : Math.min(MAX_REPEATS, Math.max(minRepeats, fewest, fitting));
  const faults: ValidFault[] = [];
  let atMs = WARM_UP_MS + LEAD_MS;
  for (const group of [...Array.from({ length: repeats }, () => repeated).flat(), ...single]) {
    // A fault is skipped if a member has not come back from the one before.
    for (const fault of group.faults) faults.push({ ...fault, atMs: atMs + fault.atMs, optional: true });
    atMs += group.lengthMs + recoveryMs;
  }
  const played = lasting(withoutJudgement(scenario), MAX_STRETCH * atMs + faults.length * (maxRecoveryMs - recoveryMs));
  // Each member needs a user of its own, or an outage would depend on which members have one.
  const members = listReplicas(scenario).length;
  const pinsUsers = Object.values(played.loads).every((load) => executorOf(load).demand(load).users >= members);
  return { ...played, faults, recoveryMs: maxRecoveryMs, pinsUsers };
}

/** The checkers stay. Of the thresholds, only those on counters stay, because they select the counters. */
function withoutJudgement(given: ValidScenario): ValidScenario {
  const { scenario } = withConstantLoads(given);
  const { hooks, script } = scenario;
  const thresholds = scenario.thresholds.filter((each) => listLimitedCounters({ thresholds: [each] }).length > 0);
  return {
    ...scenario,
    warmupMs: WARM_UP_MS,
    warmupLimitMs: 0,
    faults: [],
    nemesis: undefined,
    readCalls: false,
    countCalls: undefined,
    recordDetails: undefined,
    thresholds: thresholds.map((each) => ({ ...each, abortOnFail: false })),
    ...(hooks && { hooks: { setup: hooks.setup, teardown: hooks.teardown, timeoutMs: hooks.timeoutMs } }),
    ...(script && { script: { ...script, thresholds: [], outputs: [] } }),
  };
}

function groupFaults(faults: readonly ValidFault[]): FaultGroup[] {
  return groupOverlapping(faults).map((all) => {
    const startMs = Math.min(...all.map(({ atMs }) => atMs));
    return {
      faults: all.map((fault) => ({ ...fault, atMs: fault.atMs - startMs })),
      lengthMs: Math.max(...all.map(endOf)) - startMs,
      isRepeatable: all.every(isRepeatable),
    };
  });
}

function isRepeatable(fault: ValidFault): boolean {
  const kind = faultKind(fault.kind);
  const mayEndMember = (kind.excuses?.(fault) ?? []).length > 0;
  return !harmsSyncedData(fault) && !kind.needs.includes('membership') && !mayEndMember;
}

function distinct(groups: readonly FaultGroup[]): FaultGroup[] {
  const describe = ({ faults }: FaultGroup): string =>
    JSON.stringify(faults.map((each) => [each.atMs, each.target, describeOptions(each)]));
  return groups.filter(
    (group, at) => !group.isRepeatable || groups.findIndex((each) => describe(each) === describe(group)) === at,
  );
}

function cycleMs(groups: readonly FaultGroup[], recoveryMs: number): number {
  return sum(groups, ({ lengthMs }) => lengthMs + recoveryMs);
}
