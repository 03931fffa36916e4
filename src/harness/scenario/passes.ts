// Derives the scenarios of the two passes from the user's: the survey, which reads calls, and the timed pass, which measures times.

import type { UntimedFault } from '../faults/fault-kind.ts';
import { SCRIPT_FLAGS, scriptFlagsOf } from '../k6/given-variables.ts';
import type { LedgerResult } from '../result/parts/ledger.ts';
import { factsOf } from '../systems/registry.ts';
import { checksWorkUnderFaults, reliesOnCounts } from './expected-effects.ts';
import { needsLinks } from './fault-needs.ts';
import { resizeLoad } from './load-overrides.ts';
import { isChecked, type ScenarioData, type ValidLoad, type ValidScenario } from './valid-scenario.ts';

/** Longest time for which a load runs in the survey, after the single requests. It shows locks and pools. */
const SURVEY_LOAD_MS = 4_000;

/** Turns off the outputs and the console of a k6 script, which belong to the timed pass. */
const NO_SCRIPT_OUTPUT = { K6_OUT: '', K6_CONSOLE_OUTPUT: '', K6_LOG_OUTPUT: 'none' };

/** A worker needs a service that gets the requests, and a queue. */
const MIN_SERVICES_WITH_WORKER = 3;

export function withDefaultPasses(scenario: ScenarioData): ScenarioData {
  const { passes, faults, nemesis } = scenario;
  const needsSurvey = passes === undefined && mayHideWorker(scenario, [...faults, ...(nemesis?.mix ?? [])]);
  return needsSurvey ? { ...scenario, passes: 'both' } : scenario;
}

/** Whether the faults act on the switch. That shows no calls, so only a survey would notice a worker whose jobs they lose. */
export function mayHideWorker(scenario: ScenarioData, faults: readonly UntimedFault[]): boolean {
  if (scenario.readCalls === false || !usesSwitchByDefault(scenario) || !faults.some(needsLinks)) return false;
  return reliesOnCounts(scenario) && factsOf(scenario.system).services.length >= MIN_SERVICES_WITH_WORKER;
}

function usesSwitchByDefault({ system, preferLinks }: ScenarioData): boolean {
  if (system.kind !== 'containers' && system.kind !== 'compose-file') return false;
  return preferLinks !== true && !('network' in system && system.network !== undefined);
}

/** Whether the scenario starts a system for the survey alone. */
export function hasSurveyPass({ passes }: Pick<ScenarioData, 'passes'>): boolean {
  return passes === 'both' || passes === 'survey';
}

export function passProblems(scenario: ScenarioData): string[] {
  return hasSurveyPass(scenario) && Object.values(scenario.loads).every(({ workload }) => isChecked(workload))
    ? [
        `passes is '${scenario.passes}', but the survey skips loads that check consistency, and there is no other load. Use --passes timed`,
      ]
    : [];
}

/** Returns the scenario of the survey. It has short loads, and no faults, checkers, warm-up or thresholds on times. */
export function toSurveyScenario(scenario: ValidScenario, operationTimeoutMs = scenario.operationTimeoutMs): ValidScenario {
  const { hooks, script } = scenario;
  const loads = shortenLoads(Object.entries(scenario.loads).filter(([, { workload }]) => !isChecked(workload)));
  return {
    ...scenario,
    loads,
    operationTimeoutMs,
    totalDurationMs: Math.max(...Object.values(loads).map(endMsOf)),
    warmupMs: 0,
    warmupLimitMs: 0,
    faults: [],
    nemesis: undefined,
    saturation: undefined,
    checks: {},
    countCalls: undefined,
    recordDetails: undefined,
    thresholds: scenario.thresholds.filter(isOnCalls),
    ...(hooks && { hooks: { setup: hooks.setup, teardown: hooks.teardown, timeoutMs: hooks.timeoutMs } }),
    ...(script && { script: { ...script, thresholds: [], outputs: [], variables: silenceScript() } }),
  };
}

/**
 * Returns the scenario of the timed pass. It reads calls only to count background work: for a threshold on `drain_time`, or because
 * faults may lose or repeat that work. Otherwise its services connect directly, unless a fault needs links.
 * @param ofSurvey the survey's ledger, if there was a survey and it found background work
 */
export function toTimedScenario(scenario: ValidScenario, ofSurvey?: LedgerResult): ValidScenario {
  const thresholds = scenario.thresholds.filter((each) => hasSurveyPass(scenario) || !isOnCalls(each));
  const limitsDrainTime = thresholds.some(({ selector }) => selector.name === 'drain_time');
  const readCalls = scenario.readCalls !== false && (limitsDrainTime || checksWorkUnderFaults(scenario, ofSurvey));
  return { ...scenario, thresholds, readCalls, countCalls: undefined };
}

/** Returns the variables of the survey's generators. A script's flags override its other settings. */
function silenceScript(): Record<string, string> {
  const flags = scriptFlagsOf(process.env);
  return { [SCRIPT_FLAGS]: JSON.stringify({ ...flags, variables: { ...flags.variables, ...NO_SCRIPT_OUTPUT } }) };
}

function isOnCalls({ selector }: ValidScenario['thresholds'][number]): boolean {
  return selector.name === 'calls';
}

/** A load that began after the end of another still does, because it may need that load's data. */
export function shortenLoads(loads: readonly (readonly [string, ValidLoad])[]): Record<string, ValidLoad> {
  const short = new Map<ValidLoad, ValidLoad>();
  for (const [name, load] of loads.toSorted(([, a], [, b]) => a.startTimeMs - b.startTimeMs)) {
    const earlier = [...short].filter(([whole]) => endMsOf(whole) <= load.startTimeMs);
    const resized = load.durationMs > SURVEY_LOAD_MS ? resizeLoad(name, load, { durationMs: SURVEY_LOAD_MS }) : load;
    short.set(load, { ...resized, startTimeMs: Math.max(0, ...earlier.map(([, each]) => endMsOf(each))) });
  }
  return Object.fromEntries(loads.map(([name, load]) => [name, short.get(load) ?? load]));
}

function endMsOf({ startTimeMs, durationMs }: ValidLoad): number {
  return startTimeMs + durationMs;
}
