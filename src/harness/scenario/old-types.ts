// Names of types that earlier releases exported. Each is a part of Fault, Load or Workload.

import type { Fault } from '../faults/kinds/registry.ts';
import type { Load } from './loads.ts';
import type { WorkloadOf } from '../workloads/registry.ts';

type OnTarget<Kind> = Extract<Fault, { readonly kind: Kind; readonly target: string }>;
type Partition = Extract<Fault, { readonly kind: 'partition' }>;
type LoadWith<Executor> = Extract<Load, { readonly executor: Executor }>;

/** @deprecated Use `Fault`. */
export type CrashFault = OnTarget<'crash'>;
/** @deprecated Use `Fault`. */
export type PauseFault = OnTarget<'pause'>;
/** @deprecated Use `Fault`. */
export type RestartFault = OnTarget<'restart'>;
/** @deprecated Use `Fault`. */
export type WipeFault = OnTarget<'wipe'>;
/** @deprecated Use `Fault`. */
export type ClockSkewFault = OnTarget<'clock-skew'>;
/** @deprecated Use `Fault`. */
export type SlowDiskFault = OnTarget<'slow-disk'>;
/** @deprecated Use `Fault`. */
export type FullDiskFault = OnTarget<'full-disk'>;
/** @deprecated Use `Fault`. */
export type DisconnectFault = OnTarget<'disconnect'>;
/** @deprecated Use `Fault`. */
export type DropPacketsFault = OnTarget<'drop-packets'>;
/** @deprecated Use `Fault`. */
export type LatencyFault = OnTarget<'latency'>;
/** @deprecated Use `Fault`. */
export type BandwidthFault = OnTarget<'bandwidth'>;
/** @deprecated Use `Fault`. */
export type LossFault = OnTarget<'loss'>;
/** @deprecated Use `Fault`. */
export type ResetFault = OnTarget<'reset'>;
/** @deprecated Use `Fault`. */
export type HoldFault = OnTarget<'hold'>;
/** @deprecated Use `Fault`. */
export type SlowCloseFault = OnTarget<'slow-close'>;
/** @deprecated Use `Fault`. */
export type PartitionShape = NonNullable<Partition['shape']>;
/** @deprecated Use `Fault`. */
export type PartitionFault = Partition & { readonly shape: PartitionShape };

/** @deprecated Use `Load`. */
export type ConstantArrivalRate = LoadWith<'constant-arrival-rate'>;
/** @deprecated Use `Load`. */
export type RampingArrivalRate = LoadWith<'ramping-arrival-rate'>;
/** @deprecated Use `Load`. */
export type ConstantVus = LoadWith<'constant-vus'>;
/** @deprecated Use `Load`. */
export type RampingVus = LoadWith<'ramping-vus'>;
/** @deprecated Use `Load`. */
export type SharedIterations = LoadWith<'shared-iterations'>;
/** @deprecated Use `Load`. */
export type Autocannon = LoadWith<'autocannon'>;

/** @deprecated Use `Workload`. */
export type RegistersWorkload = WorkloadOf<'registers'>;
/** @deprecated Use `Workload`. */
export type SetWorkload = WorkloadOf<'set'>;
/** @deprecated Use `Workload`. */
export type AppendWorkload = WorkloadOf<'append'>;
/** @deprecated Use `Workload`. */
export type BankWorkload = WorkloadOf<'bank'>;

/** @deprecated Use `System`. */
export type TargetSpec =
  | { readonly kind: 'process' }
  | {
      readonly kind: 'docker';
      readonly image?: string;
      readonly cpus?: number;
      readonly memory?: number | string;
      readonly netAdmin?: boolean;
    }
  | { readonly kind: 'compose'; readonly project?: string }
  | { readonly kind: 'etcd'; readonly binary?: string }
  | {
      readonly kind: 'external';
      readonly endpoints?: readonly string[];
      readonly httpEndpoints?: readonly string[];
      readonly protocol?: 'windtunnel' | 'etcd';
    };
