// Draws a seed's nodes, network, disks and faults. Each seed has a few faults with random weights
// ("swarm testing", A. Groce et al., ISSTA 2012). All at once would hide errors that only two
// together cause.

import type { Random } from '../runtime/random.ts';
import type { ReplicaOptions } from '../reference/node/replica.ts';

export const FAULTS = [
  /** The process ends. Its writes stay in the operating system. */
  'kill',
  /** Writes that were not synced are lost, or survive in part. */
  'power-failure',
  /** The power fails just after the node sent a message. */
  'power-failure-after-message',
  /** The power fails between a write and its sync. */
  'power-failure-in-write',
  /** The power fails while a node fetches a snapshot or replaces its database with it. */
  'power-failure-in-snapshot',
  /** The power of all nodes fails. */
  'blackout',
  /** The process ends, and its data folder is emptied. */
  'wipe',
  /** The process ends, and only its database is lost. */
  'lost-database',
  'pause',
  /** The node is cut off from all others: in both directions, or in one (`deaf`, `mute`). */
  'isolate',
  'deaf',
  'mute',
  /** One direction between two nodes is cut. */
  'one-way',
  /** The network is split into two parts. */
  'split',
  'lossy-network',
  'slow-disk',
  'stalled-disk',
  /** A sync fails, and the node ends. Often the power fails soon after, and memory is lost. */
  'failed-sync',
  'slow-database',
  // These are operations, not faults: the leader hands over, or the members change.
  'transfer',
  'change-members',
] as const;

export type Fault = (typeof FAULTS)[number];

const OPERATIONS: readonly Fault[] = ['transfer', 'change-members'];
const NOT_BY_OPERATORS = FAULTS.filter((fault) => !OPERATIONS.includes(fault));

export interface Weather {
  /** Number of voters when the cluster is founded. */
  readonly nodes: number;
  /** Number of further nodes that may become members. */
  readonly spares: number;
  /** Whether faults begin with the founding, or only once the cluster serves. */
  readonly foundedInTrouble: boolean;
  /** Virtual milliseconds with faults. */
  readonly troubleMs: number;
  /** What happens after the last fault. See simulation.ts. */
  readonly ending: 'blackout' | 'stray' | 'stalled-leader' | 'altered-database' | 'transfer';
  /** Mean time between two faults, in milliseconds. */
  readonly faultGapMs: number;
  /** Weight of each fault, relative to the others. */
  readonly faults: ReadonlyMap<Fault, number>;
  /** Probability that the victim of a fault is the leader. */
  readonly leaderBias: number;
  /** Mean time for which a process is down or paused, in milliseconds. */
  readonly downMs: number;
  /** Mean time for which a connection is cut, or a network or disk is bad, in milliseconds. */
  readonly troubledMs: number;
  readonly network: {
    readonly delayMs: number;
    /** Probability that a message takes `stragglerMs` instead. */
    readonly straggling: number;
    readonly stragglerMs: number;
    readonly duplication: number;
    readonly loss: number;
  };
  readonly syncMs: number;
  readonly applyMs: number;
  /** Clocks run at a rate from 1 / (1 + drift) to 1 + drift. */
  readonly drift: number;
  readonly segmentBytes: number;
  /** Size of the pieces in which snapshots are sent. */
  readonly snapshotChunkBytes: number;
  /** Size beyond which the log is compacted even while others read a snapshot. */
  readonly mostLogBytes: number;
  readonly maxSessions: number;
  readonly clients: number;
  readonly thinkMs: number;
  /** Probability that an operation goes to any node instead of the last known leader. */
  readonly roaming: number;
  readonly readShare: number;
  readonly settings: NonNullable<ReplicaOptions['settings']> & {
    readonly tickMs: number;
    readonly preVote: boolean;
    readonly checkQuorum: boolean;
    readonly electionTimeoutMs: { readonly min: number; readonly max: number };
  };
}

/** Groups of faults for some seeds, to find errors that need several rare events. */
const THEMES = {
  /** Nodes stand for election almost at the same time, and crash meanwhile. */
  storm: [
    'kill',
    'power-failure',
    'power-failure-after-message',
    'power-failure-in-write',
    'blackout',
    'lossy-network',
    'slow-disk',
  ],
  /** Leaders are cut off while clients still write to them, so logs diverge. */
  rivals: ['isolate', 'deaf', 'mute', 'one-way', 'split', 'pause', 'kill'],
  /** Disks are lost while other nodes are unreachable. */
  losses: ['wipe', 'wipe', 'lost-database', 'power-failure-in-snapshot', 'isolate', 'pause', 'kill', 'split'],
} as const satisfies Record<string, readonly Fault[]>;

/** @param nodes number of nodes; undefined: drawn from the seed */
export function drawWeather(random: Random, nodes: number | undefined): Weather {
  const theme = random.pick(['storm', 'rivals', 'losses', undefined, undefined, undefined] as const);
  const storm = theme === 'storm';
  const electionTimeoutMs = storm ? { min: 60, max: random.pick([70, 90]) } : { min: 150, max: 300 };
  const smallLimits = random.chance(0.5);
  // A separate random stream. Seeds keep the conditions that they had before operations were added.
  const operator = random.fork('operator');
  const weather: Weather = {
    nodes: nodes ?? random.pick(theme === 'losses' ? [3, 4, 5, 5, 7] : [1, 2, 3, 3, 3, 3, 3, 4, 5, 5]),
    spares: operator.pick([0, 0, 1, 2]),
    foundedInTrouble: random.chance(0.15),
    troubleMs: random.integer(1_500, 3_500),
    ending: endingOf(random, operator),
    faultGapMs: random.pick(storm ? [40, 80] : [150, 300, 800]),
    faults: new Map([...drawFaults(random, theme && THEMES[theme]), ...drawOperations(operator)]),
    leaderBias: theme === 'rivals' ? 0.9 : random.pick([0, 0.5, 0.9]),
    downMs: random.pick([5, 100, 400]),
    troubledMs: random.pick(theme === undefined ? [50, 400, 800] : [200, 400]),
    network: {
      delayMs: random.pick([0.5, 1.5, 8]),
      straggling: random.pick(storm ? [0.05, 0.2] : [0, 0.01, 0.1]),
      stragglerMs: random.pick([50, 200, 500]),
      duplication: random.pick([0, 0.05, 0.2]),
      loss: random.pick([0, 0, 0.01, 0.1]),
    },
    syncMs: random.pick([0.5, 2, 10]),
    applyMs: random.pick([0.2, 1, 10]),
    drift: random.pick([0, 0.05, 0.3]),
    segmentBytes: random.pick([2_048, 4_096, 65_536]),
    snapshotChunkBytes: random.pick([5_000, 20_000, 500_000]),
    mostLogBytes: random.pick([20_000, 1 << 30]),
    maxSessions: random.pick([4, 10_000, 10_000]),
    clients: random.pick([2, 6, 16]),
    thinkMs: random.pick([1, 10, 50]),
    roaming: random.pick([0.1, 0.3, 1]),
    readShare: random.pick([0.3, 0.5, 0.7]),
    settings: {
      tickMs: electionTimeoutMs.min / 6,
      electionTimeoutMs,
      heartbeatMs: electionTimeoutMs.min / 3,
      preVote: random.chance(storm ? 0.5 : 0.9),
      checkQuorum: !storm && random.chance(0.9),
      maxEntriesPerMessage: smallLimits ? random.integer(1, 5) : 1_024,
      maxBytesPerMessage: smallLimits ? random.integer(1, 400) : 1 << 20,
      maxInflightMessages: smallLimits ? random.integer(1, 4) : 64,
      keptLogBytes: random.pick([0, 1_000, 10_000, 1 << 30]),
    },
  };
  return { ...weather, settings: { ...weather.settings, ...drawOptions(random.fork('options'), weather) } };
}

/** Draws flow control and leases. The lease clock ratio is exactly the worst case of the drift. */
function drawOptions(random: Random, { drift, settings }: Weather) {
  return {
    maxUnappliedBytes: random.pick([700, 3_000, 1 << 30, 1 << 30]),
    leaseClockRatio: settings.checkQuorum && random.chance(0.4) ? (1 + drift) ** 2 : undefined,
  };
}

function endingOf(random: Random, operator: Random): Weather['ending'] {
  const ending = random.pick(['blackout', 'stray', 'stalled-leader', 'altered-database'] as const);
  return operator.chance(0.2) ? 'transfer' : ending;
}

function drawOperations(operator: Random): readonly (readonly [Fault, number])[] {
  return OPERATIONS.filter(() => operator.chance(0.4)).map((operation) => [operation, operator.pick([1, 2, 5])]);
}

function drawFaults(random: Random, theme: readonly Fault[] | undefined): ReadonlyMap<Fault, number> {
  const faults = new Map<Fault, number>();
  const share = theme === undefined ? random.pick([0.2, 0.4, 0.7]) : 0.8;
  for (const fault of theme ?? NOT_BY_OPERATORS) {
    if (random.chance(share)) faults.set(fault, (faults.get(fault) ?? 0) + random.pick([1, 2, 5]));
  }
  if (faults.size === 0) faults.set(random.pick(theme ?? NOT_BY_OPERATORS), 1);
  return faults;
}
