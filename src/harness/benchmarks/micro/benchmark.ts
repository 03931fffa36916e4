// The types of a benchmark file, whose default export is a `Suite`.

/** The cost of a number of operations, in deterministic counts. */
export interface Counts {
  /** Number of operations that were counted, at least 1. */
  readonly operations: number;
  /** Totals by name, such as 'messages', 'bytes' or 'fsyncs'. Each is a whole number. */
  readonly counted: Readonly<Record<string, number>>;
  /**
   * The share by which a count may change and still be the same, by name: 0.1 for 10 %. For counts that a harmless change moves,
   * such as those of a seeded simulation. Default: 0 for each.
   */
  readonly tolerances?: Readonly<Record<string, number>> | undefined;
}

interface Named {
  /** Lower-case words joined with '-', unique within the suite. The id is `suite/name`. */
  readonly name: string;
  /**
   * Performs a fixed number of operations, untimed, and returns what they cost. It must start anew
   * on each call and be deterministic: `windtunnel compare` treats any increase beyond its tolerance as a regression.
   */
  readonly count?: () => Counts | Promise<Counts>;
}

interface Grouped {
  /**
   * Benchmarks of a suite that do the same work in different ways share a group, such as 'parsers'. `micro` ranks them, the
   * fastest first. Default: the benchmark is compared with no other.
   */
  readonly group?: string | undefined;
}

export interface OperationBenchmark extends Named, Grouped {
  /**
   * The work to measure, called many times in a row. An asynchronous operation is awaited before
   * the next begins. It must return a value that depends on the work, so that the compiler cannot
   * drop the work.
   */
  readonly operation: () => unknown;
  /** Whether `operation` returns a promise. Default: inferred. Every promise is awaited, also if only some calls return one. */
  readonly kind?: 'sync' | 'async';
  /** Operations in one call, such as 64 for a batch of 64 appends. Default: 1. */
  readonly operationsPerCall?: number;
  /** Runs once, untimed, before the benchmark is measured. */
  readonly setUp?: () => unknown;
}

/** Measures start-up time: a command from its start to its end, in the project's folder. */
export interface ProcessBenchmark extends Named, Grouped {
  readonly kind: 'process';
  /** Program and arguments, without a shell: ['node', 'cli.js', '--help']. Must exit with 0. */
  readonly command: readonly [string, ...string[]];
  /** Added to the environment of the command. */
  readonly environment?: Readonly<Record<string, string>>;
}

/** Is counted and never timed, such as a simulation in virtual time. */
export interface CountBenchmark extends Required<Named> {
  readonly kind: 'count';
}

/** The work of a sized benchmark, with the data that it runs on. */
export interface SizedState {
  /** The work to measure, called many times in a row. It must leave the state at its size, and may return a promise. */
  operation(): unknown;
  /** Operations in one call, such as 1,000 for a call that fills and empties a queue of that size. Default: 1. */
  readonly operationsPerCall?: number;
  /**
   * A small request that the operation must not hold up, such as a write to another thread. It is repeated beside the operation,
   * and its longest time counts as a stall. Default: only the event loop is watched.
   */
  probe?(): Promise<unknown>;
  /** Stops what `start` started. */
  close?(): unknown;
}

/**
 * Measures an operation at a small size and at its limit: how its CPU time grows, how much memory it holds and leaks, and for how
 * long it stalls the event loop.
 */
export interface SizedBenchmark extends Pick<Named, 'name'> {
  readonly kind: 'sized';
  readonly count?: undefined;
  /** Two whole numbers in a unit of your choice, such as rows, clients or bytes. */
  readonly sizes: readonly [small: number, limit: number];
  /** Builds the state for one size, untimed. The states of both sizes exist at the same time. */
  readonly start: (size: number) => SizedState | Promise<SizedState>;
}

export type Benchmark = OperationBenchmark | ProcessBenchmark | CountBenchmark | SizedBenchmark;

export interface PreparedSuite {
  readonly benchmarks: readonly Benchmark[];
  /** Stops what `prepare` started. Also called after a benchmark failed. */
  close?(): Promise<void> | void;
}

/**
 * The default export of a benchmark file.
 * @example
 * ```ts
 * import type { Suite } from '@windtunnel/harness/benchmark';
 * export default {
 *   name: 'json',
 *   prepare: () => ({ benchmarks: [{ name: 'parse', operation: () => JSON.parse('[1, 2]') }] }),
 * } satisfies Suite;
 * ```
 */
export interface Suite {
  /** The suite's name: lower-case letters, digits and '-'. */
  readonly name: string;
  prepare(): Promise<PreparedSuite> | PreparedSuite;
}
