// Turns the user's scenario into the scenarios of the survey and of the rows.

import { known } from '../../../runtime/assert.ts';
import type { Scenario, Variant } from '../../scenario/scenario.ts';
import type { ValidLoad, ValidScenario } from '../../scenario/valid-scenario.ts';
import { MAX_VIRTUAL_USERS } from '../../workloads/executors/arrival-rate.ts';
import { workloadKind } from '../../workloads/registry.ts';
import { durationText, sizeOf } from '../hunt/loads.ts';
import type { Limits, LoadPause, RowPlan } from './row-plan.ts';

export interface ResilienceTarget extends Limits {
  readonly valid: ValidScenario;
  readonly written: Scenario;
  /** The flag --drop-packets. */
  readonly dropsPackets?: boolean;
  /** Operations per second of every load. Default: an open loop's own rate, and otherwise `USUAL_RATE`. */
  readonly rate: number | undefined;
}

/** The time in which a load begins operations. */
export interface LoadWindow {
  readonly startMs: number;
  readonly durationMs: number;
  readonly pause?: LoadPause | undefined;
}

/** Operations per second of a load, or of each choice of a mix. */
export const USUAL_RATE = 10;
/** Longest flow that a run waits for. */
export const MAX_FLOW_MS = 60_000;
const BRIEF_MS = 1_000;
const MAX_USUAL_RATE = 100;
/** A burst has `factor` times the load's rate, within these limits. On a slowed link, it needs about ten connections. */
const BURST = { durationMs: 250, factor: 4, minRate: 80, maxRate: 400 };
/** Options of a load that do not belong to its executor. */
const KEPT = ['workload', 'data', 'files'];

export function surveyVariant(target: ResilienceTarget, windows: Readonly<Record<string, LoadWindow>>): Variant<string> {
  return {
    ...commonOptions(target, 'A healthy run that shows who connects to whom.'),
    warmup: '0s',
    loads: mapLoads(target, (name) => known(windows[name], `${name} has a window`), MAX_FLOW_MS),
    faults: [],
    thresholds: {},
    recordDetails: true,
  };
}

/**
 * Operations and checks may fail during the failure. The run's verdict still demands that they work again afterwards.
 * @param onlyLoad the one load that lasts. The others end within the first moments
 */
export function rowVariant(
  target: ResilienceTarget,
  id: string,
  plan: RowPlan,
  { flowMs, hasChecks }: { readonly flowMs: number; readonly hasChecks: boolean },
  onlyLoad?: string,
): Variant<string> {
  const windowOf = (load: string): LoadWindow =>
    (onlyLoad ?? load) === load
      ? { startMs: 0, durationMs: plan.durationMs, pause: plan.pause }
      : { startMs: 0, durationMs: BRIEF_MS };
  return {
    ...commonOptions(target, `The row ${id} of windtunnel resilience.`),
    recovery: durationText(plan.allowedRecoveryMs),
    warmup: durationText(plan.limits.warmupMs),
    ...(target.valid.countCalls === true && { countCalls: false }),
    ...plan.options,
    loads: mapLoads(target, windowOf, flowMs),
    faults: plan.faults as unknown as NonNullable<Variant<string>['faults']>,
    thresholds: { operations_failed: ['rate<1'], ...(hasChecks && { checks: ['rate>=0'] }) },
  };
}

function commonOptions({ valid, timeoutMs, recoveryMs }: ResilienceTarget, purpose: string) {
  return {
    basedOn: known(valid.module, 'the scenario is a module'),
    description: `${purpose} ${valid.description}`,
    operationTimeout: durationText(timeoutMs),
    recovery: durationText(recoveryMs),
    warmupLimit: '0s',
    ...(valid.system.kind !== 'processes' && { preferLinks: true }),
  };
}

function mapLoads(target: ResilienceTarget, windowOf: (load: string) => LoadWindow, flowMs: number) {
  return Object.fromEntries(
    Object.entries(target.valid.loads).map(([name, load]) => {
      const window = windowOf(name);
      const { startMs } = window;
      const removed = Object.keys(target.written.loads[name] ?? {}).filter((option) => !KEPT.includes(option));
      const longestMs = target.timeoutMs + flowMs + 1_000;
      const changes = {
        ...Object.fromEntries(removed.map((option) => [option, undefined])),
        ...executorOptions(load, target.rate, longestMs, window),
        ...(startMs > 0 && { startTime: durationText(startMs) }),
        gracefulStop: durationText(longestMs),
      };
      return [name, changes];
    }),
  );
}

/**
 * Makes a load an open loop at a constant rate. The users of a closed loop would all wait for the operation that hangs, and send
 * no other. A load whose users each need a row of data keeps its number of users.
 */
function executorOptions(load: ValidLoad, givenRate: number | undefined, longestMs: number, { durationMs, pause }: LoadWindow) {
  const { size, isOpen } = sizeOf(load);
  const duration = durationText(durationMs);
  if (hasUniqueUsers(load)) return { executor: 'constant-vus', vus: isOpen ? load['maxVUs'] : size, duration };
  const choices = workloadKind(load.workload.kind).choices?.(load.workload).length ?? 1;
  const rate = givenRate ?? (isOpen ? size : Math.min(MAX_USUAL_RATE, USUAL_RATE * choices));
  const maxVUs = Math.min(MAX_VIRTUAL_USERS, Math.ceil((2 * rate * longestMs) / 1_000));
  const preAllocatedVUs = Math.min(Math.ceil(rate), maxVUs);
  if (pause === undefined) return { executor: 'constant-arrival-rate', rate, preAllocatedVUs, maxVUs, duration };
  const burstRate = Math.max(rate, BURST.minRate, Math.min(BURST.maxRate, BURST.factor * rate));
  const levels = [
    [rate, pause.burstMs],
    [burstRate, BURST.durationMs],
    [0, pause.resumeMs - pause.burstMs - BURST.durationMs],
    [rate, durationMs - pause.resumeMs],
  ] as const;
  return {
    executor: 'ramping-arrival-rate',
    // A stage without a duration is a jump.
    stages: levels.flatMap(([target, ms]) => [0, ms].map((each) => ({ target, duration: durationText(each) }))),
    preAllocatedVUs,
    maxVUs: Math.min(MAX_VIRTUAL_USERS, maxVUs + Math.ceil((burstRate * BURST.durationMs) / 1_000)),
  };
}

/** Whether each user needs a row of data of its own. Such a load stays a closed loop, and cannot pause. */
export function hasUniqueUsers(load: ValidLoad): boolean {
  return Object.values(load.inputs?.data ?? {}).some(({ order, per }) => order === 'once' && per === 'user');
}
