// Types for the plan of a try (one run of the hunt), and for the search space from which plans are drawn.

import type { UntimedFault } from '../../faults/fault-kind.ts';
import type { Member } from '../../systems/running-system.ts';

/** A fault without its times. */
export interface Template {
  /** The validated fault, with defaults applied and durations in milliseconds. */
  readonly fault: UntimedFault;
  /** The same fault as it is written in a scenario file. */
  readonly written: Readonly<Record<string, unknown>>;
}

export interface TimedFault extends Template {
  /** Identifies the fault within its plan. Does not change when the plan is shrunk. */
  readonly id: number;
  readonly atMs: number;
  readonly durationMs: number;
  readonly optional: boolean;
}

/** The plan of one try. Faults are sorted by start time. */
export interface Plan {
  readonly seed: number;
  readonly durationMs: number;
  /** The loads that run, by name. The value is the load's size: its number of users, or its operations per second. */
  readonly sizes: Readonly<Record<string, number>>;
  readonly faults: readonly TimedFault[];
}

export interface LoadSize {
  /** Users of a closed loop, or operations per second of an open one. */
  readonly size: number;
  readonly least: number;
  readonly isOpen: boolean;
}

export interface Choice {
  readonly kind: string;
  readonly weight: number;
  /** The possible faults of this kind, at least one. */
  readonly templates: readonly Template[];
}

/** The facts about a scenario that drawing and shrinking need. */
export interface SearchSpace {
  readonly members: readonly Member[];
  readonly loads: Readonly<Record<string, LoadSize>>;
  readonly choices: readonly Choice[];
  /** Duration of a try with drawn faults. */
  readonly durationMs: number;
  readonly shortestRunMs: number;
  /** Earliest start of a fault. */
  readonly firstFaultMs: number;
  /** Time in which the system may recover, between faults and after the last one. */
  readonly recoveryMs: number;
  readonly shortestFaultMs: number;
  /** Range of a fault's duration. Set only if the scenario's nemesis (its generator of random faults) gives one. */
  readonly lasts?: { readonly shortestMs: number; readonly longestMs: number } | undefined;
  /** Whether a member may be killed while another one is dead. */
  readonly majorities: boolean;
  /** Returns the scenario's own fault schedule and duration for a seed. Absent if the hunt does not run that schedule. */
  readonly asWritten?: ((seed: number) => Pick<Plan, 'faults' | 'durationMs'>) | undefined;
  /** Returns why a plan gives an invalid scenario, or undefined if it is valid. */
  problem(plan: Plan): string | undefined;
}

export function endOf({ atMs, durationMs }: Pick<TimedFault, 'atMs' | 'durationMs'>): number {
  return atMs + durationMs;
}

/** Rounds to a tenth of a second, so that people can read a schedule. */
export function tenths(ms: number): number {
  return Math.round(ms / 100) * 100;
}
