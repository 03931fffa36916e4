// Decides when a write may enter the log. Every replica applies a committed entry, again after each restart, and nothing can stop
// SQLite in the middle. One endless join would hang the cluster. So the leader tries out each write whose compiled program does not
// prove a bound on its work (store/scales.ts), and refuses the write if this trial takes too long.
//
// This is safe for two reasons:
// - The trial runs on the very state to which the write will be applied. The leader holds back all
//   other writes, and the log takes the write only in the same term, directly after the last entry
//   applied at the trial. By log matching, all replicas agree up to there.
// - The schema decides which writes are bounded. So a change of the schema also gets exclusive use
//   of the log, and so does the first write of a term, whose leader may not have applied everything
//   yet.

import type { Clock } from '../../runtime/clock.ts';
import { RpcError } from '../rpc/errors.ts';
import type { SqlValue } from '../store/bytes.ts';
import { ReadTimeoutError } from '../store/reader.ts';
import type { Store } from '../store/store.ts';
import { type LogPlace, PlaceTakenError, type RaftHost } from './raft-host.ts';

/**
 * Time limit for the trial run of a write. Other writes wait meanwhile, and each replica then needs the same time again to apply
 * the write.
 */
const LONGEST_WRITE_MS = 10_000;

/** A log position that never matches, so that a write proposed with it cannot enter the log. */
const NOWHERE = -1;

export interface WriteAdmissionOptions {
  readonly host: Pick<RaftHost, 'status' | 'settled'>;
  readonly store: Pick<Store, 'rehearse'> & { readonly scales: Pick<Store['scales'], 'weigh' | 'forget'> };
  readonly clock: Clock;
}

export interface PendingWrite {
  readonly sql: string;
  readonly params: readonly SqlValue[];
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
  /** Waits for `event`, but rejects when the write's deadline passes or its caller cancels. */
  readonly inTime: (event: Promise<void>) => Promise<void>;
}

export class WriteAdmission {
  readonly #options: WriteAdmissionOptions;
  /** Set while other writes must wait: one write has exclusive use of the log, or a new leader applies its backlog. */
  #alone: Promise<void> | undefined;
  /** Latest term in which this node, as the leader, has applied all entries of earlier leaders. */
  #term = 0;

  constructor(options: WriteAdmissionOptions) {
    this.#options = options;
  }

  /** Whether a write may enter now. If not, `enter` waits until it may. */
  mayEnter(sql: string): boolean {
    const { host, store } = this.#options;
    const { role, term } = host.status;
    return role === 'leader' && this.#alone === undefined && term === this.#term && store.scales.weigh(sql) === 'light';
  }

  /**
   * Calls `propose` when the write may enter the log, and returns its result.
   * @throws RpcError `too-much-work`, or what `inTime` and `propose` reject with
   */
  async enter<T>(write: PendingWrite, propose: (place?: LogPlace) => Promise<T>): Promise<T> {
    for (;;) {
      if (this.mayEnter(write.sql)) return propose();
      if (this.#alone !== undefined) {
        await write.inTime(this.#alone);
        continue;
      }
      const { role, term } = this.#options.host.status;
      const { promise, resolve } = Promise.withResolvers<void>();
      // Only a leader makes other writes wait.
      if (role === 'leader') this.#alone = promise;
      try {
        // Propose the write although this node is not the leader: the Raft host then refuses it and names the leader. If this
        // node has become the leader by then, NOWHERE forces a retry, so that the write still gets its trial run.
        if (role !== 'leader') return await propose({ term, after: NOWHERE });
        if (term !== this.#term) await this.#settle(write);
        else return await this.#enterAlone(write, propose);
      } catch (error) {
        if (!(error instanceof PlaceTakenError)) throw error;
      } finally {
        if (this.#alone === promise) this.#alone = undefined;
        resolve();
      }
    }
  }

  /** Resolves when the whole log is applied or this node does not lead. */
  async #settle({ inTime }: PendingWrite): Promise<void> {
    await inTime(this.#options.host.settled());
    this.#options.store.scales.forget();
    this.#term = this.#options.host.status.term;
  }

  async #enterAlone<T>(write: PendingWrite, propose: (place?: LogPlace) => Promise<T>): Promise<T> {
    const { host, store } = this.#options;
    await this.#settle(write);
    const { term, lastIndex, appliedIndex, role } = host.status;
    // Other writes that were queued in the mailbox may have entered the log during the wait.
    if (role !== 'leader' || appliedIndex < lastIndex)
      throw new PlaceTakenError(
        `the write cannot be appended yet: log entry ${lastIndex} is not applied, or this node is not the leader`,
      );
    if (store.scales.weigh(write.sql) === 'heavy') await this.#rehearse(write);
    try {
      return await propose({ term, after: lastIndex });
    } finally {
      // Wait until the write is applied, even if its caller has gone. The cost of later writes must be estimated with the schema
      // that this write leaves.
      await host.settled();
      store.scales.forget();
    }
  }

  async #rehearse({ sql, params, deadlineMs, signal }: PendingWrite): Promise<void> {
    // The trial run gets half of the remaining time. The other half is for applying the write.
    const timeoutMs = Math.min(LONGEST_WRITE_MS, (deadlineMs - this.#options.clock.now()) / 2);
    if (timeoutMs <= 0)
      throw new RpcError('expired', 'the deadline passed before the leader could test the write on its database');
    try {
      await this.#options.store.rehearse(sql, params, { timeoutMs, signal });
    } catch (error) {
      if (signal.aborted) throw new RpcError('cancelled', 'the caller cancelled the request', { maybeApplied: false });
      if (!(error instanceof ReadTimeoutError)) throw error;
      throw new RpcError(
        'too-much-work',
        `the write takes more than ${Math.round(timeoutMs)} ms, half of its timeout and at most ${LONGEST_WRITE_MS} ms: divide it, add an index, or give it more time`,
      );
    }
  }
}
