// Builds a hunt's search space from a scenario, and turns a plan back into a scenario.

import { known } from '../../../runtime/assert.ts';
import { CHECK_FAILED } from '../../result/evidence.ts';
import { ScenarioError } from '../../options/options.ts';
import { faultsOf } from '../../scenario/nemesis.ts';
import { mayHideWorker } from '../../scenario/passes.ts';
import type { Variant } from '../../scenario/scenario.ts';
import { validateScenario } from '../../scenario/validate.ts';
import { varied } from '../../scenario/variant.ts';
import { factsOf } from '../../systems/registry.ts';
import { DEFAULT_SHARE } from '../../verdict/limits.ts';
import { ownTemplate, type HuntTarget } from './choices.ts';
import { isStretchable, loadChanges, sizeOf, spanOf } from './loads.ts';
import { durationText } from '../../../runtime/duration.ts';
import { type Choice, type SearchSpace, type Plan, tenths, type TimedFault } from './plan.ts';

export interface SearchSpaceOptions {
  readonly choices: readonly Choice[];
  readonly majorities: boolean;
  /** Duration of each try with drawn faults. Default: the scenario's, within `TRY_MS`. */
  readonly durationMs?: number | undefined;
  /** The scenario's own fault schedule is tried only if it takes at most this long. 0 means never. */
  readonly asWrittenUpToMs: number;
}

/** Range of a try's default duration. Several faults must fit, but many short tries find more than a few long ones. */
const TRY_MS = { least: 30_000, most: 60_000 };
/** Limit on the warm-up. A hunt does not judge response times, so it needs no long warm-up. */
const LONGEST_WARMUP_MS = 2_000;
/** Duration of the load between the warm-up and the first fault, so that the fault has traffic to affect. */
const BASELINE_MS = 1_000;
const RECOVERY_MS = { least: 1_000, most: 5_000 };
/**
 * Minimum duration of a fault. It is longer in a system with elections: there, a fault on the leader counts as effective only if
 * a new leader is elected, which takes time.
 */
const SHORTEST_FAULT_MS = { withElections: 3_000, without: 500 };

export function createSearchSpace(target: HuntTarget, options: SearchSpaceOptions): SearchSpace {
  const { valid } = target;
  const { members, elects } = factsOf(valid.system);
  const spanMs = spanOf(target);
  const isFixed = !isStretchable(target);
  const durationMs = isFixed ? valid.totalDurationMs : (options.durationMs ?? within(tenths(spanMs), TRY_MS));
  const hasOwnFaults = valid.faults.length > 0 || valid.nemesis !== undefined;
  const isWritten = hasOwnFaults && spanMs > 0 && spanMs <= options.asWrittenUpToMs;
  return {
    members,
    loads: Object.fromEntries(Object.entries(valid.loads).map(([name, load]) => [name, sizeOf(load)])),
    choices: options.choices,
    durationMs,
    shortestRunMs: isFixed ? durationMs : 0,
    firstFaultMs: warmupOf(target) + BASELINE_MS,
    recoveryMs: within(valid.recoveryMs, RECOVERY_MS),
    shortestFaultMs: elects === true ? SHORTEST_FAULT_MS.withElections : SHORTEST_FAULT_MS.without,
    lasts: valid.nemesis?.lasts,
    majorities: options.majorities,
    asWritten: isWritten ? (seed) => ({ durationMs: spanMs, faults: ownFaults(target, spanMs, seed) }) : undefined,
    problem: (plan) => problemOf(target, plan),
  };
}

function within(ms: number, { least, most }: { readonly least: number; readonly most: number }): number {
  return Math.min(most, Math.max(least, ms));
}

function warmupOf({ valid }: HuntTarget): number {
  return Math.min(valid.warmupMs, LONGEST_WARMUP_MS);
}

/** Returns the scenario's scheduled faults, plus the random faults that its nemesis draws from the seed. */
function ownFaults(target: HuntTarget, totalDurationMs: number, seed: number): TimedFault[] {
  const { faults, nemesis } = target.valid;
  // Mark each template with its index. Drawn faults copy all fields, so the index identifies their template.
  const marked = nemesis && { ...nemesis, mix: nemesis.mix.map((template, place) => ({ ...template, place })) };
  return faultsOf({ ...target.valid, nemesis: marked, totalDurationMs }, seed)
    .map(({ fault, by }) => {
      const { atMs, durationMs, optional = false } = fault;
      return by === 'scenario'
        ? { ...ownTemplate(target, 'faults', faults.indexOf(fault)), atMs, durationMs, optional }
        : {
            ...ownTemplate(target, 'nemesis.mix', fault['place'] as number),
            atMs: Math.ceil(atMs),
            durationMs: Math.ceil(durationMs),
            optional: true,
          };
    })
    .toSorted((a, b) => a.atMs - b.atMs)
    .map((fault, id) => ({ ...fault, id }));
}

/** Returns the options that a plan changes in the scenario. */
export function variantOf(target: HuntTarget, plan: Plan): Omit<Variant<string>, 'basedOn'> {
  const faults = plan.faults.map(({ written, atMs, durationMs, optional }) => ({
    ...written,
    at: durationText(atMs),
    duration: durationText(durationMs),
    ...(optional && { optional }),
  }));
  const planned = plan.faults.map(({ fault }) => fault);
  const needsSurvey = target.written.passes !== 'combined' && mayHideWorker(target.valid, planned);
  return {
    warmup: durationText(warmupOf(target)),
    warmupLimit: '0s',
    passes: needsSurvey ? 'both' : 'combined',
    loads: loadChanges(target, plan),
    faults: faults as unknown as NonNullable<Variant<string>['faults']>,
    // Operations may fail or be slow. Only wrong results, crashed members and persistent failures count as findings.
    thresholds: { operations_failed: ['rate<1'], ...thresholdsOnChecks(target, plan) },
  };
}

/**
 * Returns the scenario's own thresholds on the rate of checks. Adds one for each load whose requests have the option `check`,
 * because its wrong responses would otherwise count among the failures that a try allows.
 */
function thresholdsOnChecks({ valid }: HuntTarget, { sizes }: Plan): Record<string, string[]> {
  const thresholds: Record<string, string[]> = {};
  for (const { metric, threshold, selector, expression } of valid.thresholds) {
    const isKept = selector.tags.load === undefined || selector.tags.load in sizes;
    if (selector.name === 'checks' && expression.aggregation.kind === 'rate' && isKept)
      (thresholds[metric] ??= []).push(threshold);
  }
  for (const [load, { workload }] of Object.entries(valid.loads))
    if (load in sizes && 'isChecked' in workload && workload.isChecked === true)
      thresholds[`errors{load:${load},code:${CHECK_FAILED}}`] = [`rate<${DEFAULT_SHARE}`];
  return thresholds;
}

function problemOf(target: HuntTarget, plan: Plan): string | undefined {
  const { name, module, basedOn } = target.valid;
  try {
    validateScenario(varied(target.written, { basedOn: name, ...variantOf(target, plan) }, name), name, module, basedOn);
    return undefined;
  } catch (error) {
    if (!(error instanceof ScenarioError)) throw error;
    return known(error.problems[0], 'an error has a problem');
  }
}
