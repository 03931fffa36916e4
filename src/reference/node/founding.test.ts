import { expect, test } from 'vitest';
import { Random } from '../../runtime/random.ts';
import { VirtualClock } from '../../runtime/virtual-clock.ts';
import type { Introduction, Stage } from '../rpc/peer-wire.ts';
import { Founding } from './founding.ts';

interface Disk {
  stage: Stage;
  /** Nodes that have counted a vote or an acknowledgement from this disk. */
  readonly promisedTo: Set<string>;
}

interface Life {
  readonly founding: Founding;
  lostDisk: boolean | undefined;
}

/** Nodes found a cluster over a bad network, with crashes and lost disks. */
class Cluster {
  readonly clock = new VirtualClock();
  readonly ids: readonly string[];
  readonly disks = new Map<string, Disk>();
  readonly lives = new Map<string, Life>();
  readonly #random: Random;
  lossRate: number;

  constructor(seed: number, nodes = 3) {
    this.#random = new Random(seed);
    this.lossRate = this.#random.pick([0, 0.2, 0.6]);
    this.ids = Array.from({ length: nodes }, (_, at) => `n${at + 1}`);
    for (const id of this.ids) this.disks.set(id, { stage: 'new', promisedTo: new Set() });
  }

  start(id: string): void {
    const disk = this.disks.get(id) as Disk;
    const life: Life = {
      lostDisk: undefined,
      founding: new Founding({
        peers: this.ids.filter((other) => other !== id),
        record: {
          stage: disk.stage,
          recovery: undefined,
          recordReady: () =>
            new Promise((resolve) => {
              this.clock.schedule(this.#random.integer(0, 30), () => {
                if (this.lives.get(id) !== life) return;
                if (disk.stage === 'new') disk.stage = 'ready';
                resolve();
              });
            }),
          beginRecovery: async () => {},
          finishRecovery: async () => {},
        },
        token: this.#random.integer(1, 2 ** 48),
        send: (to, introduction) => this.#send(id, life, to, introduction),
        onMember: (lostDisk) => {
          life.lostDisk = lostDisk;
          if (lostDisk) disk.stage = 'member';
        },
        onFailure: (error) => {
          throw error;
        },
        clock: this.clock,
      }),
    };
    this.lives.set(id, life);
    life.founding.start();
  }

  crash(id: string): void {
    this.lives.get(id)?.founding.stop();
    this.lives.delete(id);
  }

  wipe(id: string): Disk {
    this.crash(id);
    const former = this.disks.get(id) as Disk;
    this.disks.set(id, { stage: 'new', promisedTo: new Set() });
    return former;
  }

  /** The candidate's own term is on disk before it counts a vote. */
  vote(candidate: string, voter: string): void {
    const [asks, answers] = [this.lives.get(candidate), this.lives.get(voter)];
    if (asks?.lostDisk !== false || answers?.lostDisk !== false) return;
    for (const id of [candidate, voter]) (this.disks.get(id) as Disk).stage = 'member';
    this.disks.get(voter)?.promisedTo.add(candidate);
  }

  /** A connection does not outlive the processes at its ends. */
  #send(from: string, sender: Life, to: string, introduction: Introduction): void {
    const receiver = this.lives.get(to);
    if (this.#random.chance(this.lossRate)) return;
    this.clock.schedule(this.#random.integer(0, 40), () => {
      if (this.lives.get(to) === receiver && this.lives.get(from) === sender) receiver?.founding.hear(from, introduction);
    });
  }
}

const SEEDS = 300;

test('nodes that start at different times, crash and come back found one cluster, and none takes itself for lost', async () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new Random(seed);
    const cluster = new Cluster(seed, random.pick([2, 3, 5]));
    for (let step = 0; step < 30; step++) {
      const id = random.pick(cluster.ids);
      if (!cluster.lives.has(id)) cluster.start(id);
      else if (random.chance(0.3)) cluster.crash(id);
      else cluster.vote(id, random.pick(cluster.ids.filter((other) => other !== id)));
      await cluster.clock.advanceAsync(random.integer(0, 60));
    }
    for (const id of cluster.ids) if (!cluster.lives.has(id)) cluster.start(id);
    cluster.lossRate = 0;
    await cluster.clock.advanceAsync(1_000);
    expect({ seed, lost: cluster.ids.map((id) => cluster.lives.get(id)?.lostDisk) }).toEqual({
      seed,
      lost: cluster.ids.map(() => false),
    });
  }
});

test('a node whose disk was lost after it had promised something recovers, whenever that was', async () => {
  let recoveries = 0;
  for (let seed = 1; seed <= SEEDS; seed++) {
    const random = new Random(seed);
    const cluster = new Cluster(seed);
    for (const id of cluster.ids) {
      cluster.start(id);
      await cluster.clock.advanceAsync(random.integer(0, 30));
    }
    for (let step = random.integer(0, 12); step > 0; step--) {
      cluster.vote(random.pick(cluster.ids), 'n1');
      await cluster.clock.advanceAsync(random.integer(0, 40));
    }
    const former = cluster.wipe('n1');
    await cluster.clock.advanceAsync(random.integer(0, 100));
    cluster.start('n1');
    await cluster.clock.advanceAsync(2_000);
    const { lostDisk } = cluster.lives.get('n1') as Life;
    expect({ seed, lostDisk }).toEqual({ seed, lostDisk: expect.any(Boolean) });
    if (former.promisedTo.size > 0) expect({ seed, lostDisk }).toEqual({ seed, lostDisk: true });
    if (lostDisk === true) recoveries++;
  }
  expect(recoveries).toBeGreaterThan(SEEDS / 10);
});

test('a node says whom it waits for, and a node alone waits for nobody', async () => {
  const cluster = new Cluster(1);
  cluster.lossRate = 0;
  cluster.start('n1');
  cluster.start('n3');
  await cluster.clock.advanceAsync(10_000);
  expect(cluster.lives.get('n1')).toMatchObject({ lostDisk: undefined, founding: { waitsFor: ['n2'], isMember: false } });
  cluster.start('n2');
  await cluster.clock.advanceAsync(1_000);
  expect(cluster.lives.get('n1')).toMatchObject({ lostDisk: false, founding: { waitsFor: [], isMember: true } });
  const alone = new Cluster(1, 1);
  alone.start('n1');
  expect(alone.lives.get('n1')).toMatchObject({ lostDisk: false });
});
