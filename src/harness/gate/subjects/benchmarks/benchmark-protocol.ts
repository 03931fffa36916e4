// IPC messages between the gate and a process that runs benchmarks. Each command gets one reply: `list` gets `listed`, and so on.

import type { Profiler } from 'node:inspector';
import type { Counts } from '../../../benchmarks/micro/benchmark.ts';
import type { Listing } from '../../../benchmarks/micro/load.ts';
import type { SizedResult } from '../../../result/parts/sized-benchmarks.ts';
import type { Exercised } from '../../trees/exercise.ts';
import type { Injection } from './injection.ts';

/** A call of this length is compiled while it runs, so it needs neither a warm-up nor a calibration. */
export const SLOW_CALL_MS = 800;

export type FileWork = { readonly do: 'count' } | { readonly do: 'measure-sizes'; readonly timeBudgetMs: number };

export type BenchmarkCommand =
  /** Lists the file's benchmarks. A file is skipped if none of its ids ('suite/name') can contain `filter`. */
  | { readonly do: 'list'; readonly file: string; readonly filter: string }
  /** Runs these benchmarks of the file without timing them, and counts the calls of the functions in `modules`. */
  | {
      readonly do: 'exercise';
      readonly file: string;
      readonly names: readonly string[];
      readonly modules: readonly string[];
      readonly isBrief: boolean;
    }
  /** Loads a benchmark. The reply is `missing` if the suite does not have it. */
  | { readonly do: 'prepare'; readonly file: string; readonly name: string; readonly callsOthers?: boolean | undefined }
  /** Finds the number of calls in a sample. */
  | { readonly do: 'calibrate' }
  /** Runs batches until their times are steady. Measures memory after `memoryAfter` calls. */
  | {
      readonly do: 'warm';
      readonly calls: number;
      readonly memoryAfter?: number;
      readonly minMs?: number | undefined;
      readonly injected?: Injected;
    }
  /** Checks whether the benchmark does anything at all. */
  | { readonly do: 'check-work'; readonly calls: number }
  /** Does the work for these benchmarks of the file. */
  | (FileWork & { readonly file: string; readonly names: readonly string[] })
  /** Finds the time that vitest's wrappers around imports add to an operation. Nothing may be timed afterwards. */
  | { readonly do: 'time-imports'; readonly calls: number }
  /** Finds how much artificial work takes as long as one batch of calls, to size an injected slowdown. */
  | { readonly do: 'calibrate-injection'; readonly calls: number; readonly injection: Injection }
  | { readonly do: 'sample'; readonly calls: number; readonly injected?: Injected }
  /** Collects garbage, then measures the memory in use. */
  | { readonly do: 'measure-memory' }
  | { readonly do: 'measure-allocation'; readonly calls: number }
  | { readonly do: 'profile'; readonly calls: number }
  | { readonly do: 'close' };

/** Empty if the benchmark counts nothing. */
export interface BenchmarkOutcome {
  readonly sized?: SizedResult;
  readonly counts?: Counts | undefined;
  readonly error?: string;
}

export interface Injected {
  readonly injection: Injection;
  readonly units: number;
}

export type BenchmarkReply =
  | { readonly is: 'listed'; readonly listing: Listing }
  | ({ readonly is: 'exercised' } & Exercised)
  | { readonly is: 'prepared' }
  | { readonly is: 'missing' }
  /** `sampleMs` is roughly how long that many calls take. */
  | { readonly is: 'calibrated'; readonly calls: number; readonly sampleMs: number }
  | { readonly is: 'warm'; readonly usedBytes?: number | undefined }
  /** `doubt` says why the benchmark seems to do no work. */
  | { readonly is: 'checked-work'; readonly nanoseconds: number; readonly isAsync: boolean; readonly doubt?: string }
  | { readonly is: 'timed-imports'; readonly nanoseconds: number }
  | { readonly is: 'outcomes'; readonly outcomes: Readonly<Record<string, BenchmarkOutcome>> }
  /** `units` of artificial work take as long as one batch of calls. */
  | { readonly is: 'calibrated-injection'; readonly units: number }
  | { readonly is: 'sampled'; readonly sample: Sample }
  | { readonly is: 'memory'; readonly usedBytes: number }
  /** Bytes allocated per operation, or the noise floor if that is higher. */
  | { readonly is: 'allocated'; readonly bytes: number }
  | { readonly is: 'profiled'; readonly profile: Profiler.Profile }
  | { readonly is: 'closed' }
  | { readonly is: 'failed'; readonly error: string };

export interface Sample {
  /** Time per operation. */
  readonly nanoseconds: number;
  /** Whether another process ran on the core during the sample. If so, `nanoseconds` includes that process's time. */
  readonly preempted: boolean;
}
