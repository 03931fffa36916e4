// Scenarios as plain data, with defaults and durations in milliseconds, as written to run.json.

import { basename, dirname } from 'node:path';
import type { AnyLoad } from '../workloads/executors/registry.ts';
import type { UntimedFault, ValidFault } from '../faults/fault-kind.ts';
import type { ValidCheck } from '../workloads/checks.ts';
import type { SystemData } from '../systems/system-kind.ts';
import type { ValidClients } from '../workloads/clients/options.ts';
import type { ValidLoadFiles } from '../workloads/users/options.ts';
import type { ValidResilience } from './resilience-options.ts';
import type { Threshold } from './thresholds.ts';
import { type ValidWorkload, workloadKind } from '../workloads/registry.ts';
import type { ValidScript } from '../k6/valid-script.ts';
import type { SlugRoute } from '../result/parts/routes.ts';
import type { ValidBackground } from './background-options.ts';

declare const checked: unique symbol;

/** Name of the temporary module of a scenario that stands in a test. */
export const INLINE_MODULE = 'scenario-of-a-test.mjs';

/** Returns the folder for a scenario's relative paths. `module` is its file, if it has one. */
export function folderOf(module: string | undefined): string {
  return module === undefined || basename(module) === INLINE_MODULE ? process.cwd() : dirname(module);
}

/**
 * Whether a workload has functions. Functions cannot be serialized, so each thread that calls them must load the scenario's
 * module itself.
 */
export function hasFunctions(workload: ValidWorkload): boolean {
  return workloadKind(workload.kind).hasFunctions(workload);
}

/** Returns the names under which a workload's operations appear in statistics, except those that it never schedules. */
export function operationNames(workload: ValidWorkload): string[] {
  return workloadKind(workload.kind).operationNames(workload);
}

export function isChecked({ kind }: ValidWorkload): boolean {
  return workloadKind(kind).checked !== undefined;
}

/** Whether the system stores the workload's data through a built-in client. */
export function keepsData(workload: ValidWorkload): boolean {
  return workloadKind(workload.kind).keepsData?.(workload) === true;
}

/** Whether each operation is a user's function, which names its own steps and has no timeout. */
export function isFlow(workload: ValidWorkload): boolean {
  return workloadKind(workload.kind).isFlow?.(workload) === true;
}

/** Returns the names of workload options that may hold secrets. Their values are hidden in results. */
export function secretOptions({ loads }: Pick<ScenarioData, 'loads'>): string[] {
  return Object.values(loads).flatMap(({ workload }) => workloadKind(workload.kind).secretOptions);
}

/** A validated load. Only its executor knows the options that are not listed here. */
export interface ValidLoad extends AnyLoad {
  readonly workload: ValidWorkload;
  /** The options `data` and `files`. Absent if neither is given. */
  readonly inputs?: ValidLoadFiles;
  /** The option `tags`, with its values as text. */
  readonly userTags?: Readonly<Record<string, string>>;
  /** Number of iterations after which the rows of `data` run out, if they do. Set only in the load generators. */
  readonly rows?: number;
  readonly [option: string]: unknown;
}

export interface ValidRange {
  readonly shortestMs: number;
  readonly longestMs: number;
}

export interface ValidNemesis {
  readonly mix: readonly (UntimedFault & { readonly weight: number })[];
  readonly every: ValidRange;
  readonly lasts: ValidRange;
  /** Seed of the fault schedule. If undefined, the run's seed is used. */
  readonly seed?: number | undefined;
  /** Start of the period for random faults. If undefined, it starts when the warm-up ends. */
  readonly fromMs?: number | undefined;
  /** End of the period for random faults. If undefined, it ends `recovery` before the end of the scenario. */
  readonly untilMs?: number | undefined;
}

export interface ValidSaturation {
  readonly p99Ms: number;
  readonly load: string;
  readonly operation?: string | undefined;
}

export const PASSES = ['both', 'survey', 'timed', 'combined'] as const;
export type Passes = (typeof PASSES)[number];

export interface ScenarioData {
  readonly name: string;
  readonly description: string;
  /** The file of the scenario. Undefined for a scenario that was built in code, without a file. */
  readonly module: string | undefined;
  /** The base scenario's file, if `module` is a variant. The system's paths are relative to the base scenario's file. */
  readonly basedOn?: string | undefined;
  readonly system: SystemData;
  readonly generators: number;
  readonly operationTimeoutMs: number;
  readonly warmupMs: number;
  /**
   * Set if the default warm-up was reduced to 0 because a load has a fixed number of iterations. A system that the run starts is
   * still warmed up before the load.
   */
  readonly skipsWarmupPhase?: true;
  /** Maximum time to wait for response times to stop falling. */
  readonly warmupLimitMs: number;
  readonly recoveryMs: number;
  readonly loads: Readonly<Record<string, ValidLoad>>;
  /** Which hooks the module defines, and the time limit of each. Absent if it defines none. */
  readonly hooks?: {
    readonly setup: boolean;
    readonly teardown: boolean;
    readonly timeoutMs: number;
    readonly verify?: boolean;
    readonly convergeWithinMs?: number;
  };
  readonly clients?: ValidClients | undefined;
  readonly faults: readonly ValidFault[];
  readonly nemesis?: ValidNemesis | undefined;
  readonly saturation?: ValidSaturation | undefined;
  readonly thresholds: readonly Threshold[];
  /** Absent unless loads come from a k6 script. */
  readonly script?: ValidScript | undefined;
  /** The scenario's own checks, without those of its workloads. */
  readonly checks: Readonly<Record<string, ValidCheck>>;
  readonly passes?: Passes | undefined;
  readonly countCalls?: boolean | undefined;
  /**
   * Whether the first users of a checked workload each send their paths to one member. Users that take turns all end up waiting for
   * a member that hangs, so that the others get no load.
   */
  readonly pinsUsers?: boolean | undefined;
  readonly resilience?: ValidResilience | undefined;
  readonly backgroundWork?: ValidBackground | undefined;
  readonly recordDetails?: boolean | undefined;
  readonly readCalls?: boolean | undefined;
  readonly slugs?: readonly SlugRoute[] | undefined;
  readonly preferLinks?: boolean | undefined;
  /** Latest end of the last load, without its graceful stop. */
  readonly totalDurationMs: number;
}

/**
 * Invariants, which `validateScenario` and `withOverrides` ensure:
 * 1. There is a load. Each ends within 24 hours.
 * 2. The warm-up is shorter than the scenario.
 * 3. Faults begin after the warm-up, end within the scenario, and act on members that exist.
 * 4. 1 <= preAllocatedVUs <= maxVUs; ramps rise above 0; vus <= iterations; connections <= amount.
 * 5. Thresholds name loads, operations and faults that exist.
 * 6. The nemesis has room for a fault, whose end comes before the next. At most one wipes a member.
 * 7. The load of a saturation has two or more steps.
 */
export type ValidScenario = ScenarioData & { readonly [checked]: true };

/** Whether a load calls the user's function or client. */
export function runsUserCode({ loads }: Pick<ValidScenario, 'loads'>): boolean {
  return Object.values(loads).some(({ workload }) => isFlow(workload) || 'hasClient' in workload);
}

/** Returns the scenario with another duration. All its loads must be constant, and start at once. */
export function lasting(scenario: ValidScenario, durationMs: number): ValidScenario {
  const loads = Object.entries(scenario.loads).map(([name, load]): [string, ValidLoad] => [name, { ...load, durationMs }]);
  return { ...scenario, loads: Object.fromEntries(loads), totalDurationMs: durationMs };
}
