// Each kind of workload has a descriptor (an object with its options and behaviour), in the folder of its protocol, and a line in
// the registry.

import type { z } from 'zod';
import type { Random } from '../../runtime/random.ts';
import type { Store, SystemFacts } from '../systems/system-kind.ts';
import type { Descriptor } from '../options/options.ts';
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
  /** Returns the key number for the `at`-th object that this plan creates. No other plan uses that number. */
  readonly ownKey: (at: number) => number;
  /** Maps this generator's index of a user to its index in the whole load. */
  readonly numberInLoad: (at: number) => number;
  /** Maps this generator's index of an iteration to its index in the whole load. */
  readonly iterationInLoad: (at: number) => number;
}

export interface Plan<A> {
  /** Set if all operations of the plan are identical. It is the one object that stands for all of them. */
  readonly every?: A;
  /**
   * Returns a user's next operation.
   * @param user number among the users of this plan, from 0
   */
  next(user: number): A;
  /** Receives the outcome and the result of each operation. */
  learn?(action: A, outcome: 'ok' | 'fail' | 'info', found: unknown): void;
  /** Returns the reads that run after the load, of everything that operations may have changed. Absent if nothing is checked. */
  finalReads?(): A[];
}

/** Returns a plan that repeats one operation. Each copy gets its own iteration number and user number. */
export function numbered(
  { operation, isRead = false }: PlainAction,
  { numberInLoad, iterationInLoad }: PlanContext,
): Plan<NumberedAction> {
  let taken = 0;
  return { next: (user) => ({ operation, isRead, iteration: iterationInLoad(taken++), user: numberInLoad(user) }) };
}

/** The codes that the errors of a load can have. */
export interface ErrorCodes {
  /** The codes that messages list. */
  readonly listed: readonly string[];
  /** Further codes, which are too many to list in a message. */
  readonly unlisted?: readonly string[];
  /** Matches codes of libraries, which have no complete list. */
  readonly pattern?: RegExp;
  /** Describes the unlisted codes in messages. */
  readonly others?: string;
}

/** The error code that a threshold selects, and its context. */
export interface CodeQuestion {
  readonly isMeant: (code: string) => boolean;
  readonly outcome: string | undefined;
  readonly store: Store | undefined;
}

/** The files that a workload names, for generators on other machines. */
export interface WorkloadFiles<Valid> {
  paths(workload: Valid): readonly string[] | Promise<readonly string[]>;
  /** Returns the workload with each file path replaced by the result of `place`. */
  moved(workload: Valid, place: (path: string) => string): Valid;
}

/**
 * The descriptor of a kind of workload. `Written` is what users write, `Parsed` is the schema's output, and `Valid` is plain data
 * with defaults, as in run.json. Fields that are easy to forget are required, but may be undefined.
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
  /** Returns the names of operations and steps in statistics. Operations that are never planned are left out. */
  operationNames(workload: Valid): string[];
  /**
   * Returns the names of the operations, if each operation is a separate workload, as in a mix. `--once` must try each of them.
   */
  choices?(workload: Valid): string[];
  /** Whether the workload has functions. They cannot be sent as data, so generators load the scenario's module. */
  hasFunctions(workload: Valid): boolean;
  /** Whether each operation is a user's function, which names its own steps and has no timeout. */
  isFlow?(workload: Valid): boolean;
  /**
   * Set if each user keeps a connection open. `step` names the step that opens the connection, and `lostCode` is the error code
   * when the server has closed the connection.
   */
  readonly connections?: { readonly step: string; readonly lostCode: string } | undefined;
  /** Whether operations that count as writes may in fact only read, which the harness cannot know. */
  readonly mayOnlyRead?: true;
  /** Whether the workload stores data in the system through one of the built-in clients. */
  keepsData?(workload: Valid): boolean;
  /** Returns messages about options that contradict each other. `path` names the workload. */
  problems?(path: string, workload: Valid, system: SystemFacts): string[];
  /**
   * Checks the workload against the files that it names.
   * @throws ScenarioError
   */
  checkFiles?(load: string, workload: Valid): Promise<void>;
  /** Returns what the workload needs in order to run, such as 'a .proto file', for `run --list`. */
  needs?(workload: Valid): string[];
  readonly files: WorkloadFiles<Valid> | undefined;
  /** Options whose values are hidden in results. `url`, `headers` and `metadata` are always searched for secrets. */
  readonly secretOptions: readonly string[];
  /** Returns the error codes that the workload can have. Undefined if any code is possible, as with a user's function. */
  errorCodes(workload: Valid, question: CodeQuestion): ErrorCodes | undefined | Promise<ErrorCodes | undefined>;
  /** Describes the span of an operation that is a single request. Undefined if the driver makes child spans itself. */
  readonly requestSpan: RequestSpan | undefined;
  /** Whether an operation runs the code that a generator's rehearsal compiles: that of one HTTP request. Default false. */
  readonly isRehearsed?: boolean;
  plan(workload: Valid, context: PlanContext): Plan<Planned>;
  /**
   * Imports the driver, so that a generator loads the driver's libraries only if it needs the driver.
   * @param written the workload in the scenario's module, if it has functions
   * @throws ScenarioError if the workload does not fit the system
   */
  connect(workload: Valid, context: DriverContext, written: Written | undefined): Promise<Driver<Planned>>;
  /** The parts that only checked workloads have. */
  readonly checked?: CheckedParts<Valid>;
}

// A descriptor of any kind. It uses `any`, because only the descriptor knows the options and operations of its kind.
// oxlint-disable-next-line typescript/no-explicit-any
export type AnyWorkloadKind = WorkloadKind<{ readonly kind: string }, any, any, any>;
