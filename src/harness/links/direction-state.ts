import type { Cancel, Clock } from '../../runtime/clock.ts';
import { known } from '../../runtime/assert.ts';
import type { Random } from '../../runtime/random.ts';
import type { CallHooks } from './faults/statement-interceptor.ts';
import { combineRules, type CounterName, type DeadConnectionCounters, type Direction, type LinkRule } from './rule.ts';

export type MutableCounters = Record<CounterName | 'chunksIn', number>;
export type MutableDeadCounters = Record<keyof DeadConnectionCounters, number>;

export interface RuleFollower {
  reconsider(): void;
}

/** A connection that can be reset by a fault on its traffic in either direction. */
export interface Resettable extends RuleFollower {
  reset(): void;
  cut(): void;
  /** Makes the connection dead, if it was opened in this direction. See `killsOpenConnections`. */
  kill(direction: DirectionState, counters: MutableDeadCounters): void;
}

/** TCP payload of one Ethernet packet. Loss is simulated separately for each packet of this size. */
const PACKET_BYTES = 1_460;

/** Limit on retransmissions of one packet. Real TCP would soon give up too. */
const MAX_RETRANSMISSIONS = 8;

/** Under a bandwidth limit, data is sent in pieces that take this long. They are short, so that traffic flows evenly. */
const PIECE_MS = 20;
const LARGEST_PIECE_BYTES = 16_384;

/**
 * The state of one direction (the traffic from one sender to one receiver): its fault rules, its counters, and the bandwidth that
 * its connections share.
 */
export class DirectionState {
  readonly direction: Direction;
  readonly counters: MutableCounters = newCounters();
  /** Whether the sender has opened a connection to the receiver. */
  isDialler = false;
  /** Undefined unless the links read the sender's calls to the receiver. */
  calls: CallHooks | undefined;
  dead: MutableDeadCounters | undefined;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #layers = new Map<string, LinkRule>();
  readonly #followers = new Set<RuleFollower>();
  readonly #connections = new Set<Resettable>();
  #rule: LinkRule = {};
  #idle = true;
  /** Time at which the last bandwidth reservation ends. */
  #takenUntilMs = 0;
  #bandwidthEpoch = 0;
  #cancelReset: Cancel | undefined;

  constructor(direction: Direction, clock: Clock, random: Random) {
    this.direction = direction;
    this.#clock = clock;
    this.#random = random;
  }

  /** The combination of all fault rules that apply to this direction now. */
  get rule(): LinkRule {
    return this.#rule;
  }

  /** Whether no fault rule applies, so that traffic passes unchanged. */
  get idle(): boolean {
    return this.#idle;
  }

  /** A counter that increases whenever the bandwidth limit changes. Bandwidth reservations from before a change are invalid. */
  get bandwidthEpoch(): number {
    return this.#bandwidthEpoch;
  }

  /** Adds or replaces the rule with this name. It takes effect at once. */
  setRule(name: string, rule: LinkRule): void {
    this.#layers.set(name, rule);
    this.#change();
    if (rule.killsOpenConnections === undefined) return;
    this.dead ??= { connections: 0, used: 0, closed: 0, kept: 0 };
    for (const connection of this.#connections) connection.kill(this, this.dead);
  }

  liftRule(name: string): void {
    if (this.#layers.delete(name)) this.#change();
  }

  addFollower(follower: RuleFollower): void {
    this.#followers.add(follower);
  }

  removeFollower(follower: RuleFollower): void {
    this.#followers.delete(follower);
  }

  /** Registers a connection, so that it is told of rule changes and can be reset by a fault. */
  addConnection(connection: Resettable): void {
    this.#connections.add(connection);
  }

  removeConnection(connection: Resettable): void {
    this.#connections.delete(connection);
  }

  /** Resets every connection that carries traffic from this sender to this receiver. Returns the number of connections. */
  resetAll(how: 'reset' | 'cut' = 'reset'): number {
    const connections = [...this.#connections];
    for (const connection of connections) connection[how]();
    this.counters.resets += connections.length;
    return connections.length;
  }

  /** Returns a chunk's delay, including jitter and loss. Each call draws new random numbers. */
  drawDelay(bytes: number, counters: MutableCounters): number {
    const { delayMs = 0, jitterMs = 0, lossProbability = 0 } = this.#rule;
    const jitter = jitterMs > 0 ? this.#random.float() * jitterMs : 0;
    const lost = lossProbability > 0 ? this.#drawLoss(bytes, lossProbability) : 0;
    if (lost > 0) counters.chunksLost++;
    return delayMs + jitter + lost;
  }

  /** Maximum number of bytes in one bandwidth reservation. */
  get pieceBytes(): number {
    const perPiece = ((this.#rule.bytesPerSecond ?? Number.POSITIVE_INFINITY) * PIECE_MS) / 1_000;
    return Math.max(1, Math.min(LARGEST_PIECE_BYTES, Math.floor(perPiece)));
  }

  /** Reserves bandwidth, in the order of the calls. Returns the time when the bytes may leave. */
  reserve(bytes: number): number {
    const bytesPerSecond = known(this.#rule.bytesPerSecond, 'reserved only where bandwidth is limited');
    this.#takenUntilMs = Math.max(this.#takenUntilMs, this.#clock.now()) + (bytes / bytesPerSecond) * 1_000;
    return this.#takenUntilMs;
  }

  close(): void {
    this.#cancelReset?.();
    this.#cancelReset = undefined;
  }

  /** Returns the extra delay of a chunk due to packet loss. Each round of retransmissions takes twice as long as the last. */
  #drawLoss(bytes: number, probability: number): number {
    const { retransmitMs = 0 } = this.#rule;
    let packets = Math.ceil(bytes / PACKET_BYTES);
    let delayMs = 0;
    for (let round = 0; round < MAX_RETRANSMISSIONS; round++) {
      let lost = 0;
      for (let packet = 0; packet < packets; packet++) if (this.#random.chance(probability)) lost++;
      if (lost === 0) break;
      delayMs += retransmitMs * 2 ** round;
      packets = lost;
    }
    return delayMs;
  }

  #change(): void {
    const before = this.#rule;
    this.#rule = combineRules([...this.#layers.values()]);
    this.#idle = Object.keys(this.#rule).length === 0;
    this.calls?.faults.setRules(this.#rule);
    if (before.bytesPerSecond !== this.#rule.bytesPerSecond) {
      this.#bandwidthEpoch++;
      this.#takenUntilMs = 0;
    }
    if (this.#rule.block === 'cut' && before.block !== 'cut') this.resetAll('cut');
    if (before.resetEveryMs !== this.#rule.resetEveryMs) {
      this.close();
      this.#resetEvery(this.#rule.resetEveryMs);
    }
    for (const connection of this.#connections) connection.reconsider();
    for (const follower of this.#followers) follower.reconsider();
  }

  #resetEvery(everyMs: number | undefined): void {
    if (everyMs === undefined) return;
    this.resetAll();
    this.#cancelReset = this.#clock.scheduleBackground(everyMs, () => this.#resetEvery(everyMs));
  }
}

export function newCounters(): MutableCounters {
  return {
    bytesIn: 0,
    chunksIn: 0,
    bytesForwarded: 0,
    bytesHeld: 0,
    bytesDiscarded: 0,
    connectionsOpen: 0,
    connectionsTotal: 0,
    connectionsRefused: 0,
    resets: 0,
    chunksDelayed: 0,
    chunksLost: 0,
    chunksThrottled: 0,
    closesDelayed: 0,
  };
}
