// What a hunt varies between its tries, and the bounds within which it does.

import type { UntimedFault } from '../../faults/fault-kind.ts';
import type { Member } from '../../systems/running-system.ts';

/** A fault without its times. */
export interface Template {
  /** With defaults, and with durations in milliseconds. */
  readonly fault: UntimedFault;
  /** As a scenario file has it. */
  readonly written: Readonly<Record<string, unknown>>;
}

export interface TimedFault extends Template {
  /** Tells the faults of a plan apart, and stays while the plan is shrunk. */
  readonly id: number;
  readonly atMs: number;
  readonly durationMs: number;
  readonly optional: boolean;
}

/** One try. Its faults are in the order of their beginnings. */
export interface Plan {
  readonly seed: number;
  readonly durationMs: number;
  /** The loads that run, with their sizes. */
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
  /** At least one. */
  readonly templates: readonly Template[];
}

/** All that drawing and shrinking know of a scenario. */
export interface SearchSpace {
  readonly members: readonly Member[];
  readonly loads: Readonly<Record<string, LoadSize>>;
  readonly choices: readonly Choice[];
  /** Duration of a try with drawn faults. */
  readonly durationMs: number;
  readonly shortestRunMs: number;
  /** No fault begins earlier. */
  readonly firstFaultMs: number;
  /** Time in which the system may recover, between faults and after the last one. */
  readonly recoveryMs: number;
  readonly shortestFaultMs: number;
  /** How long faults last, if the scenario's nemesis says so. */
  readonly lasts?: { readonly shortestMs: number; readonly longestMs: number } | undefined;
  /** Whether a member may be killed while another one is dead. */
  readonly majorities: boolean;
  /** The faults and the duration that the scenario itself has for a seed, if it has any. */
  readonly asWritten?: ((seed: number) => Pick<Plan, 'faults' | 'durationMs'>) | undefined;
  /** Says why a plan makes no valid scenario, if it does not. */
  problem(plan: Plan): string | undefined;
}

export function endOf({ atMs, durationMs }: Pick<TimedFault, 'atMs' | 'durationMs'>): number {
  return atMs + durationMs;
}

/** Rounds to a tenth of a second, so that people can read a schedule. */
export function tenths(ms: number): number {
  return Math.round(ms / 100) * 100;
}
