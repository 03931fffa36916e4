// Each kind of executor has a descriptor (an object with its options and behaviour), in a file beside this one, and a line in the
// registry.

import type { z } from 'zod';
import type { OptionsInput } from '../../options/options.ts';
import type { Executor, ExecutorContext } from './executor.ts';
import type { Share } from './share.ts';

/** Options that every load has, as plain data. */
export interface LoadData {
  readonly workload: { readonly kind: string };
  /** Milliseconds from the start of the scenario. */
  readonly startTimeMs: number;
  readonly gracefulStopMs: number;
}

/** The highest demand of a load. */
interface Demand {
  /** Concurrent operations, >= 1. */
  readonly users: number;
  /** Operations per second. Only an open loop has a rate, because it starts operations on schedule. */
  readonly ratePerSecond?: number;
}

/** Defines an executor. `Data` has its options with defaults applied, and with durations in milliseconds. */
export interface ExecutorDefinition<
  Name extends string,
  Shape extends z.ZodRawShape,
  Data extends { readonly durationMs: number },
  Work extends string,
> {
  /** Name of the executor, such as 'constant-vus'. */
  readonly kind: Name;
  /** One line that says when operations start. */
  readonly summary: string;
  /** A zod schema for each option, without those that all loads have. */
  readonly options: Shape;
  /** Kinds of workloads that the executor can run. Default: all. */
  readonly workloads?: readonly Work[];
  /** Whether the load varies over time, so that its response times may vary too. Default false. */
  readonly isRamp?: boolean;
  data(options: z.output<z.ZodObject<Shape>>): Data;
  /** Returns messages about conflicting options. `path` is for example 'loads.orders'. */
  problems?(path: string, load: Data & LoadData): string[];
  demand(load: Data): Demand;
  /** Returns one generator's share of the users and iterations. The executor itself splits arrivals. */
  part(load: Data, share: Share): Data;
  /** Returns the load with another duration. Default: only `durationMs` changes. */
  lasting?(load: Data, durationMs: number): Data;
  /** Returns the load with this highest number of users, for `run --vus`. Default: the flag is refused. */
  withUsers?(load: Data, users: number): Data;
  /** Returns the load with this highest rate a second, for `run --rate`. Default: the load gets a constant arrival rate. */
  withRate?(load: Data, ratePerSecond: number): Data;
  /** Number of operations after which the load ends early, if any. */
  iterations?(load: Data): number | undefined;
  /**
   * Converts the index `at` of an operation in one generator to its index in the whole load, from 0. Default: generators take
   * turns.
   */
  iterationOf?(load: Data, share: Share, at: number): number;
  /** Whether the load has failed if it did not complete its iterations. Default false. */
  readonly mustComplete?: boolean;
  start(load: Data & LoadData, context: ExecutorContext): Executor;
}

export type ExecutorKind<
  Name extends string = string,
  Shape extends z.ZodRawShape = z.ZodRawShape,
  // `any`, because only the descriptor knows the options of its kind.
  // oxlint-disable-next-line typescript/no-explicit-any
  Data extends { readonly durationMs: number } = any,
  Work extends string = string,
> = ExecutorDefinition<Name, Shape, Data, Work> & { readonly describes: 'executor' };

/**
 * Defines a kind of executor. Scenario files may export their own.
 * @example
 * ```ts
 * import { defineExecutor } from '@windtunnel/harness/scenario';
 * export const once = defineExecutor({
 *   kind: 'just-once',
 *   summary: 'one operation in each generator, at the start of the scenario',
 *   options: {},
 *   data: () => ({ durationMs: 1_000 }),
 *   demand: () => ({ users: 1 }),
 *   part: (load) => load,
 *   start: (_load, context) => ({
 *     start() {
 *       context.scheduled(0);
 *       context.users.begin(context.users.allocate(), 0);
 *       context.finished();
 *     },
 *     stop() {},
 *     freed() {},
 *   }),
 * });
 * ```
 */
export function defineExecutor<
  const Name extends string,
  Shape extends z.ZodRawShape,
  Data extends { readonly durationMs: number },
  const Work extends string = string,
>(definition: ExecutorDefinition<Name, Shape, Data, Work>): ExecutorKind<Name, Shape, Data, Work> {
  return { ...definition, describes: 'executor' };
}

/** Options that users write for an executor. */
export type ExecutorInput<Descriptor> =
  Descriptor extends ExecutorDefinition<infer Name, infer Shape, infer _Data, infer _Work>
    ? { readonly executor: Name } & OptionsInput<Shape>
    : never;

/** Kinds of workloads that an executor can run. */
export type WorkOf<Descriptor> =
  Descriptor extends ExecutorDefinition<infer _Name, infer _Shape, infer _Data, infer Work> ? Work : never;

export type DataOf<Descriptor> =
  Descriptor extends ExecutorDefinition<infer Name, infer _Shape, infer Data, infer _Work>
    ? { readonly executor: Name } & Data & LoadData
    : never;

/** Whether a load has this executor, and therefore its options. */
export function hasExecutor<T extends { readonly executor: string }, D extends { readonly kind: string }>(
  load: T,
  { kind }: D,
): load is T & DataOf<D> {
  return load.executor === kind;
}
