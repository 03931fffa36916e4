// Keeps the log short. When the database is durable up to an index, this node needs no entry before
// it to restart. Other nodes may need some: the latest entries stay for slow followers, and so do
// all entries after a copy of the database that another node is fetching.

import { type Cancel, type Clock, every } from '../../runtime/clock.ts';
import type { RaftStatus } from '../raft/core.ts';

export interface CompactionOptions {
  readonly status: () => Pick<RaftStatus, 'logBytes' | 'baseIndex' | 'appliedIndex'>;
  /** Makes the database durable; see Store.sync. */
  readonly syncStore: () => Promise<number>;
  readonly copies: { readonly neededIndex: number; release(): Promise<void> };
  /** Receives the index up to which the log may forget entries. */
  readonly compact: (index: number) => void;
  readonly onFailure: (error: Error) => void;
  /** Bytes that compaction leaves. It starts when the log takes twice as much. */
  readonly keptLogBytes: number;
  /** Largest log, bytes, while other nodes fetch a copy. Beyond it they need a later copy. */
  readonly mostLogBytes: number;
  readonly clock: Clock;
}

const INTERVAL_MS = 100;

export class Compaction {
  readonly #options: CompactionOptions;
  readonly #stop: Cancel;
  #isSyncing = false;

  constructor(options: CompactionOptions) {
    this.#options = options;
    this.#stop = every(options.clock, INTERVAL_MS, () => {
      this.#compact().catch((error: unknown) => options.onFailure(error as Error));
    });
  }

  close(): void {
    this.#stop();
  }

  async #compact(): Promise<void> {
    const { status, syncStore, copies, compact, keptLogBytes, mostLogBytes } = this.#options;
    const { logBytes, baseIndex, appliedIndex } = status();
    if (this.#isSyncing || logBytes <= 2 * keptLogBytes) return;
    if (logBytes > mostLogBytes) await copies.release();
    if (Math.min(appliedIndex, copies.neededIndex) <= baseIndex) return;
    this.#isSyncing = true;
    const durableIndex = await syncStore();
    this.#isSyncing = false;
    compact(Math.min(durableIndex, copies.neededIndex));
  }
}
