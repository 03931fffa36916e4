// The registry of executors. To add an executor, add a line to BUILT_IN. Types, messages, lists and docs are derived from
// BUILT_IN. All kinds except autocannon are the same as in k6.

import { Kinds } from '../../options/options.ts';
import { autocannon } from './autocannon.ts';
import { constantArrivalRate } from './constant-arrival-rate.ts';
import { constantVus } from './constant-vus.ts';
import type { ExecutorInput, ExecutorKind, LoadData, WorkOf } from './executor-kind.ts';
import { perVuIterations } from './per-vu-iterations.ts';
import { rampingArrivalRate } from './ramping-arrival-rate.ts';
import { rampingVus } from './ramping-vus.ts';
import { sharedIterations } from './shared-iterations.ts';

const BUILT_IN = [
  constantArrivalRate,
  rampingArrivalRate,
  constantVus,
  rampingVus,
  sharedIterations,
  perVuIterations,
  autocannon,
] as const;

type BuiltIn = (typeof BUILT_IN)[number];
export type BuiltInExecutor = BuiltIn['kind'];

/** The options of a load that depend on its executor. `Work` is the union of all workloads. */
export type ExecutorLoad<Work extends { readonly kind: string }, Descriptor = BuiltIn> = Descriptor extends BuiltIn
  ? ExecutorInput<Descriptor> & {
      /** The workload, which defines what the operations do. See docs/reference/workloads.md. */
      readonly workload: Extract<Work, { readonly kind: WorkOf<Descriptor> }>;
    }
  : never;

export const executors = new Kinds<ExecutorKind>('executor', BUILT_IN);

/** A load as plain data, with defaults. Only its executor knows the other options. */
export interface AnyLoad extends LoadData {
  readonly executor: string;
  /** Duration of the load. For a ramp, it is the sum of the stages. A load with a number of iterations may end earlier. */
  readonly durationMs: number;
}

export function executorOf({ executor }: Pick<AnyLoad, 'executor'>): ExecutorKind {
  return executors.named(executor);
}
