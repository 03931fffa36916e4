// Each kind of workload has a descriptor, in a file beside this one, and a line in the registry.

import type { z } from 'zod';
import type { Random } from '../../runtime/random.ts';
import type { SystemFacts } from '../systems/system-kind.ts';
import type { Descriptor } from '../options/options.ts';
import type { Action } from './action.ts';
import type { CheckedParts } from './checked/client-operation.ts';

/** Values for the plan of one load in one generator. */
export interface PlanContext {
  /** The plan's own random stream, so that the same seed gives the same operations. */
  readonly random: Random;
  /** Returns an integer >= 1 that no other operation of the run has. */
  readonly freshValue: () => number;
  /** Returns a number for the `at`-th object of this plan, which no other plan uses. */
  readonly ownKey: (at: number) => number;
  /** Maps this generator's iteration or user index to its index in the whole load. */
  readonly numberInLoad: (at: number) => number;
}

export interface Plan<A> {
  /** The operation, if all are the same. */
  readonly every?: A;
  /** @param user number among the users of this plan, from 0 */
  next(user: number): A;
  /** Receives the outcome and the result of each operation. */
  learn?(action: A, outcome: 'ok' | 'fail' | 'info', found: unknown): void;
  /** Reads everything that operations may have changed. Absent if nothing is checked. */
  finalReads?(): A[];
}

/** `Valid` is the workload as plain data with defaults, as in run.json. */
export interface WorkloadKind<Input, Valid> extends Descriptor {
  readonly describes: 'workload';
  /** Strict schema of the options. */
  readonly schema: z.ZodObject;
  /** @param input parsed by the schema */
  valid(input: Input): Valid;
  /** Names in statistics, without operations that are never planned. */
  operationNames(workload: Valid): string[];
  /** Whether it has functions. They are not data, so their callers load the scenario's module. */
  hasFunctions(workload: Valid): boolean;
  /** Sentences about options that contradict each other. `path` names the workload. */
  problems?(path: string, workload: Valid, system: SystemFacts): string[];
  plan(workload: Valid, context: PlanContext): Plan<Action>;
  /** Only for workloads whose answers are checked. */
  readonly checked?: CheckedParts<Valid>;
}

// Only the descriptor knows which options go with which kind.
// oxlint-disable-next-line typescript/no-explicit-any
export type AnyWorkloadKind = WorkloadKind<any, any>;
