import type { Duration } from '../../runtime/duration.ts';
import type { BuiltInExecutor, ExecutorLoad } from '../workloads/executors/registry.ts';
import type { Stage } from '../workloads/executors/stages.ts';
import type { Workload } from '../workloads/registry.ts';
import type { Tags } from '../workloads/tags.ts';
import type { DataFile } from '../workloads/users/inputs.ts';

export type { Stage };

interface LoadBase {
  /** Start of this load, from the start of the scenario. Default 0. */
  readonly startTime?: Duration;
  /** Time that running operations get to finish after the load ends. Default '5s'. */
  readonly gracefulStop?: Duration;
  /** Tags of everything that this load measures, which thresholds can select. A request, check or metric can replace them. */
  readonly tags?: Tags;
  /** Files of CSV, JSON or JSON Lines, by name. The workload's functions get one record of each file in `data`. */
  readonly data?: Readonly<Record<string, DataFile>>;
  /** Paths of files to upload, by name, from the folder of the scenario. Functions get them in `files`. */
  readonly files?: Readonly<Record<string, string>>;
}

type OwnExecutor<Executor extends string> = Executor extends BuiltInExecutor ? never : Executor;

/**
 * A load with a user-defined executor, which the scenario's file exports. The executor's options are checked when the file is
 * loaded.
 */
type Own<Executor extends string> =
  OwnExecutor<Executor> extends never
    ? never
    : { readonly executor: OwnExecutor<Executor>; readonly workload: Workload; readonly [option: string]: unknown };

/** A workload, and the executor that schedules it. `windtunnel run --list` lists the executors. */
export type Load<Executor extends string = never> = (ExecutorLoad<Workload> | Own<Executor>) & LoadBase;

export interface StepsOptions {
  /** Rate of the first step, > 0. */
  readonly from: number;
  /** Highest rate. This rate is used only if `to - from` is a multiple of `by`. */
  readonly to: number;
  /** Difference between steps, > 0. */
  readonly by: number;
  /** Duration of each step. A p99 needs 1,000 operations. */
  readonly duration: Duration;
}

/**
 * Returns stages that rise in steps of constant rate. Throws RangeError if there are none.
 * @example
 * ```ts
 * import { steps } from '@windtunnel/harness/scenario';
 * const stages = steps({ from: 100, to: 500, by: 100, duration: '10s' });
 * ```
 */
export function steps({ from, to, by, duration }: StepsOptions): Stage[] {
  if (!(from > 0 && by > 0 && to >= from && Number.isFinite(to)))
    throw new RangeError(`steps() requires from > 0, by > 0 and a finite to >= from, not from ${from} to ${to} by ${by}`);
  // The tolerance is for floating-point error: 0.1 + 2 x 0.1 is 0.30000000000000004.
  const count = Math.floor((to - from) / by + 1e-9) + 1;
  return Array.from({ length: count }, (_, at) => from + at * by).flatMap((target) => [
    { target, duration: 0 },
    { target, duration },
  ]);
}
