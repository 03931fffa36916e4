// Turns the user's scenario into the scenarios of the survey and of the rows.

import { known } from '../../../runtime/assert.ts';
import type { Effect } from '../../result/parts/ledger.ts';
import type { BackgroundOptions } from '../../scenario/background-options.ts';
import type { Scenario, Variant } from '../../scenario/scenario.ts';
import type { ValidLoad, ValidScenario } from '../../scenario/valid-scenario.ts';
import { MAX_VIRTUAL_USERS } from '../../workloads/executors/arrival-rate.ts';
import { workloadKind } from '../../workloads/registry.ts';
import { sizeOf } from '../hunt/loads.ts';
import { durationText } from '../../../runtime/duration.ts';
import type { Limits, LoadShape, RowPlan } from './row-plan.ts';
import { USUAL_RATE } from '../../inputs/inputs.ts';

export interface ResilienceTarget extends Limits {
  readonly valid: ValidScenario;
  readonly written: Scenario;
  /** Operations per second of every load. Default: each load's own rate. */
  readonly rate: number | undefined;
  /** Set if the command has written the loads, so that their rates are not the user's choice. */
  readonly hasGeneratedLoads?: boolean;
  /** The flag --drop-packets. */
  readonly dropsPackets?: boolean;
  /** Longest wait for background work after a load, if the user has chosen it. */
  readonly drainTimeoutMs?: number | undefined;
}

/** The time for which a load begins operations, and its rates. */
export interface LoadWindow extends LoadShape {
  readonly durationMs: number;
}

/** Longest flow that a run waits for. */
export const MAX_FLOW_MS = 60_000;
const BRIEF_MS = 1_000;
const MAX_USUAL_RATE = 100;
/** Common SDKs make three or four attempts. With four, a plain queue drains at any load below a quarter of its capacity. */
export const RETRIES = 3;
const MAX_PREPARED_USERS = 500;
/** Options of a load that do not belong to its executor. */
const KEPT = ['workload', 'data', 'files'];

export function surveyVariant(target: ResilienceTarget, window: LoadWindow): Variant<string> {
  return {
    ...commonOptions(target, 'A healthy run that shows who connects to whom.'),
    warmup: '0s',
    loads: mapLoads(target, () => window, MAX_FLOW_MS),
    faults: [],
    thresholds: {},
    backgroundWork: limitDrain(target),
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
  { flowMs, hasChecks, effects }: { readonly flowMs: number; readonly hasChecks: boolean; readonly effects: readonly Effect[] },
  onlyLoad?: string,
): Variant<string> {
  const windowOf = (load: string): LoadWindow =>
    (onlyLoad ?? load) === load ? { durationMs: plan.durationMs, ...plan.load } : { durationMs: BRIEF_MS };
  return {
    ...commonOptions(target, `The failure test ${id} of windtunnel resilience.`),
    operationTimeout: durationText(plan.load.giveUpMs ?? target.timeoutMs),
    recovery: durationText(plan.allowedRecoveryMs),
    warmup: durationText(plan.limits.warmupMs),
    backgroundWork: { ...limitDrain(target), effects },
    ...plan.options,
    loads: mapLoads(target, windowOf, flowMs),
    faults: plan.faults as unknown as NonNullable<Variant<string>['faults']>,
    thresholds: { operations_failed: ['rate<1'], ...(hasChecks && { checks: ['rate>=0'] }) },
  };
}

function limitDrain({ drainTimeoutMs }: ResilienceTarget): BackgroundOptions {
  return drainTimeoutMs === undefined ? {} : { drainTimeout: durationText(drainTimeoutMs) };
}

function commonOptions({ valid, timeoutMs, recoveryMs }: ResilienceTarget, purpose: string) {
  return {
    basedOn: known(valid.module, 'the scenario is a module'),
    description: `${purpose} ${valid.description}`,
    operationTimeout: durationText(timeoutMs),
    recovery: durationText(recoveryMs),
    warmupLimit: '0s',
    ...(valid.slugs !== undefined && { slugs: valid.slugs }),
    ...(valid.countCalls === true && { countCalls: false }),
    ...(valid.passes !== undefined && { passes: 'combined' as const }),
    ...(valid.system.kind !== 'processes' && { preferLinks: true }),
  };
}

function mapLoads(target: ResilienceTarget, windowOf: (load: string) => LoadWindow, flowMs: number) {
  return Object.fromEntries(
    Object.entries(target.valid.loads).map(([name, load]) => {
      const window = windowOf(name);
      const removed = Object.keys(target.written.loads[name] ?? {}).filter((option) => !KEPT.includes(option));
      const longestMs = target.timeoutMs + flowMs + 1_000;
      const changes = {
        ...Object.fromEntries(removed.map((option) => [option, undefined])),
        ...executorOptions(load, surveyRate(load, target), window.rates?.[name], longestMs, window),
        gracefulStop: durationText(longestMs),
      };
      return [name, changes];
    }),
  );
}

/**
 * Makes a load an open loop. The users of a closed loop would all wait for the operation that hangs, and send
 * no other. A load whose users each need a row of data keeps its number of users.
 */
function executorOptions(
  load: ValidLoad,
  lightRate: number,
  wantedRate: number | undefined,
  longestMs: number,
  window: LoadWindow,
) {
  const { size, isOpen } = sizeOf(load);
  const { durationMs, changes = [], giveUpMs } = window;
  const duration = durationText(durationMs);
  if (hasUniqueUsers(load)) return { executor: 'constant-vus', vus: isOpen ? load['maxVUs'] : size, duration };
  const rate = wantedRate ?? lightRate;
  const rampMs = rate > lightRate ? (window.rampMs ?? 0) : 0;
  const levels = [{ atMs: rampMs, target: rate }, ...changes.map((change) => ({ atMs: change.atMs, target: change.rate(rate) }))];
  const retries = giveUpMs === undefined ? 0 : RETRIES;
  const peakRate = (1 + retries) * Math.max(...levels.map(({ target }) => target));
  const maxVUs = Math.min(MAX_VIRTUAL_USERS, Math.ceil((2 * peakRate * longestMs) / 1_000));
  // Loading the users of a script in the middle of an overload would make the generator late.
  const waiting = Math.min(MAX_PREPARED_USERS, (peakRate * (giveUpMs ?? 0)) / 1_000);
  const users = {
    preAllocatedVUs: Math.min(Math.ceil(Math.max(rate, waiting)), maxVUs),
    maxVUs,
    ...(retries > 0 && { retries }),
  };
  if (rampMs === 0 && changes.length === 0) return { executor: 'constant-arrival-rate', rate, ...users, duration };
  // A stage without a duration is a jump.
  const stages = levels.flatMap(({ atMs, target }, at) =>
    [at === 0 ? rampMs : 0, (levels[at + 1]?.atMs ?? durationMs) - atMs].map((ms) => ({ target, duration: durationText(ms) })),
  );
  return { executor: 'ramping-arrival-rate', ...(rampMs > 0 && { startRate: lightRate }), stages, ...users };
}

/** Returns the rate of a load in the survey. The rate of a closed loop is not known before it. */
export function surveyRate(load: ValidLoad, { rate }: Pick<ResilienceTarget, 'rate'>): number {
  const { size, isOpen } = sizeOf(load);
  const choices = workloadKind(load.workload.kind).choices?.(load.workload).length ?? 1;
  return rate ?? (isOpen ? size : Math.min(MAX_USUAL_RATE, USUAL_RATE * choices));
}

/** Whether each user needs a row of data of its own. Such a load stays a closed loop, and cannot pause. */
export function hasUniqueUsers(load: ValidLoad): boolean {
  return Object.values(load.inputs?.data ?? {}).some(({ order, per }) => order === 'once' && per === 'user');
}
