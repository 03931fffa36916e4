// Derives the scenario of one try from the user's: its loads at a constant rate, after a ramp that warms the system up.

import { availableParallelism } from 'node:os';
import { sum } from '../../../runtime/sum.ts';
import { ScenarioError } from '../../options/options.ts';
import { toTimedScenario } from '../../scenario/passes.ts';
import type { MaxRate } from '../../result/parts/max-rate.ts';
import { defaultGenerators } from '../../scenario/default-generators.ts';
import { resizeLoad, usersForRate, withExecutor } from '../../scenario/load-overrides.ts';
import { parseExpression, parseMetric, type Threshold } from '../../scenario/thresholds.ts';
import { isChecked, type ValidLoad, type ValidSaturation, type ValidScenario } from '../../scenario/valid-scenario.ts';
import { withOverrides } from '../../scenario/validate.ts';
import { isCounted } from '../../scenario/warm-up-length.ts';
import { factsOf } from '../../systems/registry.ts';
import { MAX_VIRTUAL_USERS } from '../../workloads/executors/arrival-rate.ts';
import { rampingArrivalRate } from '../../workloads/executors/ramping-arrival-rate.ts';
import { executorOf } from '../../workloads/executors/registry.ts';
import { usesUpRows } from '../../workloads/users/options.ts';
import { FIRST_RATE } from './options.ts';

/** The warm-up rises from this share of the rate, so that cold code and new connections leave no queue behind. */
const RAMP_START_SHARE = 0.25;
/** A checker's work grows steeply with the operations that overlap, so a checked load gets at most this many added users. */
const MAX_CHECKED_USERS = 64;

export interface TrySize {
  /** Iterations per second of all searched loads together. */
  readonly rate: number;
  /** The first part of the warm-up, in which the rate rises. */
  readonly rampMs: number;
  readonly warmupMs: number;
  readonly measuredMs: number;
}

/**
 * Links that read calls could be the limit themselves, so a search goes without them unless the scenario asks for them.
 * @throws ScenarioError if the scenario has no rate that could be searched for
 */
export function prepareSearch(scenario: ValidScenario): ValidScenario {
  const problems = listSearchProblems(scenario);
  if (problems.length > 0) throw new ScenarioError(problems);
  const { passes, readCalls, countCalls, thresholds } = scenario;
  const wantsCalls = readCalls === true || countCalls === true || thresholds.some(({ selector }) => selector.name === 'calls');
  return passes === undefined && !wantsCalls ? toTimedScenario(scenario) : scenario;
}

function listSearchProblems(scenario: ValidScenario): string[] {
  const problems: string[] = [];
  if (factsOf(scenario.system).hasTests) return [`${scenario.name}: --find-max-rate needs a load, and a test suite has no rate`];
  if (scenario.faults.length > 0 || scenario.nemesis !== undefined)
    problems.push('cannot be used with faults, because a fault would fail a try at any rate. Use a scenario without them');
  if (scenario.passes === 'survey') problems.push('needs the timed pass. Use --passes both or --passes timed');
  const loads = Object.entries(scenario.loads);
  const lastStartMs = Math.max(...loads.map(([, load]) => load.startTimeMs));
  for (const [name, load] of loads) {
    if (usesUpRows(load.inputs))
      problems.push(`repeats the load ${name}, which may use each row of its data only once. Write order: 'in-turn'`);
    else if (loads.length > 1 && (isCounted(load) || load.startTimeMs + load.durationMs <= lastStartMs))
      problems.push(`runs all loads side by side, but the load ${name} may end before the others. Choose loads with --load`);
  }
  return problems.map((problem) => `${scenario.name}: --find-max-rate ${problem}`);
}

/**
 * Returns the loads whose rate is searched. Loads with a rate keep their proportions, and loads of users run unchanged beside them.
 * If no load has a rate, each gets a share by its number of users.
 */
export function shareRate({ loads }: ValidScenario): MaxRate['loads'] {
  const demands = Object.entries(loads).map(([load, each]) => ({ load, ...executorOf(each).demand(each) }));
  const withRate = demands.filter(({ ratePerSecond }) => ratePerSecond !== undefined);
  const searched = withRate.length > 0 ? withRate : demands;
  const weigh = ({ ratePerSecond, users }: (typeof demands)[number]): number => ratePerSecond ?? users;
  return searched.map((each) => ({ load: each.load, share: weigh(each) / sum(searched, weigh) }));
}

/** A constant rate is one that the user trusts the system with. The peak of a ramp may be meant to overload it. */
export function chooseFirstRate({ loads }: ValidScenario): number {
  const constant = Object.values(loads).filter((load) => executorOf(load).isRamp !== true);
  const rate = sum(constant, (load) => executorOf(load).demand(load).ratePerSecond ?? 0);
  return rate > 0 ? rate : FIRST_RATE;
}

/** @param generators replaces the number of threads that the rate would get */
export function toTryScenario(scenario: ValidScenario, size: TrySize, generators?: number): ValidScenario {
  const shares = new Map(shareRate(scenario).map(({ load, share }) => [load, share]));
  const loads: Record<string, ValidLoad> = {};
  for (const [name, load] of Object.entries(scenario.loads)) {
    const share = shares.get(name);
    const resized =
      share === undefined
        ? resizeLoad(name, load, { durationMs: size.warmupMs + size.measuredMs })
        : toConstantRate(load, { ...size, rate: share * size.rate });
    loads[name] = { ...resized, startTimeMs: 0 };
  }
  const thresholds = scenario.thresholds.filter((each) => !isOnKnee(each));
  if (scenario.saturation !== undefined) thresholds.push(toThreshold(scenario.saturation));
  return withOverrides(
    { ...scenario, loads, thresholds, saturation: undefined },
    { warmupMs: size.warmupMs, generators: generators ?? chooseGenerators(scenario, loads) },
  );
}

export function isOnKnee({ selector }: Threshold): boolean {
  return selector.name === 'knee';
}

function toConstantRate(load: ValidLoad, size: TrySize): ValidLoad {
  const { rate, rampMs, warmupMs, measuredMs } = size;
  const { users, ratePerSecond } = executorOf(load).demand(load);
  const maxVUs = chooseUsers(load, size);
  const ownArrivals = ratePerSecond === undefined ? {} : { arrivals: load['arrivals'], retries: load['retries'] };
  return withExecutor(load, rampingArrivalRate.kind, {
    startRate: RAMP_START_SHARE * rate,
    stages: [
      { target: rate, durationMs: rampMs },
      { target: rate, durationMs: warmupMs - rampMs + measuredMs },
    ],
    durationMs: warmupMs + measuredMs,
    timeUnitMs: 1_000,
    preAllocatedVUs: Math.min(maxVUs, Number(load['preAllocatedVUs'] ?? users)),
    maxVUs,
    ...ownArrivals,
    arrivals: ownArrivals.arrivals ?? 'even',
  });
}

function chooseUsers(load: ValidLoad, { rate, warmupMs }: TrySize): number {
  const { users } = executorOf(load).demand(load);
  const needsOwnRows = Object.values(load.inputs?.data ?? {}).some(({ order, per }) => order === 'once' && per === 'user');
  if (needsOwnRows) return users;
  if (isChecked(load.workload)) return Math.max(users, Math.min(MAX_CHECKED_USERS, Math.ceil(rate)));
  // The warm-up lasts about as long as an iteration, so the last term has users for iterations with long pauses.
  return Math.min(MAX_VIRTUAL_USERS, Math.max(users, usersForRate(rate), Math.ceil((2 * rate * warmupMs) / 1_000)));
}

function chooseGenerators(scenario: ValidScenario, loads: ValidScenario['loads']): number {
  const defaultFor = (all: ValidScenario['loads']): number => defaultGenerators(Object.values(all), availableParallelism());
  return scenario.generators === defaultFor(scenario.loads) ? defaultFor(loads) : scenario.generators;
}

function toThreshold({ load, operation, p99Ms }: ValidSaturation): Threshold {
  const metric = `response_time{load:${load}${operation === undefined ? '' : `,operation:${operation}`}}`;
  const threshold = `p(99)<${p99Ms}`;
  const expression = parseExpression(threshold, 'response_time');
  return { metric, threshold, selector: parseMetric(metric), expression, abortOnFail: false, delayAbortEvalMs: 0 };
}
