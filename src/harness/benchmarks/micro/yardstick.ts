// The yardstick: measures this machine's current speed with a few fixed pieces of work (kernels). Like benchmarks, the kernels
// take longer on a slower or busier machine, so results from different times and machines can be corrected and compared.

import { closeSync, fdatasyncSync, fstatSync, openSync, writeSync } from 'node:fs';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { once } from 'node:events';
import { listen } from '../../../runtime/listen.ts';
import { medianOf } from '../../../runtime/median.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { discardFolderSync } from '../../../runtime/clean-up.ts';
import type { Speed, Yardstick } from '../../result/schema.ts';

/** Increase this when any kernel below changes: only results with equal versions are compared. */
const YARDSTICK_VERSION = 1;

/** Number of runs of each kernel. The median is used. */
const REPETITIONS = 5;

/** Receives results, so that the compiler cannot drop the work. */
const sink: { value: unknown } = { value: undefined };

function arithmetic(): void {
  let state = 1;
  for (let step = 0; step < 100_000; step++) state = Math.imul(state ^ (state >>> 15), 0x2c1b3c6d) + step;
  sink.value = state;
}

function allocation(): void {
  let last: object | undefined;
  for (let step = 0; step < 10_000; step++)
    last = { step, before: step % 100 === 0 ? undefined : last, values: [step, step + 1] };
  sink.value = last;
}

const MEMORY_STEPS = 10_000;

/**
 * Returns the data for the memory kernel: each slot holds the index of the next, in one cycle through 8 MiB. That is more than most
 * L2 caches hold. A linear congruential generator links the slots. Its full period visits each slot once (Hull, Dobell,
 * 1962).
 */
function createChain(): Int32Array {
  const chain = new Int32Array(2 ** 21);
  for (let place = 0; place < chain.length; place++)
    chain[place] = (Math.imul(place, 1_664_525) + 1_013_904_223) & (chain.length - 1);
  return chain;
}

let place = 0;
function memory(chain: Int32Array): void {
  for (let step = 0; step < MEMORY_STEPS; step++) place = chain[place] as number;
  sink.value = place;
}

const SYSTEM_CALLS = 200;
const SYNCS = 5;
const ROUND_TRIPS = 40;

/** Median nanoseconds of a piece of work, above 0. */
function timed(now: () => number, work: () => void): number {
  const times = Array.from({ length: REPETITIONS }, () => {
    const startMs = now();
    work();
    return now() - startMs;
  });
  return Math.max(1, 1e6 * medianOf(times));
}

export class MachineSpeed {
  readonly #now: () => number;
  readonly #folder: string | undefined;
  /** Descriptor of a scratch file. Undefined if it could not be created in the temporary folder. */
  readonly #file: number | undefined;
  readonly #seen: Speed[] = [];
  readonly #chain = createChain();

  /** @param now clock in milliseconds that excludes this thread's waits for a CPU */
  constructor(now: () => number) {
    this.#now = now;
    try {
      this.#folder = makeTemporaryFolder('yardstick');
      this.#file = openSync(join(this.#folder, 'file'), 'w');
    } catch {
      // Without a scratch file, the run continues but does not record the machine's speed.
    }
    // Warm up the kernels, so that they are compiled before they are measured.
    this.#measure();
  }

  /** Measures the machine's speed now. Takes about 5 ms. */
  now(): Speed {
    const speed = this.#measure();
    this.#seen.push(speed);
    return speed;
  }

  /** Adds a speed that another process has measured to the summary. */
  add(speed: Speed): void {
    this.#seen.push(speed);
  }

  #measure(): Speed {
    const systemCall = () => {
      for (let call = 0; call < SYSTEM_CALLS; call++) sink.value = fstatSync(this.#file ?? process.stderr.fd);
    };
    return {
      arithmetic: timed(this.#now, arithmetic),
      allocation: timed(this.#now, allocation),
      memory: timed(this.#now, () => memory(this.#chain)),
      systemCall: timed(this.#now, systemCall),
    };
  }

  /**
   * Returns the medians of all measurements so far, plus the current speed of disk and loopback. Takes some tens of milliseconds.
   * Resolves with undefined if the disk cannot be written.
   */
  async summary(): Promise<Yardstick | undefined> {
    const fsync = this.#fsync();
    if (fsync === undefined) return undefined;
    if (this.#seen.length === 0) this.now();
    const typical = (kernel: keyof Speed) => medianOf(this.#seen.map((speed) => speed[kernel]));
    return {
      version: YARDSTICK_VERSION,
      arithmetic: typical('arithmetic'),
      allocation: typical('allocation'),
      memory: typical('memory'),
      systemCall: typical('systemCall'),
      fsync,
      loopback: await roundTrips(this.#now),
    };
  }

  #fsync(): number | undefined {
    const file = this.#file;
    if (file === undefined) return undefined;
    const block = Buffer.alloc(512, 1);
    try {
      return timed(this.#now, () => {
        for (let sync = 0; sync < SYNCS; sync++) {
          writeSync(file, block);
          fdatasyncSync(file);
        }
      });
    } catch {
      return undefined;
    }
  }

  [Symbol.dispose](): void {
    if (this.#file !== undefined) closeSync(this.#file);
    if (this.#folder !== undefined) discardFolderSync(this.#folder);
  }
}

/** Nanoseconds of `ROUND_TRIPS` round trips of a byte between two sockets of this process. */
async function roundTrips(now: () => number): Promise<number> {
  const server = createServer((socket) => socket.pipe(socket));
  let socket: Socket | undefined;
  try {
    socket = connect(await listen(server), '127.0.0.1').setNoDelay(true);
    await once(socket, 'connect');
    const startMs = now();
    for (let trip = 0; trip < ROUND_TRIPS; trip++) {
      socket.write('x');
      await once(socket, 'data');
    }
    return Math.max(1, 1e6 * (now() - startMs));
  } finally {
    socket?.destroy();
    server.close();
  }
}
