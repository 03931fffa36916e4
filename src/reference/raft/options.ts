// Options of the core, checked once.

import type { Random } from '../../runtime/random.ts';
import { Configurations, membersOf } from './configuration.ts';
import type { Base, Entry, HardState, NodeId, Recovery } from './protocol.ts';

export interface RaftOptions {
  readonly id: NodeId;
  /** Voters at the founding of the cluster, the same for every node. Needed without `base`. */
  readonly peers?: readonly NodeId[];
  /**
   * Draws election timeouts and the first read request id. Needs a new seed for every start, or a
   * node could mistake an answer to its previous run for an answer to this one.
   */
  readonly random: Random;
  /** As read from disk. `{ term: 0, votedFor: undefined }` for a new node. */
  readonly hardState: HardState;
  /** Where the log on disk begins. Default: at index 1, with `peers` as voters. */
  readonly base?: Base;
  /** The log as read from disk, from the base on. */
  readonly entries: readonly Entry[];
  /**
   * The state machine has applied the entries up to here. 0 for a new node. If this is before the
   * base, the state machine was lost, and the core asks for a snapshot.
   */
  readonly appliedIndex: number;
  /**
   * The record that the host wrote when this node lost its disk. Needed at every start after that,
   * for ever; see recovery.ts.
   */
  readonly recovery?: Recovery;
  /** Milliseconds between tick inputs. Default 10. */
  readonly tickMs?: number;
  /**
   * Milliseconds, default 150 to 300. A follower that hears no leader for a time drawn from this
   * range stands for election.
   */
  readonly electionTimeoutMs?: { readonly min: number; readonly max: number };
  /** Milliseconds between heartbeats, below the shortest election timeout. Default 50. */
  readonly heartbeatMs?: number;
  /** Maximum entries in one append-request, >= 1. Default 1,024. */
  readonly maxEntriesPerMessage?: number;
  /**
   * Maximum bytes of data in one append-request, >= 1. A larger entry travels alone. Default 1 MiB.
   */
  readonly maxBytesPerMessage?: number;
  /** Maximum unanswered append-requests with entries per follower, >= 1. Default 64. */
  readonly maxInflightMessages?: number;
  /**
   * A leader refuses proposals while its log holds this many bytes that it has not applied, >= 1.
   * They can all end up in one append, and a leader whose disk takes too long steps down. An entry
   * counts as its data plus 200 bytes. A follower that has this much to apply acknowledges no
   * further entries. Default 16 MiB.
   */
  readonly maxUnappliedBytes?: number;
  /** Bytes of the log that compaction keeps in memory for slow followers, >= 0. Default 8 MiB. */
  readonly keptLogBytes?: number | undefined;
  /**
   * Ask whether an election could be won before raising the term (dissertation 9.6). Default true.
   */
  readonly preVote?: boolean;
  /**
   * Leaders step down if no quorum answers for the longest election timeout, and voters that hear a
   * leader elect no other (dissertation 6.2, 4.2.3). Leaders also step down if only their own disk
   * stalls for three such timeouts. Default true.
   */
  readonly checkQuorum?: boolean;
  /**
   * Turns on lease reads; see lease.ts. The value, >= 1, is the maximum ratio between the clock
   * rates of any two nodes. Beyond that, reads can be stale. Needs `checkQuorum`. All nodes need
   * this option and the same timeouts. Default: a quorum confirms every read.
   */
  readonly leaseClockRatio?: number | undefined;
}

/** An option is invalid. The message names it and its value. */
export class RaftOptionsError extends Error {
  override readonly name = 'RaftOptionsError';
  readonly code = 'invalid-raft-options';
}

/** The options with durations in ticks and defaults filled in. */
export interface Settings {
  readonly id: NodeId;
  readonly base: Base;
  readonly electionMinTicks: number;
  readonly electionMaxTicks: number;
  readonly heartbeatTicks: number;
  readonly maxEntriesPerMessage: number;
  readonly maxBytesPerMessage: number;
  readonly maxInflightMessages: number;
  readonly maxUnappliedBytes: number;
  readonly keptLogBytes: number;
  readonly preVote: boolean;
  readonly checkQuorum: boolean;
  /** Length of a lease on the leader's clock. Undefined without lease reads. */
  readonly leaseMs: number | undefined;
}

/** Throws RaftOptionsError. */
export function settingsOf(options: RaftOptions): Settings {
  const { id, peers = [], base = { index: 0, term: 0, configuration: { voters: peers } } } = options;
  const { voters } = base.configuration;
  const { min, max } = options.electionTimeoutMs ?? { min: 150, max: 300 };
  const tickMs = positive('tickMs', options.tickMs ?? 10);
  demand(new Set(voters).size === voters.length, `voters must differ: ${JSON.stringify(voters)}`);
  demand(min <= max, `electionTimeoutMs: min ${min} is above max ${max}`);
  const settings: Settings = {
    id,
    base,
    electionMinTicks: Math.ceil(positive('electionTimeoutMs.min', min) / tickMs),
    electionMaxTicks: Math.ceil(positive('electionTimeoutMs.max', max) / tickMs),
    heartbeatTicks: Math.ceil(positive('heartbeatMs', options.heartbeatMs ?? 50) / tickMs),
    maxEntriesPerMessage: count('maxEntriesPerMessage', options.maxEntriesPerMessage ?? 1_024),
    maxBytesPerMessage: count('maxBytesPerMessage', options.maxBytesPerMessage ?? 1024 * 1024),
    maxInflightMessages: count('maxInflightMessages', options.maxInflightMessages ?? 64),
    maxUnappliedBytes: count('maxUnappliedBytes', options.maxUnappliedBytes ?? 16 << 20),
    keptLogBytes: options.keptLogBytes ?? 8 << 20,
    preVote: options.preVote ?? true,
    checkQuorum: options.checkQuorum ?? true,
    // A voter's first tick may come directly after it heard the leader.
    leaseMs: leaseOf(options, (Math.ceil(min / tickMs) - 1) * tickMs),
  };
  demand(
    options.recovery === undefined || (Number.isSafeInteger(options.recovery.incarnation) && options.recovery.incarnation > 0),
    `recovery.incarnation must be an integer above 0, not ${options.recovery?.incarnation}`,
  );
  demand(
    settings.heartbeatTicks < settings.electionMinTicks,
    `heartbeatMs must be below electionTimeoutMs.min, in whole ticks of ${tickMs} ms: ${settings.heartbeatTicks} ticks against ${settings.electionMinTicks}`,
  );
  demand(
    Number.isSafeInteger(settings.keptLogBytes) && settings.keptLogBytes >= 0,
    `keptLogBytes must be an integer >= 0, not ${settings.keptLogBytes}`,
  );
  checkStored(options, base);
  return settings;
}

/** @param promisedMs how long a voter refuses to vote, on its own clock */
function leaseOf({ leaseClockRatio, checkQuorum = true }: RaftOptions, promisedMs: number): number | undefined {
  if (leaseClockRatio === undefined) return undefined;
  demand(leaseClockRatio >= 1, `leaseClockRatio must be at least 1, not ${leaseClockRatio}`);
  demand(checkQuorum, 'leaseClockRatio needs checkQuorum, which stops voters from electing another leader during a lease');
  return promisedMs / leaseClockRatio;
}

function checkStored({ id, hardState, entries, appliedIndex }: RaftOptions, base: Base): void {
  demand(
    Number.isSafeInteger(hardState.term) && hardState.term >= 0,
    `hardState.term must be an integer >= 0, not ${hardState.term}`,
  );
  demand(
    Number.isSafeInteger(appliedIndex) && appliedIndex >= 0 && appliedIndex <= base.index + entries.length,
    `appliedIndex must be from 0 to the log's last index ${base.index + entries.length}, not ${appliedIndex}`,
  );
  const configurations = new Configurations([base]);
  configurations.append(entries);
  let previousTerm = Math.max(1, base.term);
  entries.forEach((entry, at) => {
    const index = base.index + at + 1;
    demand(entry.index === index, `the log must have no gap: index ${entry.index} is where ${index} belongs`);
    demand(
      entry.term >= previousTerm,
      `terms must not decrease along the log: index ${entry.index} has ${entry.term} after ${previousTerm}`,
    );
    previousTerm = entry.term;
  });
  demand(
    appliedIndex >= base.index || [...membersOf(configurations.latest.configuration)].some((member) => member !== id),
    `the log begins after index ${base.index}, the state machine has applied only ${appliedIndex}, and no other node can supply the missing entries`,
  );
  const lastTerm = entries.at(-1)?.term ?? base.term;
  demand(
    lastTerm <= hardState.term,
    `the log's last term ${lastTerm} is above hardState.term ${hardState.term}: the hard state was lost`,
  );
}

function demand(condition: boolean, message: string): void {
  if (!condition) throw new RaftOptionsError(message);
}

function positive(name: string, value: number): number {
  demand(Number.isFinite(value) && value > 0, `${name} must be above 0, not ${value}`);
  return value;
}

function count(name: string, value: number): number {
  demand(Number.isSafeInteger(value) && value >= 1, `${name} must be an integer >= 1, not ${value}`);
  return value;
}
