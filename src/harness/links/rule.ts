import { sum } from '../../runtime/sum.ts';
import type { CallCounters } from './recorder/records.ts';
import type { RequestRule, StatementRule } from './faults/call-rules.ts';

/** The name that stands for all load generators in a `Direction`. Members use their IDs. */
export const CLIENT = 'client';

/**
 * The traffic from one party (a member, or CLIENT) to another, requests and replies alike. A TCP connection carries both
 * directions between two parties, no matter which of them opened it.
 */
export interface Direction {
  readonly from: string;
  readonly to: string;
}

/** A fault's effect on the traffic from one sender to one receiver. No rule drops bytes of a stream that stays open. */
export interface LinkRule {
  /** `hold`: connections stay, bytes wait, new connections get no response. `cut`: all connections are reset. */
  readonly block?: 'hold' | 'cut';
  /** Delay of every chunk, in order. Milliseconds >= 0. */
  readonly delayMs?: number;
  /** Up to this much additional delay, uniformly distributed. Milliseconds >= 0. */
  readonly jitterMs?: number;
  /** Bandwidth limit for all connections of the direction together, > 0. */
  readonly bytesPerSecond?: number;
  /** Share of the packets (1,460 bytes each) that are lost, 0 <= p < 1. As in TCP, a lost packet delays all data after it. */
  readonly lossProbability?: number;
  /** Milliseconds until a lost packet is sent again, doubled each time. Default 200 (Linux). */
  readonly retransmitMs?: number;
  /** Resets all connections at once, and then again after each such period. Milliseconds > 0. */
  readonly resetEveryMs?: number;
  /** Delay after which the other end learns of a closed connection. Milliseconds >= 0. */
  readonly closeDelayMs?: number;
  /**
   * Only on links. The connections that the sender has open to the receiver stay open for the sender, and carry nothing any more.
   * They are reset when the rule is lifted. New connections work.
   */
  readonly killsOpenConnections?: true;
  /** Only on links that read calls. Effects on the sender's single requests. */
  readonly requests?: readonly RequestRule[];
  /** Only on links that read calls. Effects on the sender's statements to a database. */
  readonly statements?: readonly StatementRule[];
}

export interface DirectedRule extends Direction {
  readonly rule: LinkRule;
}

export interface AppliedRules {
  /** Removes these rules, and keeps those of other faults. Resolves when they have no effect any more. */
  lift(): Promise<void>;
}

/**
 * Totals of the traffic from one sender to one receiver, since counting began. bytesIn = bytesForwarded + bytesHeld +
 * bytesDiscarded.
 */
export interface DirectionCounters extends Direction {
  /** Time of reading, in milliseconds of a clock that only the proxy knows. */
  readonly atMs: number;
  /** Bytes read from the sender. */
  readonly bytesIn: number;
  /** Pieces in which those bytes were read. A message that is sent alone is one piece. Present only on links. */
  readonly chunksIn?: number;
  /** Bytes written to the receiver's socket. */
  readonly bytesForwarded: number;
  /** Bytes that are queued at this moment. */
  readonly bytesHeld: number;
  /** Bytes that were waiting when their connection broke. */
  readonly bytesDiscarded: number;
  /** Connections that are open at this moment. */
  readonly connectionsOpen: number;
  /** Connections accepted, including held and refused ones. */
  readonly connectionsTotal: number;
  /** Connections that were accepted and reset at once, because a rule with `block: 'cut'` applied. */
  readonly connectionsRefused: number;
  /** Connections that were reset by `resetEveryMs`, by `block: 'cut'`, or by the command `reset`. */
  readonly resets: number;
  /** Chunks that a rule delayed. */
  readonly chunksDelayed: number;
  /** Chunks that lost at least one packet. */
  readonly chunksLost: number;
  /** Number of times that a piece of data had to wait for the bandwidth limit. */
  readonly chunksThrottled: number;
  /** Connection closes that a rule delayed. */
  readonly closesDelayed: number;
  /** Whether the sender was seen to open a connection to the receiver. Absent means no. */
  readonly isDialler?: boolean;
  /**
   * TCP resets that the whole machine has sent, without those for the links' own polls. Its growth is an upper bound for the
   * connections that links have refused while their member was down, which no other counter has. Present only for links on Linux.
   */
  readonly resetsOfMachine?: number;
  /** The sender's calls to the receiver. Present only if the links read calls. */
  readonly calls?: CallCounters;
  /** Present only once `killsOpenConnections` has applied. */
  readonly dead?: DeadConnectionCounters;
  /** Present only where rules act on packets. A chunk is then a packet, and bytes include its headers. */
  readonly packets?: PacketCounters;
}

export interface DeadConnectionCounters {
  readonly connections: number;
  /** Dead connections that the sender has written to. */
  readonly used: number;
  /** Dead connections that the sender has closed, or that were reset when the rule was lifted. */
  readonly closed: number;
  /** Dead connections that the sender has written to, and has open at this moment. */
  readonly kept: number;
}

/** Packet counts from the kernel. A large TCP write counts as one packet, except while a loss fault is active. */
export interface PacketCounters {
  /** Packets that were neither blocked nor lost. */
  readonly passed: number;
  /** Packets dropped by a block. */
  readonly blocked: number;
  /** Packets dropped because the queue of a bandwidth limit was full. */
  readonly overflowedQueue: number;
  /** Packets lost because the relay that delays them was too slow, in all directions together. */
  readonly overflowedRelay: number;
  /** Bytes that the current bandwidth limit lets pass in one burst after an idle period. */
  readonly burstBytes: number;
  /** Uncertainty of `atMs`: the kernel's counters were read at most this long before it. */
  readonly readingMs: number;
}

/** Names of the counters that every network has. */
export type CounterName = Exclude<
  keyof DirectionCounters,
  keyof Direction | 'atMs' | 'chunksIn' | 'isDialler' | 'resetsOfMachine' | 'calls' | 'dead' | 'packets'
>;

export function directionKey({ from, to }: Direction): string {
  return `${from}->${to}`;
}

/**
 * Combines the rules of several faults into one. The stricter block and the smaller bandwidth win, and delays add up. A packet is
 * lost if any rule loses it.
 */
export function combineRules(rules: readonly LinkRule[]): LinkRule {
  const given = (name: Exclude<keyof LinkRule, 'block' | 'killsOpenConnections' | 'requests' | 'statements'>) =>
    rules.map((rule) => rule[name]).filter((value) => value !== undefined);
  const blocks = rules.map((rule) => rule.block);
  const lossProbability = 1 - given('lossProbability').reduce((passes, probability) => passes * (1 - probability), 1);
  const requests = rules.flatMap((rule) => rule.requests ?? []);
  const statements = rules.flatMap((rule) => rule.statements ?? []);
  const combined = {
    block: blocks.includes('cut') ? ('cut' as const) : blocks.includes('hold') ? ('hold' as const) : undefined,
    delayMs: sum(given('delayMs')),
    jitterMs: sum(given('jitterMs')),
    bytesPerSecond: least(given('bytesPerSecond')),
    lossProbability,
    retransmitMs: lossProbability > 0 ? Math.max(0, ...given('retransmitMs')) || DEFAULT_RETRANSMIT_MS : 0,
    resetEveryMs: least(given('resetEveryMs')),
    closeDelayMs: Math.max(0, ...given('closeDelayMs')),
    killsOpenConnections: rules.some((rule) => rule.killsOpenConnections) || undefined,
    requests: requests.length > 0 ? requests : undefined,
    statements: statements.length > 0 ? statements : undefined,
  };
  // Drop unset and zero values, because callers take an empty object to mean that no rule applies.
  return Object.fromEntries(Object.entries(combined).filter(([, value]) => value !== undefined && value !== 0));
}

export const DEFAULT_RETRANSMIT_MS = 200;

function least(values: readonly number[]): number | undefined {
  return values.length === 0 ? undefined : Math.min(...values);
}
