// Names the resource that ran out in a try that did not hold.

import { findGeneratorTrouble, type RatePeriod } from '../../load/generators/saturation.ts';
import { defaultLimits } from '../../load/users/instrument.ts';
import { meanOf } from '../../observe/findings/usage.ts';
import { isUnanswered } from '../../result/parts/subjects.ts';
import type { MachineLimit } from '../../observe/resources/machine-meter.ts';
import type { LimitingResource, RateTry } from '../../result/parts/max-rate.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { isBrokenByLag } from './judge-try.ts';

/** The resource behind each kind of finding that has one. */
const RESOURCES: Readonly<Record<string, LimitingResource['kind']>> = {
  'saturated-cpu': 'cpu',
  'blocked-thread': 'cpu',
  'gc-pauses': 'memory',
  'growing-memory': 'memory',
  'exhausted-pool': 'pool',
  'too-few-workers': 'workers',
  lock: 'lock',
  'slow-statement': 'database',
  'blocking-command': 'database',
  'slow-downstream': 'downstream',
};

/** A member that runs or waits for less than this share of a core is far from any limit of CPU. */
const MIN_WANTED_CORES = 0.3;
/** A thread that waits for this share of its running time loses about as much throughput as the search can resolve. */
const MIN_WAIT_SHARE = 0.1;

/** Whether the resource belongs to the measurement, so that the system's own limit is higher. */
export function isOutsideSystem({ kind }: LimitingResource): boolean {
  return kind === 'generator' || kind === 'busy-machine';
}

export function findLimitingResource(
  tried: RateTry,
  result: ScenarioResult,
  scenario: Pick<ValidScenario, 'operationTimeoutMs' | 'script' | 'warmupMs' | 'totalDurationMs'>,
  machine: MachineLimit | undefined,
): LimitingResource {
  const found = findInDiagnosis(result);
  // No lack of CPU makes a system refuse everything.
  if (result.totals.ok === 0 && !isUnanswered(result.failures)) return found ?? { kind: 'unknown' };
  const { lag, generators = [] } = result.instrument;
  const period = { startMs: scenario.warmupMs, endMs: scenario.totalDurationMs, lagMs: lag.p99 ?? lag.p50 ?? 0 };
  const delay = findGeneratorTrouble({ ...period, slowMs: tried.p99 ?? tried.max }, generators, defaultLimits(scenario));
  const trouble = delay ?? (result.thresholds.some(isBrokenByLag) ? 'its lag broke the threshold' : undefined);
  const ofMachine = trouble !== undefined || mayHaveWaitedForCpu(result, period) ? machine : undefined;
  if (ofMachine?.kind === 'busy-machine') return ofMachine;
  if (trouble !== undefined) return { kind: 'generator', evidence: `the load generator could not keep up (${trouble})` };
  if (tried.breach?.kind === 'dropped') return { kind: 'generator', evidence: 'the load had no free virtual user' };
  // A thread that has run all the time would gain nothing from the generator's share of the machine.
  if (found?.kind === 'cpu') return found;
  return ofMachine ?? found ?? { kind: 'unknown' };
}

/** False only if the members were seen, and each needed little CPU or got it at once. A full machine has then cost them nothing. */
function mayHaveWaitedForCpu(
  { memberResources = [] }: ScenarioResult,
  { startMs, endMs }: Pick<RatePeriod, 'startMs' | 'endMs'>,
): boolean {
  if (memberResources.length === 0) return true;
  const during = [{ fromMs: startMs, toMs: endMs }];
  return memberResources.some((member) => {
    const wait = meanOf(member, 'cpuWait', during);
    if (meanOf(member, 'cpu', during) + wait < MIN_WANTED_CORES) return false;
    return member.figures.cpuWait === undefined || wait >= MIN_WAIT_SHARE * meanOf(member, 'busiestThread', during);
  });
}

function findInDiagnosis({ diagnosis }: ScenarioResult): LimitingResource | undefined {
  for (const { kind, service, headline, minor, pass } of diagnosis?.findings ?? []) {
    const resource = RESOURCES[kind];
    if (resource === undefined || minor === true || pass === 'survey') continue;
    return { kind: resource, ...(service !== undefined && { service }), evidence: headline };
  }
  return undefined;
}
