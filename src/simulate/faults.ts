// Injects the faults that a seed has drawn into the simulated cluster.

import { assert, unreachable } from '../runtime/assert.ts';
import type { Clock } from '../runtime/clock.ts';
import type { Random } from '../runtime/random.ts';
import type { RaftStatus } from '../reference/raft/core.ts';
import type { Members, SimulatedMachine } from './machine.ts';
import type { SimulatedNetwork } from './network.ts';
import type { Transcript } from './transcript.ts';
import type { Fault, Weather } from './weather.ts';

export interface FaultOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly weather: Weather;
  readonly network: SimulatedNetwork;
  readonly machines: readonly SimulatedMachine[];
  readonly transcript: Transcript;
  /** Returns each set of voters from which some node needs a majority, according to that node's own configuration. */
  readonly electorates: () => readonly (readonly string[])[];
}

const MAX_WANTED = 3;

export class Faults {
  readonly #options: FaultOptions;
  /** The faults to draw from. Each appears as often as its weight says. */
  readonly #deck: readonly Fault[];
  #isOver = false;
  /**
   * The sets of voters that the latest membership changes asked for. They are remembered because the leader may receive such a
   * request late.
   */
  #wanted: (readonly string[])[] = [];
  readonly counts = new Map<Fault, number>();

  constructor(options: FaultOptions) {
    this.#options = options;
    this.#deck = [...options.weather.faults].flatMap(([fault, weight]) => Array.from({ length: weight }, () => fault));
  }

  /** Makes some nodes lose their power or disk while the cluster is founded. */
  disturbFounding(): void {
    const { clock, random, machines } = this.#options;
    for (const machine of machines) {
      if (random.chance(0.7)) clock.schedule(random.exponential(50), () => this.#strike('power-failure-in-write', machine));
      if (random.chance(0.2)) clock.schedule(random.exponential(50), () => this.#strike('wipe', machine));
    }
  }

  /** Starts one fault after another, until `end`. */
  start(): void {
    const { clock, random, weather } = this.#options;
    clock.schedule(random.exponential(weather.faultGapMs), () => {
      if (this.#isOver) return;
      this.#strike(random.pick(this.#deck), this.#victim());
      this.start();
    });
  }

  /** Ends all faults. From now on everything works. */
  end(): void {
    const { machines, network } = this.#options;
    this.#isOver = true;
    network.calm();
    for (const machine of machines) {
      machine.syncMs = 0.5;
      machine.applyMs = 0.2;
      machine.stalledUntilMs = 0;
      machine.ambushes.clear();
      machine.resume();
      machine.start();
    }
  }

  /** Restarts a process after a while. The process was ended by a fault, or it exited by itself after a fault. */
  restartSoon(machine: SimulatedMachine): void {
    const { clock, random, weather } = this.#options;
    clock.schedule(this.#isOver ? 10 : random.exponential(weather.downMs), () => machine.start());
  }

  #victim(): SimulatedMachine {
    const { machines, random, weather } = this.#options;
    const leader = machines.find(({ status }) => status?.role === 'leader');
    return leader !== undefined && random.chance(weather.leaderBias) ? leader : random.pick(machines);
  }

  #strike(fault: Fault, victim: SimulatedMachine): void {
    const { clock, random, weather, machines, network, transcript } = this.#options;
    transcript.add(() => `fault: ${fault} of ${victim.id}`);
    this.counts.set(fault, (this.counts.get(fault) ?? 0) + 1);
    switch (fault) {
      case 'kill':
        this.#crash(victim, () => victim.kill());
        break;
      case 'power-failure':
        this.#crash(victim, () => victim.failPower());
        break;
      case 'power-failure-after-message':
        victim.ambushes.set('message', () => this.#losePowerWithin(1, victim));
        break;
      case 'power-failure-in-write':
        victim.ambushes.set('write', () => this.#losePowerWithin(victim.syncMs / 2, victim));
        break;
      case 'power-failure-in-snapshot':
        for (const machine of machines)
          machine.ambushes.set('snapshot', () => this.#losePowerWithin(random.pick([1, 10]), machine));
        break;
      case 'blackout':
        for (const machine of machines) this.#crash(machine, () => machine.failPower());
        break;
      case 'wipe':
        if (this.#mayLose(victim)) this.#crash(victim, () => victim.wipe());
        break;
      case 'lost-database':
        if (this.#mayLose(victim))
          this.#crash(victim, () => {
            victim.kill();
            victim.loseDatabase();
          });
        break;
      case 'pause':
        victim.pause();
        clock.schedule(random.exponential(weather.downMs), () => victim.resume());
        break;
      case 'isolate':
      case 'deaf':
      case 'mute':
        this.#isolate(victim, fault);
        break;
      case 'one-way':
        network.cut(victim.id, random.pick(machines).id, this.#duration());
        break;
      case 'split':
        this.#split();
        break;
      case 'lossy-network':
        network.lose(random.pick([0.02, 0.1, 0.3]), this.#duration());
        break;
      case 'slow-disk':
        victim.syncMs = random.pick([5, 20, 100]);
        this.#later(() => (victim.syncMs = weather.syncMs));
        break;
      case 'stalled-disk':
        victim.stalledUntilMs = clock.now() + random.integer(300, 2_500);
        break;
      case 'failed-sync':
        victim.failNextSync();
        if (random.chance(0.7)) this.#losePowerWithin(weather.downMs + 100, victim);
        break;
      case 'slow-database':
        victim.applyMs = random.pick([5, 20, 100]);
        this.#later(() => (victim.applyMs = weather.applyMs));
        break;
      case 'change-members':
        for (const machine of machines) machine.changeMembers((status) => this.#otherMembers(status));
        break;
      case 'transfer':
        for (const machine of machines) machine.transferLeadership(random.chance(0.5) ? victim.id : undefined);
        break;
      default:
        unreachable(fault);
    }
    assert(!this.#isOver, 'no fault strikes after the end');
  }

  /**
   * Whether this node may lose its disk. Only a minority of the voters may be recovering from a lost disk at a time. A larger
   * group could have held all copies of a committed entry.
   */
  #mayLose(victim: SimulatedMachine): boolean {
    const { machines, electorates } = this.#options;
    const lost = new Set(machines.filter((other) => other === victim || other.recovers).map(({ id }) => id));
    return [...electorates(), ...this.#wanted].every(
      (voters) => !voters.includes(victim.id) || 2 * voters.filter((id) => lost.has(id)).length < voters.length,
    );
  }

  /** Draws new members: voters leave, learners become voters, and other nodes become learners. */
  #otherMembers({ configuration }: RaftStatus): Members {
    const { machines, random } = this.#options;
    const { voters, learners = [] } = configuration;
    const outside = machines.map(({ id }) => id).filter((id) => !voters.includes(id) && !learners.includes(id));
    const chosen = (ids: readonly string[], share: number) => ids.filter(() => random.chance(share));
    const promoted = chosen(learners, 0.7);
    const kept = chosen(voters, 0.7);
    const next = [...kept, ...promoted];
    const recovering = machines.filter(({ id, recovers }) => recovers && next.includes(id));
    // Keep the old members if at least half of the new voters are recovering from a lost disk. A node that does not know of the
    // loss could count on nodes that must not vote.
    if (2 * recovering.length >= next.length) return { voters, learners };
    this.#wanted = [...this.#wanted, next].slice(-MAX_WANTED);
    const others = [...learners, ...voters, ...outside].filter((id) => !promoted.includes(id) && !kept.includes(id));
    return { voters: next, learners: chosen(others, 0.6) };
  }

  #losePowerWithin(meanMs: number, victim: SimulatedMachine): void {
    const { clock, random } = this.#options;
    clock.schedule(random.exponential(meanMs), () => {
      if (!this.#isOver) this.#crash(victim, () => victim.failPower());
    });
  }

  #duration(): number {
    return this.#options.random.exponential(this.#options.weather.troubledMs);
  }

  /** Schedules the end of a fault, unless all faults have ended by then. */
  #later(end: () => void): void {
    this.#options.clock.schedule(this.#duration(), () => {
      if (!this.#isOver) end();
    });
  }

  #crash(machine: SimulatedMachine, crash: () => void): void {
    crash();
    this.restartSoon(machine);
  }

  #isolate(victim: SimulatedMachine, kind: 'isolate' | 'deaf' | 'mute'): void {
    const { machines, network } = this.#options;
    const durationMs = this.#duration();
    for (const { id } of machines) {
      if (id === victim.id) continue;
      if (kind !== 'deaf') network.cut(victim.id, id, durationMs);
      if (kind !== 'mute') network.cut(id, victim.id, durationMs);
    }
  }

  #split(): void {
    const { machines, network, random } = this.#options;
    const side = new Set(random.shuffle(machines).slice(0, random.integer(1, Math.max(1, machines.length - 1))));
    const durationMs = this.#duration();
    for (const from of machines) {
      for (const to of machines) if (side.has(from) !== side.has(to)) network.cut(from.id, to.id, durationMs);
    }
  }
}
