// Simulates a cluster in virtual time, with real nodes, clients and faults. Checks invariants at
// every step. In the end the cluster must serve, nodes must agree, and histories must be
// linearizable. The same seed gives the same simulation, to the last message.

import { known } from '../runtime/assert.ts';
import { every } from '../runtime/clock.ts';
import { Random } from '../runtime/random.ts';
import { VirtualClock } from '../runtime/virtual-clock.ts';
import { formatConfiguration, isSameSet } from '../reference/raft/configuration.ts';
import type { RaftStatus } from '../reference/raft/core.ts';
import type { NodeId } from '../reference/raft/protocol.ts';
import { DamagedStoreError, type Said } from '../reference/node/replica.ts';
import type { Query, QueryAnswer } from '../reference/rpc/wire.ts';
import { Clients } from './clients.ts';
import { Rehearsals } from './database.ts';
import { Faults } from './faults.ts';
import { isDiskFailure, type Members, SimulatedMachine } from './machine.ts';
import { SimulatedNetwork } from './network.ts';
import { Transcript } from './transcript.ts';
import { fail, type InvariantName, InvariantViolation } from './violation.ts';
import { Watch } from './watch.ts';
import { drawWeather, type Weather } from './weather.ts';

export interface SimulationOptions {
  readonly seed: number;
  /** Number of nodes. Default: drawn from the seed. */
  readonly nodes?: number | undefined;
  /** Receives every event as a line. */
  readonly onLine?: (line: string) => void;
}

/** How often each interesting event happened. */
export type Coverage = Readonly<Record<string, number>>;

export interface Violation {
  readonly invariant: InvariantName;
  readonly detail: string;
  /** Last events before the violation. */
  readonly events: readonly string[];
}

export interface Outcome {
  readonly seed: number;
  readonly coverage: Coverage;
  readonly violation: Violation | undefined;
}

/**
 * Time limit after the last fault until all nodes agree. Usually they need a few hundred milliseconds, but with frequent faults
 * and short election timeouts, leaders keep changing for seconds.
 */
const RECOVERY_MS = 20_000;
/** Extra recovery time for each log entry that a node lacks. With small batch limits, each entry may need its own round trip. */
const RECOVERY_PER_ENTRY_MS = 10;

const COMPARE_EVERY_MS = 400;

/** Process number of the client that reads everything at the end. */
const CHECKER = 1_000;

export async function simulate(options: SimulationOptions): Promise<Outcome> {
  return new Simulation(options).run();
}

/**
 * Waits for all promises that need no timer. Call it from a promise callback: only then does `process.nextTick` fire after all of
 * these promises have settled.
 */
const settled = () => new Promise<void>((resolve) => process.nextTick(resolve));

class Simulation {
  readonly #seed: number;
  readonly #clock = new VirtualClock(1_000_000);
  readonly #weather: Weather;
  readonly #transcript: Transcript;
  readonly #watch: Watch;
  readonly #network: SimulatedNetwork;
  readonly #machines: readonly SimulatedMachine[];
  readonly #clients: Clients;
  readonly #faults: Faults;
  readonly #coverage = new Map<string, number>();
  #failure: Error | undefined;
  /** Node whose database was changed from outside. */
  #altered: SimulatedMachine | undefined;
  /** Whether the node in `#altered` has noticed that its database was changed. */
  #repaired = false;

  constructor({ seed, nodes, onLine }: SimulationOptions) {
    const random = new Random(seed);
    this.#seed = seed;
    this.#weather = drawWeather(random.fork('weather'), nodes);
    this.#transcript = new Transcript(this.#clock, onLine);
    const clock = this.#clock;
    const weather = this.#weather;
    const ids = Array.from({ length: weather.nodes + weather.spares }, (_, at) => `n${at + 1}`);
    const founders = ids.slice(0, weather.nodes);
    this.#watch = new Watch(ids, founders, weather, clock, this.#transcript, (id) => this.#machine(id));
    this.#network = new SimulatedNetwork(clock, random.fork('network'), weather.network);
    const rehearsals = new Rehearsals();
    this.#machines = ids.map(
      (id) =>
        new SimulatedMachine({
          id,
          peers: ids,
          founders,
          clock,
          random: random.fork(id),
          network: this.#network,
          weather,
          watch: this.#watch,
          rehearsals,
          peer: (peer) => this.#machine(peer),
          say: (node, event) => this.#hear(node, event),
          onFatal: (machine, error) => this.#onFatal(machine, error),
        }),
    );
    this.#faults = new Faults({
      clock,
      random: random.fork('faults'),
      weather,
      network: this.#network,
      machines: this.#machines,
      transcript: this.#transcript,
      electorates: () => {
        const { properties } = this.#watch;
        return [...properties.views.values()].flatMap((view) => properties.electorates(view));
      },
    });
    this.#clients = new Clients({
      clock,
      random: random.fork('clients'),
      weather,
      nodes: ids,
      send: (node, query, signal) => this.#send(node, query, signal),
    });
  }

  async run(): Promise<Outcome> {
    let violation: Violation | undefined;
    // From here on, everything runs in a promise, whoever the caller is. See `settled`.
    await Promise.resolve();
    try {
      await this.#live();
    } catch (error) {
      violation = {
        invariant: error instanceof InvariantViolation ? error.invariant : 'no node fails',
        detail: error instanceof InvariantViolation ? error.message : String((error as Error).stack),
        events: this.#transcript.last,
      };
    }
    for (const machine of this.#machines) machine.kill();
    const { properties, steps } = this.#watch;
    return {
      seed: this.#seed,
      violation,
      coverage: {
        ...Object.fromEntries(this.#coverage),
        ...Object.fromEntries(this.#faults.counts),
        ...this.#watch.counts,
        steps,
        committed: properties.committedCount,
        truncations: properties.truncations,
        compactions: properties.compactions,
        operations: this.#clients.history.operations.length,
        acknowledged: this.#clients.history.operations.filter(({ outcome }) => outcome === 'ok').length,
      },
    };
  }

  async #live(): Promise<void> {
    const { foundedInTrouble, troubleMs, ending } = this.#weather;
    for (const machine of this.#machines) machine.start();
    this.#clients.start();
    // Most clusters are founded without faults, because a cluster without data has little that a fault could destroy.
    if (foundedInTrouble) this.#faults.disturbFounding();
    else
      await this.#until(
        () => this.#clients.isReady,
        RECOVERY_MS,
        () => this.#describe(),
      );
    this.#faults.start();
    const stopComparing = every(this.#clock, COMPARE_EVERY_MS, () => this.#compareReplicas());
    await this.#pass(troubleMs);
    stopComparing();
    this.#transcript.add(() => 'the faults end');
    this.#faults.end();
    this.#clients.stop();
    await this.#gather();
    await this.#finish(this.#clients.append(CHECKER), 'a write');
    await this.#until(
      () => this.#clients.areDone,
      RECOVERY_MS,
      () => 'clients still wait for answers',
    );
    if (ending === 'blackout') await this.#losePower();
    else if (ending === 'stray') await this.#bringBackStray();
    else if (ending === 'stalled-leader') await this.#stallLeader();
    else if (ending === 'altered-database') await this.#alterDatabase();
    else if (ending === 'transfer') await this.#handOver();
    if (this.#weather.settings.leaseClockRatio !== undefined) await this.#outlastLease();
    await this.#finish(this.#clients.append(CHECKER), 'a write');
    for (const { id } of this.#machines) await this.#finish(this.#clients.readAll(CHECKER, id), `a read on ${id}`);
    await this.#unite();
    this.#watch.checkAtRest();
    for (const { id, waitingWrites } of this.#machines)
      if (waitingWrites > 0) fail('available again', `${id} has never answered ${waitingWrites} writes that it proposed`);
    this.#compareDatabases();
    await this.#clients.history.check();
  }

  /** Waits until all nodes follow one leader and have applied its whole log. */
  #unite(): Promise<void> {
    return this.#until(
      () => this.#agree(),
      RECOVERY_MS + this.#lag() * RECOVERY_PER_ENTRY_MS,
      () => this.#describe(),
    );
  }

  /**
   * Makes every node a voter again, and waits until all agree. Asking one leader is not enough: a deposed leader may still list a
   * node that its successor removes.
   */
  async #gather(): Promise<void> {
    const everybody = this.#machines.map(({ id }) => id);
    const random = new Random(this.#seed);
    const next = ({ configuration: { voters, learners = [] } }: RaftStatus): Members => {
      const outside = everybody.filter((id) => !voters.includes(id) && !learners.includes(id));
      if (outside.length > 0 || learners.length === 0) return { voters, learners: [...learners, ...outside] };
      // Promote one learner at a time, so that one that has not caught up does not block the others.
      const promoted = random.pick(learners);
      return { voters: [...voters, promoted], learners: learners.filter((id) => id !== promoted) };
    };
    const isWhole = ({ role, configuration, configurationIndex, commitIndex }: RaftStatus) =>
      role === 'leader' &&
      isSameSet(configuration.voters, everybody) &&
      !configuration.outgoing &&
      configurationIndex <= commitIndex;
    await this.#until(
      () => {
        if (this.#machines.some(({ status }) => status !== undefined && isWhole(status))) return this.#agree();
        for (const machine of this.#machines) machine.changeMembers(next);
        return false;
      },
      // Time to change the members, and as much again to agree.
      2 * (RECOVERY_MS + this.#lag() * RECOVERY_PER_ENTRY_MS),
      () => `some nodes are not voters, or disagree with the others: ${this.#describe()}`,
    );
  }

  /** Cuts the power of all nodes. Everything that was acknowledged must be on their disks. */
  async #losePower(): Promise<void> {
    for (const machine of this.#machines) machine.failPower();
    for (const machine of this.#machines) machine.start();
    await this.#unite();
  }

  /**
   * Isolates a follower for a while, then lets it return. With pre-vote and check-quorum, its return must not disturb the leader.
   */
  async #bringBackStray(): Promise<void> {
    const { preVote, checkQuorum, electionTimeoutMs } = this.#weather.settings;
    const before = this.#machines.find(({ status }) => status?.role === 'leader')?.status;
    const stray = this.#machines.find(({ id }) => id !== before?.id);
    if (before === undefined || stray === undefined || this.#machines.length < 3) return;
    const awayMs = 5 * electionTimeoutMs.max;
    this.#transcript.add(() => `${stray.id} is out of reach for ${awayMs} ms`);
    for (const { id } of this.#machines) {
      this.#network.cut(stray.id, id, awayMs);
      this.#network.cut(id, stray.id, awayMs);
    }
    await this.#pass(awayMs);
    await this.#unite();
    const { leader, term } = stray.status ?? before;
    if (preVote && checkQuorum && (leader !== before.id || term !== before.term))
      fail(
        'undisturbed',
        `${stray.id} rejoined and disrupted the leader: ${leader} leads term ${term} instead of ${before.id} term ${before.term}`,
      );
  }

  /** Stalls the leader's disk. Another node must lead and serve before the disk works again. */
  async #stallLeader(): Promise<void> {
    const { checkQuorum, electionTimeoutMs } = this.#weather.settings;
    const leader = this.#machines.find(({ status }) => status?.role === 'leader');
    if (leader === undefined || !checkQuorum || this.#machines.length < 3) return;
    const stalledMs = 12 * electionTimeoutMs.max;
    this.#transcript.add(() => `the disk of ${leader.id} stalls for ${stalledMs} ms`);
    leader.stalledUntilMs = this.#clock.now() + stalledMs;
    await this.#finish(this.#clients.append(CHECKER), 'a write while the disk of the leader stalls');
    if (this.#clock.now() >= leader.stalledUntilMs)
      fail(
        'leads with its disk',
        `no node took over from the leader ${leader.id}, whose disk did not respond for ${stalledMs} ms`,
      );
    await this.#unite();
  }

  /** Transfers the leadership. The transfer must be faster than an election after a failure. */
  async #handOver(): Promise<void> {
    const leader = this.#machines.find(({ status }) => status?.role === 'leader');
    const heir = this.#machines.find(({ id }) => id !== leader?.id);
    if (leader?.status === undefined || heir === undefined) return;
    const { term } = leader.status;
    this.#transcript.add(() => `${leader.id} is to hand over to ${heir.id}`);
    leader.transferLeadership(heir.id);
    await this.#until(
      () => heir.status?.role === 'leader',
      this.#weather.settings.electionTimeoutMs.min,
      () => `${leader.id} has not handed over to ${heir.id}: ${this.#describe()}`,
    );
    if (heir.status?.term !== term + 1) fail('hands over', `${heir.id} leads in term ${heir.status?.term}, not ${term + 1}`);
  }

  /** Pauses the leader until its lease has expired, while a read waits for that leader. Meanwhile a voter restarts. */
  async #outlastLease(): Promise<void> {
    const { min, max } = this.#weather.settings.electionTimeoutMs;
    const leader = this.#machines.find(({ status }) => status?.role === 'leader');
    const voter = this.#machines.find((machine) => machine !== leader);
    if (leader === undefined || voter === undefined) return;
    this.#transcript.add(() => `${leader.id} pauses, and ${voter.id} restarts meanwhile`);
    leader.pause();
    const read = this.#clients.readAll(CHECKER, leader.id);
    await this.#pass(min);
    voter.kill();
    voter.start();
    await this.#pass(max);
    leader.resume();
    await this.#finish(read, `a read on ${leader.id}`);
  }

  /** Changes one node's database from outside. The nodes must notice and repair it. */
  async #alterDatabase(): Promise<void> {
    const victim = this.#machines[0] as SimulatedMachine;
    if (this.#machines.length < 3) return;
    // Wait until all nodes agree. The node to be changed must have the table, and no other node may still need a copy of that
    // node's database.
    await this.#unite();
    victim.kill();
    victim.alterDatabase();
    this.#altered = victim;
    victim.start();
    await this.#unite();
    this.#compareReplicas();
    await this.#until(
      () => this.#repaired,
      RECOVERY_MS,
      () => `${victim.id} has not noticed that its database was changed`,
    );
    await this.#unite();
  }

  /** Lets virtual time pass. Throws the error of a node that failed. */
  async #pass(durationMs: number): Promise<void> {
    const clock = this.#clock;
    const endMs = clock.now() + durationMs;
    await settled();
    while ((clock.nextDueMs ?? Infinity) <= endMs) {
      clock.fireNext();
      await settled();
      if (this.#failure !== undefined) throw this.#failure;
    }
    clock.advance(endMs - clock.now());
  }

  async #until(condition: () => boolean, mostMs: number, describe: () => string): Promise<void> {
    const deadlineMs = this.#clock.now() + mostMs;
    while (!condition()) {
      if (this.#clock.now() >= deadlineMs)
        fail('available again', `the cluster did not reach the expected state within ${mostMs} ms: ${describe()}`);
      await this.#pass(20);
    }
  }

  async #finish(work: Promise<void>, what: string): Promise<void> {
    let isDone = false;
    void work.then(() => (isDone = true));
    await this.#until(
      () => isDone,
      RECOVERY_MS,
      () => `${what} has not succeeded`,
    );
  }

  #send(node: NodeId, query: Query, signal: AbortSignal): Promise<QueryAnswer> {
    return new Promise((resolve, reject) => {
      const back = (finish: () => void) => this.#network.carry(node, 'clients', false, finish);
      this.#network.carry('clients', node, false, () => {
        this.#machine(node)
          .execute(query, signal)
          .then(
            (answer) => back(() => resolve(answer)),
            (error: Error) => back(() => reject(error)),
          );
      });
    });
  }

  #hear(node: NodeId, event: Said): void {
    this.#count(event.event);
    if (event.event !== 'applied') this.#transcript.add(() => `${node} says ${JSON.stringify(event)}`);
    if (event.event === 'applied') this.#watch.properties.applied(node, event);
    if (event.event === 'replicas-differ' && ![node, event.peer].includes(this.#altered?.id ?? ''))
      this.#failure ??= new InvariantViolation(
        'equal databases',
        `the databases of ${node} and ${event.peer} differ at index ${event.index}`,
      );
    if (event.event === 'refused')
      // All nodes are correct here, so a refused message means a broken invariant.
      this.#failure ??= new InvariantViolation('no node fails', `${node} refuses a message of ${event.peer}: ${event.problem}`);
  }

  #onFatal(machine: SimulatedMachine, error: Error): void {
    this.#transcript.add(() => `${machine.id} ends: ${error.message}`);
    if (isDiskFailure(error)) this.#faults.restartSoon(machine);
    else if (error instanceof DamagedStoreError && machine === this.#altered && !this.#repaired) {
      this.#repaired = true;
      machine.loseDatabase();
      machine.start();
    } else this.#failure ??= error;
  }

  #agree(): boolean {
    const statuses = this.#machines.map(({ status }) => status);
    const leader = statuses.find((status) => status?.role === 'leader');
    return (
      leader !== undefined &&
      leader.lastIndex > 0 &&
      statuses.every((status) => status !== undefined && agrees(status, leader)) &&
      this.#watch.properties.committedCount === leader.lastIndex
    );
  }

  /** Makes the leader start a comparison of all databases. */
  #compareReplicas(): void {
    for (const machine of this.#machines) machine.compareReplicas();
  }

  #compareDatabases(): void {
    const [first, ...others] = this.#machines.map((machine) => ({ id: machine.id, digest: machine.digest() }));
    for (const other of others) {
      if (other.digest !== first?.digest)
        fail('equal databases', `the databases of ${first?.id} and ${other.id} differ at the end`);
    }
  }

  /** Returns how many entries the shortest log lacks. */
  #lag(): number {
    const lengths = [...this.#watch.properties.views.values()].map(({ log }) => log.length);
    return Math.max(...lengths) - Math.min(...lengths);
  }

  #describe(): string {
    return this.#machines
      .map(({ id, status }) => {
        if (status === undefined) return `${id} starts`;
        const { role, term, leader, lastIndex, commitIndex, appliedIndex, configuration, recovers, lacksState } = status;
        return `${id} ${role} of term ${term}, leader ${leader}, last ${lastIndex}, commit ${commitIndex}, applied ${appliedIndex}, ${formatConfiguration(configuration)}${recovers ? ', recovers' : ''}${lacksState ? ', lacks its database' : ''}`;
      })
      .join('; ');
  }

  #count(name: string): void {
    this.#coverage.set(name, (this.#coverage.get(name) ?? 0) + 1);
  }

  #machine(id: NodeId): SimulatedMachine {
    return known(
      this.#machines.find((machine) => machine.id === id),
      `no node ${id}`,
    );
  }
}

function agrees(status: RaftStatus, leader: RaftStatus): boolean {
  return (
    status.term === leader.term &&
    status.leader === leader.id &&
    status.lastIndex === leader.lastIndex &&
    status.commitIndex === leader.lastIndex &&
    status.appliedIndex === leader.lastIndex &&
    status.pendingReads === 0 &&
    !status.recovers &&
    !status.lacksState
  );
}
