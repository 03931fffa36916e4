// What passes between the run, the disk's process, and the thread in it that serves the kernel.

import type { DiskCounts, DiskFaults, DiskLoss, DiskModel } from './vocabulary.ts';

export interface DiskSettings {
  readonly folder: string;
  readonly model: DiskModel;
  readonly fsyncMs: number;
}

/** From the run. The process answers each command, in their order. */
export type Command =
  | { readonly kind: 'mount' | 'settle' | 'freeze' | 'counts' }
  | { readonly kind: 'faults'; readonly faults: Partial<DiskFaults> }
  | { readonly kind: 'lose'; readonly tornSeed: number | undefined };

export type Answer = { readonly value?: DiskCounts | DiskLoss | void } | { readonly failure: string };

/** A request of the kernel that waits for its reply. */
export interface Postponed {
  readonly unique: bigint;
  /** The id of the thread that waits. */
  readonly thread: number;
  /** Infinity after a power failure. */
  readonly delayMs: number;
  readonly errno: number;
}

export interface ThreadData extends DiskSettings {
  /** Shared memory, in the order of `COUNTS`. */
  readonly counts: Float64Array;
}

export type ToThread =
  | { readonly kind: 'serve'; readonly device: number }
  | { readonly kind: 'stop' | 'settle' | 'close' }
  | { readonly kind: 'freeze'; readonly atMs: number }
  | { readonly kind: 'faults'; readonly faults: Partial<DiskFaults> }
  | { readonly kind: 'synced'; readonly unique: bigint }
  | { readonly kind: 'lose'; readonly tornSeed: number | undefined };

/** `done` follows the thread's start, the end of `serve`, `lose` and `close`. */
export type FromThread =
  | { readonly kind: 'postponed'; readonly request: Postponed }
  | { readonly kind: 'done'; readonly loss?: DiskLoss };
