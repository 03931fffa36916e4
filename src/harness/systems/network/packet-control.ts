// The part `network` of a system whose members are on a bridge. Rules act on packets, in the kernel.

import type { Cancel, Clock } from '../../../runtime/clock.ts';
import { sum } from '../../../runtime/sum.ts';
import { type AppliedRules, CLIENT, combineRules, type DirectedRule, type Direction } from '../../links/rule.ts';
import { DEFAULT_RETRANSMIT_MS, type DirectionCounters, directionKey, type LinkRule } from '../../links/rule.ts';
import type { NetworkControl } from '../parts.ts';
import { LaunchError } from '../running-system.ts';
import { PacketConnections } from './packet-connections.ts';
import { type End, type Path, pathsBetween, type RunCommand, runHere } from './packet-ends.ts';
import { closeFilter, LIST_COUNTERS, openFilter, pathRules, readCounters, refusalRules, transactions } from './packet-filter.ts';
import { nft, readdressedFilter } from './packet-filter.ts';
import { PacketProbes } from './packet-probes.ts';
import { PacketQueues } from './packet-queues.ts';
import { PacketRelay } from './packet-relay.ts';

export interface PacketControlOptions {
  /** The members on the bridge, at least one. */
  readonly members: readonly End[];
  /** The load's port on the bridge. Faults do not affect other addresses on that port. */
  readonly load: Omit<End, 'id'>;
  readonly clock: Clock;
  /** Seed for jitter. Packet loss is not seeded, because the kernel chooses the lost packets. */
  readonly seed: number;
  /** Runs commands in the bridge's network namespace. Default: the namespace of this process. */
  readonly run?: RunCommand;
}

/** Starts to count the packets from every sender to every receiver. @throws LaunchError */
export async function packetControl(options: PacketControlOptions): Promise<PacketControl> {
  const control = new PacketControl(options);
  await control.open();
  return control;
}

/** The rules of one call of `apply`. */
type Layer = readonly (readonly [Path, LinkRule])[];

/** Maximum number of packets that Linux lets TCP hand to a device in one piece. */
const MAX_SEGMENTS = 65_535;

export class PacketControl implements NetworkControl {
  readonly load: End;
  readonly #run: RunCommand;
  readonly #clock: Clock;
  readonly #seed: number;
  readonly #ends: readonly End[];
  readonly #paths: ReadonlyMap<string, Path>;
  readonly #queues: PacketQueues;
  readonly #probes: PacketProbes;
  readonly #connections: PacketConnections;
  readonly #layers = new Set<Layer>();
  readonly #timers = new Map<Layer, Map<number, Cancel>>();
  /** For each path with a bandwidth queue: the bytes that had passed before the queue existed. The queue counts from then on. */
  readonly #beforeQueue = new Map<Path, number>();
  readonly #splitting = new Set<End>();
  #relay: PacketRelay | undefined;
  #hasRefused = false;
  #isClosed = false;
  #lastChange: Promise<unknown> = Promise.resolve();

  constructor({ members, load, clock, seed, run = runHere }: PacketControlOptions) {
    const loadEnd = { ...load, id: CLIENT };
    this.load = loadEnd;
    this.#run = run;
    this.#clock = clock;
    this.#seed = seed;
    this.#ends = [...members, loadEnd];
    this.#paths = pathsBetween(this.#ends);
    this.#queues = new PacketQueues(run, loadEnd);
    this.#connections = new PacketConnections(run, members, loadEnd, clock);
    this.#probes = new PacketProbes(clock);
  }

  async open(): Promise<void> {
    for (const command of openFilter([...this.#paths.values()])) await this.#run(command);
  }

  async apply(rules: readonly DirectedRule[]): Promise<AppliedRules> {
    const layer: Layer = rules.map(({ rule, ...direction }) => [this.#path(direction), rule]);
    if (rules.some(({ rule: { retransmitMs = DEFAULT_RETRANSMIT_MS } }) => retransmitMs !== DEFAULT_RETRANSMIT_MS))
      throw new LaunchError(
        "retransmitMs cannot be set when faults act on packets, because TCP decides when to retransmit. Remove the fault's option `retransmit`",
      );
    const lift = () =>
      this.#inTurn(async () => {
        for (const cancel of this.#timers.get(layer)?.values() ?? []) cancel();
        this.#timers.delete(layer);
        if (this.#layers.delete(layer)) await this.#enforce(layer);
      });
    try {
      await this.#inTurn(() => this.#add(layer));
    } catch (error) {
      await lift().catch(() => {});
      throw error;
    }
    return { lift };
  }

  async reset(directions: readonly Direction[]): Promise<number> {
    const paths = directions.map((direction) => this.#path(direction));
    return this.#inTurn(() => this.#reset(paths));
  }

  async counters(): Promise<readonly DirectionCounters[]> {
    const startMs = this.#clock.now();
    const [count, queues, overflowedRelay = 0] = await Promise.all([
      this.#run(LIST_COUNTERS).then(readCounters),
      this.#queues.counts(),
      this.#relay?.overflowed(),
    ]);
    const atMs = this.#clock.now();
    const changes = sum(this.#paths.values(), (path) => count(path, 'changes').packets);
    const open = await this.#connections.listIfChanged(changes);
    return [...this.#paths.values()].map((path) => {
      const { from, to } = path;
      const [passed, blocked, lost] = [count(path, 'passed'), count(path, 'blocked'), count(path, 'lost')];
      const [refused, queue] = [count(path, 'refused'), queues.get(path)];
      const bytesForwarded = queue === undefined ? passed.bytes : (this.#beforeQueue.get(path) ?? 0) + queue.bytes;
      const bytesHeld = queue?.backlog ?? 0;
      const bytesDiscarded = blocked.bytes + lost.bytes;
      return {
        from,
        to,
        atMs,
        bytesIn: bytesForwarded + bytesHeld + bytesDiscarded,
        bytesForwarded,
        bytesHeld,
        bytesDiscarded,
        connectionsOpen: open(path).size,
        connectionsTotal: count(path, 'dialled').packets + count(this.#back(path), 'dialled').packets + refused.packets,
        connectionsRefused: refused.packets,
        resets: this.#connections.resetsOf(path),
        chunksDelayed: count(path, 'delayed').packets,
        chunksLost: lost.packets,
        chunksThrottled: queue?.overlimits ?? 0,
        closesDelayed: count(path, 'closes').packets,
        isDialler: count(path, 'dialled').packets > 0 || this.#connections.wasDialledEarly(path),
        packets: {
          passed: passed.packets,
          blocked: blocked.packets,
          overflowedQueue: queue?.drops ?? 0,
          overflowedRelay,
          burstBytes: this.#queues.burstOf(path),
          readingMs: atMs - startMs,
        },
      };
    });
  }

  /**
   * Measures the latency from a sender to a receiver.
   * @param address where the sender reaches the receiver. Default: the receiver's first address
   */
  async probe(direction: Direction, messages: number, timeoutMs: number, address?: string): Promise<readonly number[]> {
    this.#assertOpen();
    const path = this.#path(direction);
    const to = address ?? path.receiver.addresses[0];
    return to === undefined ? [] : this.#probes.probe(path, to, messages, timeoutMs);
  }

  /** Gives members new addresses or network namespaces, as after a container restart. Their rules and counters are kept. */
  async move(places: ReadonlyMap<End, Pick<End, 'addresses' | 'namespace'>>): Promise<void> {
    await this.#inTurn(async () => {
      for (const [end, place] of places) {
        if (place.namespace !== end.namespace) this.#probes.forget(end);
        Object.assign(end, place);
      }
      const paths = [...this.#paths.values()];
      await this.#relay?.delay(paths.map((path) => [path, this.#ruleOf(path)]));
      await this.#run(nft([...readdressedFilter(paths), ...(this.#hasRefused ? this.#refusals().flat() : [])]));
      await this.#queues.readdress();
    });
  }

  /** Starts the delay relay and the probe sockets in advance, so that the first latency fault does not begin late. */
  async prepareDelay(): Promise<void> {
    await this.#inTurn(async () => {
      const relay = async () => (this.#relay ??= await PacketRelay.start(this.#run, this.#ends, this.#seed));
      await Promise.all([relay(), this.#probes.prepare(this.#ends.filter(({ addresses }) => addresses.length > 0))]);
    });
  }

  /** Returns the paths (pairs of sender and receiver) that a fault blocks now. */
  blocked(): Path[] {
    return [...this.#paths.values()].filter((path) => this.#ruleOf(path).block !== undefined);
  }

  /** Removes the rules. Queues disappear with their devices. Never rejects. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await this.#lastChange;
    for (const timers of this.#timers.values()) for (const cancel of timers.values()) cancel();
    await this.#run(closeFilter(this.#hasRefused || this.#relay !== undefined)).catch(() => {});
    await Promise.all([this.#relay?.stop(), this.#probes.close()]);
  }

  async #add(layer: Layer): Promise<void> {
    const cut = layer.filter(([, { block }]) => block === 'cut').map(([path]) => path);
    // A rule with `block: 'cut'` breaks connections. Count them by listing the connections before and after the rule is applied.
    // `ss --kill` cannot count them, because busy connections break before it finds them.
    const before = cut.length === 0 ? undefined : await this.#connections.list();
    this.#layers.add(layer);
    await this.#enforce(layer);
    if (before !== undefined) {
      await this.#connections.destroy(cut, 'all');
      const after = await this.#connections.list();
      this.#connections.countResets(cut, (path) => {
        const left = after(path);
        return new Set([...before(path)].filter((key) => !left.has(key)));
      });
    }
    for (const [everyMs, repeated] of Map.groupBy(layer, ([, { resetEveryMs }]) => resetEveryMs)) {
      const paths = repeated.map(([path]) => path);
      if (everyMs !== undefined) await this.#resetEvery(layer, paths, everyMs);
    }
  }

  /**
   * Updates the kernel after one fault's rules (`changed`) were added or removed. Each path (pair of sender and receiver) in
   * `changed` gets the combination of all active rules.
   */
  async #enforce(changed: Layer): Promise<void> {
    const rules = changed.map(([path]) => [path, this.#ruleOf(path)] as const);
    const sets = (...names: (keyof LinkRule)[]) => changed.some(([, rule]) => names.some((name) => rule[name]));
    const isDelayed = sets('delayMs', 'jitterMs', 'closeDelayMs');
    const isAdded = this.#layers.has(changed);
    if (isDelayed && isAdded) {
      this.#relay ??= await PacketRelay.start(this.#run, this.#ends, this.#seed);
      await this.#relay.delay(rules);
    }
    if (sets('lossProbability')) await this.#splitPackets();
    if (sets('bytesPerSecond')) await this.#limitBandwidth(rules);
    const refusals = changed.some(([, { block }]) => block === 'cut') ? this.#refusals() : [];
    this.#hasRefused ||= refusals.length > 0;
    for (const command of transactions([...rules.map(([path, rule]) => pathRules(path, rule)), ...refusals]))
      await this.#run(command);
    if (isDelayed && !isAdded) await this.#relay?.delay(rules);
  }

  async #limitBandwidth(rules: Layer): Promise<void> {
    const count = readCounters(await this.#run(LIST_COUNTERS));
    for (const [path, { bytesPerSecond }] of rules)
      if (bytesPerSecond !== undefined && !this.#beforeQueue.has(path)) this.#beforeQueue.set(path, count(path, 'passed').bytes);
    await this.#queues.limit(rules.map(([path, { bytesPerSecond }]) => [path, bytesPerSecond]));
  }

  #refusals(): string[][] {
    const cut = [...this.#paths.values()].filter((path) => this.#ruleOf(path).block === 'cut');
    return this.#ends.map((end) => refusalRules(end, cut));
  }

  /**
   * Limits senders to packets of normal size while a packet loss fault affects them. TCP would otherwise pass up to 64 KiB as one
   * packet.
   */
  async #splitPackets(): Promise<void> {
    const lossy = new Set([...this.#layers].flat().flatMap(([{ sender }, rule]) => (rule.lossProbability ? [sender] : [])));
    const changed = this.#ends.filter((end) => lossy.has(end) !== this.#splitting.has(end));
    await Promise.all(
      changed.map(async (end) => {
        const { ownDevice: device, namespace } = end;
        const segments = String(lossy.has(end) ? 1 : MAX_SEGMENTS);
        await this.#run({ args: ['ip', 'link', 'set', 'dev', device, 'gso_max_segs', segments], namespace });
        if (!this.#splitting.delete(end)) this.#splitting.add(end);
      }),
    );
  }

  async #resetEvery(layer: Layer, paths: readonly Path[], everyMs: number): Promise<void> {
    const again = async () => {
      if (this.#layers.has(layer)) await this.#resetEvery(layer, paths, everyMs);
    };
    const nextMs = this.#clock.now() + everyMs;
    await this.#reset(paths);
    // If a reset fails, no further resets are scheduled. The error is ignored, because the counters show how many resets
    // happened.
    const cancel = this.#clock.scheduleBackground(Math.max(0, nextMs - this.#clock.now()), () => {
      this.#inTurn(again).catch(() => {});
    });
    this.#timers.set(layer, (this.#timers.get(layer) ?? new Map<number, Cancel>()).set(everyMs, cancel));
  }

  async #reset(paths: readonly Path[]): Promise<number> {
    const isSlow = (path: Path) => [path, this.#back(path)].some((each) => this.#ruleOf(each).closeDelayMs !== undefined);
    const { slow = [], prompt = [] } = Object.groupBy(paths, (path) => (isSlow(path) ? 'slow' : 'prompt'));
    const connections = this.#connections;
    const ofSlow = connections.countResets(slow, await connections.destroy(slow, 'dialled'));
    return ofSlow + connections.countResets(prompt, await connections.destroy(prompt, 'all'));
  }

  #ruleOf(path: Path): LinkRule {
    return combineRules([...this.#layers].flat().flatMap(([each, rule]) => (each === path ? [rule] : [])));
  }

  #back({ from, to }: Path): Path {
    return this.#path({ from: to, to: from });
  }

  #path(direction: Direction): Path {
    const path = this.#paths.get(directionKey(direction));
    if (path !== undefined) return path;
    const ends = this.#ends.map(({ id }) => id).join(', ');
    throw new LaunchError(`the network has no direction ${directionKey(direction)}; it connects only ${ends}`);
  }

  /** Runs changes one at a time, because each change is computed from the rules that are active when it starts. */
  async #inTurn<T>(change: () => Promise<T>): Promise<T> {
    this.#assertOpen();
    const done = this.#lastChange.then(change);
    this.#lastChange = done.catch(() => {});
    return done;
  }

  #assertOpen(): void {
    if (this.#isClosed)
      throw new LaunchError(
        'the network fault was not applied, because the run is ending and has removed its network. If you did not stop the run, look for an earlier error',
      );
  }
}
