// Notices when disk or state machine make no progress. Such a node may know a leader and still be
// unable to serve.

import type { RaftStatus } from '../raft/core.ts';

type Indexes = Pick<RaftStatus, 'lastIndex' | 'durableIndex' | 'commitIndex' | 'appliedIndex' | 'lacksState'>;

/** Progress of the disk or the store, and the time since which pending work has been stalled. */
interface Work {
  doneIndex: number;
  idleSinceMs: number;
}

export class ProgressWatch {
  readonly #disk: Work = { doneIndex: -1, idleSinceMs: 0 };
  readonly #store: Work = { doneIndex: -1, idleSinceMs: 0 };
  #nowMs = 0;

  /** Call this several times a second. */
  observe({ lastIndex, durableIndex, commitIndex, appliedIndex, lacksState }: Indexes, nowMs: number): void {
    this.#nowMs = nowMs;
    advance(this.#disk, durableIndex, lastIndex, nowMs);
    // A node that fetches another node's database has nothing to apply, and a restart would not
    // help.
    advance(this.#store, appliedIndex, lacksState ? appliedIndex : commitIndex, nowMs);
  }

  /** Describes a stall longer than `limitMs`. Undefined if there is none. */
  problem(limitMs: number): string | undefined {
    const stands = (work: Work) => this.#nowMs - work.idleSinceMs > limitMs;
    if (stands(this.#disk)) return `the disk has not finished entry ${this.#disk.doneIndex + 1} of the log for ${limitMs} ms`;
    if (stands(this.#store)) return `entry ${this.#store.doneIndex + 1} has not been applied for ${limitMs} ms`;
    return undefined;
  }
}

function advance(work: Work, doneIndex: number, wantedIndex: number, nowMs: number): void {
  if (doneIndex !== work.doneIndex || doneIndex >= wantedIndex) work.idleSinceMs = nowMs;
  work.doneIndex = doneIndex;
}
