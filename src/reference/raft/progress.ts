// What a leader knows about one follower. The states follow etcd/raft.

import { assert } from '../../runtime/assert.ts';
import { RingQueue } from '../../runtime/ring-queue.ts';

/**
 * - `probe`: the leader guesses where the logs agree. It sends one request with entries at a time,
 *   and the answers move `nextIndex`.
 * - `replicate`: the guess is confirmed. Requests are pipelined, and `nextIndex` runs ahead of the
 *   answers. After a lost request, the follower rejects the next heartbeat, which is sent at
 *   `nextIndex - 1`, and that leads back to `probe`.
 * - `snapshot`: the follower lacks entries that the log has forgotten. It rejects heartbeats, sent
 *   at the base of the log, until it has a snapshot.
 *
 * Invariants:
 * 1. matchIndex < nextIndex, and matchIndex never decreases.
 * 2. The follower's disk holds the leader's log up to matchIndex. If the disk was replaced, so is this record; see recovery.ts.
 * 3. The log has the entry before nextIndex, or begins after it.
 */
export type ProgressState = 'probe' | 'replicate' | 'snapshot';

export class Progress {
  #state: ProgressState = 'probe';
  #matchIndex = 0;
  #nextIndex: number;
  /** In `probe`: a request with entries is unanswered. */
  #probing = false;
  /** In `replicate`: the last index of each unanswered request. */
  readonly #inflight = new RingQueue<number>();
  readonly #maxInflight: number;
  /** The latest broadcast that the follower answered. */
  answeredRound = 0;
  /** Answers to earlier broadcasts don't count, because the follower joined later. */
  sinceRound = 0;
  /** The leader's latest broadcast when it last learned of a new disk or a higher match index. */
  learnedRound = 0;
  /** How far the follower's state machine was at its last answer. */
  appliedIndex = 0;
  /** The leader's tick at the last answer. */
  heardTick: number;
  /** Identifies the follower's disk; see recovery.ts. */
  readonly incarnation: number;
  /**
   * Set while the follower recovers. All others must answer broadcast `round`, and store the entry
   * at `upTo`, which the leader appended right after it.
   */
  recovery: { readonly round: number; readonly upTo: number } | undefined;

  constructor(nextIndex: number, maxInflight: number, nowTick: number, incarnation = 0) {
    this.incarnation = incarnation;
    this.#nextIndex = nextIndex;
    this.#maxInflight = maxInflight;
    // A new leader gives every follower one election timeout to answer.
    this.heardTick = nowTick;
  }

  /** Whether the follower's answers count towards a majority. */
  get counts(): boolean {
    return this.recovery === undefined;
  }

  /** Whether it may become a voter: it has the log, except for what is on its way. */
  get isReady(): boolean {
    return this.counts && this.#state === 'replicate';
  }

  get state(): ProgressState {
    return this.#state;
  }

  get matchIndex(): number {
    return this.#matchIndex;
  }

  get nextIndex(): number {
    return this.#nextIndex;
  }

  get inflight(): number {
    return this.#state === 'replicate' ? this.#inflight.length : Number(this.#probing);
  }

  get canSend(): boolean {
    if (this.#state === 'snapshot') return false;
    return this.#state === 'probe' ? !this.#probing : this.#inflight.length < this.#maxInflight;
  }

  sent(lastIndex: number): void {
    assert(this.canSend && lastIndex >= this.#nextIndex, `sent ${lastIndex} at next index ${this.#nextIndex}`);
    if (this.#state === 'probe') {
      this.#probing = true;
      return;
    }
    this.#inflight.push(lastIndex);
    this.#nextIndex = lastIndex + 1;
  }

  /** Returns whether the match index advanced. */
  accepted(matchIndex: number): boolean {
    const advanced = matchIndex > this.#matchIndex;
    this.#matchIndex = Math.max(this.#matchIndex, matchIndex);
    // This answers an earlier request.
    if (this.#state === 'snapshot' && matchIndex < this.#nextIndex - 1) return advanced;
    this.#nextIndex = Math.max(this.#nextIndex, this.#matchIndex + 1);
    this.#state = 'replicate';
    this.#probing = false;
    for (let first = this.#inflight.first; first !== undefined && first <= matchIndex; first = this.#inflight.first) {
      this.#inflight.shift();
    }
    return advanced;
  }

  /**
   * Handles the rejection of a request after `rejectedIndex`. The logs can agree up to `agreeIndex`
   * at most, and the leader's begins after `baseIndex`. Returns false for an answer that is too
   * old.
   */
  rejected(rejectedIndex: number, agreeIndex: number, baseIndex: number): boolean {
    if (this.#state === 'snapshot') return false;
    const stale = this.#state === 'probe' ? rejectedIndex !== this.#nextIndex - 1 : rejectedIndex >= this.#nextIndex;
    if (stale || rejectedIndex <= this.#matchIndex) return false;
    this.#nextIndex = Math.max(this.#matchIndex, Math.min(agreeIndex, rejectedIndex - 1)) + 1;
    this.#state = 'probe';
    this.#probing = false;
    this.#inflight.clear();
    this.logBegins(baseIndex);
    return true;
  }

  logBegins(baseIndex: number): void {
    if (this.#nextIndex > baseIndex && this.#state !== 'snapshot') return;
    this.#nextIndex = baseIndex + 1;
    this.#state = 'snapshot';
    this.#probing = false;
    this.#inflight.clear();
  }
}
