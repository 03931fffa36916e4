// Draws a cluster and a change of it from a seed, and says what its operations cost by construction.

import { Random } from '../../../src/runtime/random.ts';

const PAGE_BYTES = 4_096;

export interface ClusterSettings {
  readonly members: number;
  readonly leader: number;
  /** The members that get requests: the leader, each in turn, or the first whatever its role. */
  readonly entry: 'leader' | 'any' | 'first';
  readonly messageBytes: number;
  readonly entryBytes: number;
  readonly leaderSyncs: number;
  readonly readRounds: number;
  readonly heartbeatMs: number;
  readonly leakBytes: number;
  /** The leader prints this much for each write. */
  readonly logBytes: number;
  /** The leader waits this long before each write. */
  readonly lingerMs: number;
  /** The kind of a fault that hits a follower. */
  readonly fault: string | undefined;
  readonly awayMs: number;
  readonly catchUpBytes: number;
  readonly stallMs: number;
  /** The leader stalls only at every so many returns of a follower. */
  readonly stallEvery: number;
  /** A follower that returns gets nothing but heartbeats for this long. */
  readonly copyAfterMs: number;
  /** Each member fills its log with zeros at its start, in one write of this size. */
  readonly zeroedBytes: number;
  /** An operation waits this long if the leader has another one under way. */
  readonly contendedMs: number;
}

type Change = (base: ClusterSettings) => Partial<ClusterSettings>;

export const USUAL: ClusterSettings = {
  members: 3,
  leader: 0,
  entry: 'leader',
  messageBytes: 100,
  entryBytes: 4_000,
  leaderSyncs: 1,
  readRounds: 1,
  heartbeatMs: 100,
  leakBytes: 0,
  logBytes: 0,
  lingerMs: 0,
  fault: undefined,
  awayMs: 600,
  catchUpBytes: 20_000,
  stallMs: 0,
  stallEvery: 1,
  copyAfterMs: 0,
  zeroedBytes: 0,
  contendedMs: 0,
};

/** Each harmful change, with the account and the figure that must fail the gate. */
const HARMFUL: readonly { readonly change: Change; readonly id: string; readonly needsFault?: true }[] = [
  { change: ({ entryBytes }) => ({ entryBytes: 3 * entryBytes }), id: 'each write: bytes between members' },
  { change: ({ leaderSyncs, members }) => ({ leaderSyncs: 2 * leaderSyncs + members }), id: 'each write: bytes to disk' },
  { change: ({ readRounds }) => ({ readRounds: 2 * readRounds + 1 }), id: 'each read: messages between members' },
  { change: ({ heartbeatMs }) => ({ heartbeatMs: heartbeatMs / 5 }), id: 'idle second: messages between members' },
  { change: () => ({ leakBytes: 500_000 }), id: 'each read: memory that stays' },
  { change: () => ({ logBytes: 500 }), id: 'each write: bytes logged' },
  { change: () => ({ lingerMs: 100 }), id: 'each write: time alone' },
  { change: () => ({ catchUpBytes: 2_000_000 }), id: 'of follower: bytes to catch up', needsFault: true },
  { change: () => ({ stallMs: 1_500 }), id: 'of follower: longest gap', needsFault: true },
  { change: () => ({ stallMs: 1_500, stallEvery: 3 }), id: 'of follower: longest gap', needsFault: true },
  { change: () => ({ copyAfterMs: 60_000 }), id: 'of follower: time to catch up', needsFault: true },
  { change: () => ({ contendedMs: 200 }), id: 'under load: mean response time' },
];

const HARMLESS: readonly Change[] = [
  () => ({}),
  ({ leader, members }) => ({ leader: (leader + 1) % members }),
  ({ entryBytes }) => ({ entryBytes: Math.round(1.1 * entryBytes) }),
  ({ heartbeatMs }) => ({ heartbeatMs: 1.5 * heartbeatMs }),
  () => ({ zeroedBytes: 2 ** 20 }),
];

/** Returns the settings of both commits, and the id of the figure that rose, if one did. */
export function drawCluster(seed: number) {
  const random = new Random(seed).fork('cluster');
  const members = random.pick([3, 3, 5]);
  const harmful = random.chance(0.6) ? random.pick(HARMFUL) : undefined;
  const base: ClusterSettings = {
    ...USUAL,
    members,
    leader: random.pick([0, 1, 2]),
    entry: random.pick<ClusterSettings['entry']>(harmful ? ['leader', 'any'] : ['leader', 'any', 'first']),
    entryBytes: random.pick([2_000, 4_000, 16_000]),
    leaderSyncs: random.pick([1, 2]),
    readRounds: random.pick([0, 1, 2]),
    heartbeatMs: random.pick([50, 100, 150]),
    fault: harmful?.needsFault || random.chance(0.4) ? random.pick(['hold', 'crash']) : undefined,
  };
  return { base, head: { ...base, ...(harmful?.change ?? random.pick(HARMLESS))(base) }, risen: harmful?.id };
}

export function knownCosts(settings: ClusterSettings) {
  const { members, leader, entry, messageBytes, entryBytes, leaderSyncs, readRounds, heartbeatMs } = settings;
  const followers = members - 1;
  const passedOn = { leader: 0, any: followers / members, first: Number(leader !== 0) }[entry];
  const forwardBytes = 2 * messageBytes * passedOn;
  return {
    writeBytes: followers * (entryBytes + messageBytes) + forwardBytes,
    writeSyncs: leaderSyncs + followers,
    writeDiskBytes: PAGE_BYTES * (leaderSyncs + followers),
    readBytes: 2 * followers * readRounds * messageBytes + forwardBytes,
    idleBytes: (2 * followers * messageBytes * 1_000) / heartbeatMs,
  };
}
