// Messages between three parties: the run, the simulated disk's process, and the thread in that process that serves the kernel's
// FUSE requests.

import type { DiskCounts, DiskFaults, DiskLoss, DiskModel } from './vocabulary.ts';

export interface DiskSettings {
  readonly folder: string;
  readonly model: DiskModel;
  readonly fsyncMs: number;
}

/** A command from the run. The disk's process replies to each one, in order. */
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
  /** Time until the reply. Infinity after a power failure. */
  readonly delayMs: number;
  readonly errno: number;
}

export interface ThreadData extends DiskSettings {
  /** The disk's counters in shared memory, in the order of `COUNTS`. */
  readonly counts: Float64Array;
}

export type ToThread =
  | { readonly kind: 'serve'; readonly device: number }
  | { readonly kind: 'stop' | 'settle' | 'close' }
  | { readonly kind: 'freeze'; readonly atMs: number }
  | { readonly kind: 'faults'; readonly faults: Partial<DiskFaults> }
  | { readonly kind: 'synced'; readonly unique: bigint }
  | { readonly kind: 'lose'; readonly tornSeed: number | undefined };

/**
 * A message from the serving thread. It sends `done` after it has started, and after it has finished `serve`, `lose` or `close`.
 */
export type FromThread =
  | { readonly kind: 'postponed'; readonly request: Postponed }
  | { readonly kind: 'done'; readonly loss?: DiskLoss };
