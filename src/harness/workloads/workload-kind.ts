// Each kind of workload has a descriptor, in the folder of its protocol, and a line in the registry.

import type { z } from 'zod';
import type { Random } from '../../runtime/random.ts';
import type { Store, SystemFacts } from '../systems/system-kind.ts';
import type { Descriptor } from '../result/options/options.ts';
import type { Action, NumberedAction, PlainAction } from './action.ts';
import type { CheckedParts } from './checked/client-operation.ts';
import type { Driver, DriverContext } from './driver.ts';
import type { RequestSpan } from './request-span.ts';

/** Values for the plan of one load in one generator. */
export interface PlanContext {
  /** The plan's own random stream, so that the same seed gives the same operations. */
  readonly random: Random;
  /** Returns an integer >= 1 that no other operation of the run has. */
  readonly freshValue: () => number;
  /** Returns a number for the `at`-th object of this plan, which no other plan uses. */
  readonly ownKey: (at: number) => number;
  /** Maps this generator's index of a user to its index in the whole load. */
  readonly numberInLoad: (at: number) => number;
  /** The same for iterations. */
  readonly iterationInLoad: (at: number) => number;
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

/** Plans operations that differ only in their numbers. */
export function numbered(
  { operation, isRead = false }: PlainAction,
  { numberInLoad, iterationInLoad }: PlanContext,
): Plan<NumberedAction> {
  let taken = 0;
  return { next: (user) => ({ operation, isRead, iteration: iterationInLoad(taken++), user: numberInLoad(user) }) };
}

/** The codes that the errors of a load can have. */
export interface ErrorCodes {
  /** As messages list them. */
  readonly listed: readonly string[];
  /** Too many to list. */
  readonly unlisted?: readonly string[];
  /** Matches codes of libraries, which have no complete list. */
  readonly pattern?: RegExp;
  /** Words for the codes that are not listed. */
  readonly others?: string;
}

/** What a threshold on an error code asks for. */
export interface CodeQuestion {
  readonly isMeant: (code: string) => boolean;
  readonly outcome: string | undefined;
  readonly store: Store | undefined;
}

/** The files that a workload names, for generators on other machines. */
export interface WorkloadFiles<Valid> {
  paths(workload: Valid): readonly string[] | Promise<readonly string[]>;
  /** Returns the workload with the paths that `place` gives. */
  moved(workload: Valid, place: (path: string) => string): Valid;
}

/**
 * `Written` is what users write, `Parsed` what the schema makes of it, and `Valid` plain data with
 * defaults, as in run.json. Parts that would be missed silently are required, and may be undefined.
 */
export interface WorkloadKind<
  Written extends { readonly kind: string },
  Parsed,
  Valid,
  Planned extends Action,
> extends Descriptor {
  readonly describes: 'workload';
  readonly kind: Written['kind'];
  /** Strict schema of the options. */
  readonly schema: z.ZodObject & { readonly shape: Record<keyof Written, unknown> };
  valid(input: Parsed): Valid;
  /** Names in statistics, of steps too, without operations that are never planned. */
  operationNames(workload: Valid): string[];
  /** Names of its operations, if each is a workload of its own that `--once` must try. */
  choices?(workload: Valid): string[];
  /** Whether it has functions. They are not data, so their callers load the scenario's module. */
  hasFunctions(workload: Valid): boolean;
  /** Whether each operation is a user's function, which names its own steps and has no timeout. */
  isFlow?(workload: Valid): boolean;
  /** For users that keep a connection: the step that opens it, and the error code of one that the server has closed. */
  readonly connections?: { readonly step: string; readonly lostCode: string } | undefined;
  /** Whether operations count as writes, although nobody knows if they are. */
  readonly mayOnlyRead?: true;
  /** Whether the system stores its data through one of our clients. */
  keepsData?(workload: Valid): boolean;
  /** Sentences about options that contradict each other. `path` names the workload. */
  problems?(path: string, workload: Valid, system: SystemFacts): string[];
  /** Checks it against the files that it names. @throws ScenarioError */
  checkFiles?(load: string, workload: Valid): Promise<void>;
  /** Requirements for the list of scenarios, such as 'a .proto file'. */
  needs?(workload: Valid): string[];
  readonly files: WorkloadFiles<Valid> | undefined;
  /** Options whose values results hide. `url`, `headers` and `metadata` are always looked through. */
  readonly secretOptions: readonly string[];
  /** Undefined if any code is possible, as with a user's function. */
  errorCodes(workload: Valid, question: CodeQuestion): ErrorCodes | undefined | Promise<ErrorCodes | undefined>;
  /** Only if an operation is one request. Otherwise the driver makes spans below the operation's. */
  readonly requestSpan: RequestSpan | undefined;
  plan(workload: Valid, context: PlanContext): Plan<Planned>;
  /**
   * Imports the driver, so that only a generator that needs it loads its libraries.
   * @param written the workload in the scenario's module, if it has functions
   * @throws ScenarioError if the workload does not fit the system
   */
  connect(workload: Valid, context: DriverContext, written: Written | undefined): Promise<Driver<Planned>>;
  /** Only for workloads whose answers are checked. */
  readonly checked?: CheckedParts<Valid>;
}

// Only the descriptor knows which options and operations go with which kind.
// oxlint-disable-next-line typescript/no-explicit-any
export type AnyWorkloadKind = WorkloadKind<{ readonly kind: string }, any, any, any>;
