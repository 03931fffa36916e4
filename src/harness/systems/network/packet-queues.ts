// Limits bandwidth with tc. Each limited direction (the traffic from one sender to one receiver) has a token bucket on the bridge
// port of its receiver.

import type { End, Path, RunCommand } from './packet-ends.ts';

/** Size of an Ethernet frame. The token bucket must hold at least one frame, and splits larger packets. */
const FRAME_BYTES = 1_514;
/** The token bucket holds the traffic of this much time, so that a slightly late timer costs no bandwidth. */
const BURST_MS = 10;
/** A queue holds the traffic of this much time, but at least MIN_QUEUE_BYTES, which is what TCP sends at once. */
const QUEUE_MS = 250;
const MIN_QUEUE_BYTES = 128 * 1_024;
/** Rate that stands for no limit: 100 Gbit/s, in bytes per second. */
const UNLIMITED = 12_500_000_000;
/** Handle of each port's root qdisc, in hex. That qdisc only sorts packets into the token buckets. */
const ROOT = 'fff0';

export interface QueueCounts {
  /** Number of bytes sent, including Ethernet headers. */
  readonly bytes: number;
  /** Times that a packet had to wait. */
  readonly overlimits: number;
  /** Packets that found the queue full. */
  readonly drops: number;
  /** Bytes that wait now. */
  readonly backlog: number;
}

function burstBytes(bytesPerSecond: number): number {
  return FRAME_BYTES + Math.ceil((Math.min(bytesPerSecond, UNLIMITED) * BURST_MS) / 1_000);
}

export class PacketQueues {
  readonly #run: RunCommand;
  readonly #load: End;
  readonly #ports = new Set<End>();
  readonly #paths = new Set<Path>();
  /** Burst size in bytes of each path that is limited now. */
  readonly #bursts = new Map<Path, number>();

  constructor(run: RunCommand, load: End) {
    this.#run = run;
    this.#load = load;
  }

  /** Sets or lifts limits. A queue stays when its limit is lifted, because deleting it would lose the queued packets. */
  async limit(limits: readonly (readonly [Path, bytesPerSecond: number | undefined])[]): Promise<void> {
    const needed = limits.filter(([path, rate]) => rate !== undefined || this.#paths.has(path));
    if (needed.length === 0) return;
    const ports = new Set(needed.map(([{ receiver }]) => receiver).filter((port) => !this.#ports.has(port)));
    // A bucket never shrinks while a limit applies, or a large packet that is already queued would never fit.
    for (const [path, rate] of needed)
      if (rate === undefined) this.#bursts.delete(path);
      else this.#bursts.set(path, Math.max(this.burstOf(path), burstBytes(rate)));
    const lines = [
      ...[...ports].map(rootCommand),
      ...needed.flatMap(([path, rate = UNLIMITED]) =>
        this.#paths.has(path)
          ? [bucketCommand(path, rate, this.#bursts.get(path))]
          : queueCommands(path, rate, path.receiver === this.#load),
      ),
    ];
    await this.#run({ args: ['tc', '-batch', '-'], input: `${lines.join('\n')}\n` });
    for (const port of ports) this.#ports.add(port);
    for (const [path] of needed) this.#paths.add(path);
  }

  /** Rebuilds the tc filters with the members' current addresses. */
  async readdress(): Promise<void> {
    if (this.#ports.size === 0) return;
    const lines = [
      ...[...this.#ports].map(({ device }) => `filter delete dev ${device} parent ${ROOT}:`),
      ...[...this.#paths].flatMap((path) => filterCommands(path, path.receiver === this.#load)),
    ];
    await this.#run({ args: ['tc', '-batch', '-'], input: `${lines.join('\n')}\n` });
  }

  /** Returns the number of bytes that may pass at once after an idle period. 0 if the path has no bandwidth limit. */
  burstOf(path: Path): number {
    return this.#bursts.get(path) ?? 0;
  }

  async counts(): Promise<ReadonlyMap<Path, QueueCounts>> {
    if (this.#paths.size === 0) return new Map();
    const output = await this.#run({ args: ['tc', '-json', '-statistics', 'qdisc', 'show'] });
    const all = new Map((JSON.parse(output) as (QueueCounts & { handle: string })[]).map((queue) => [queue.handle, queue]));
    return new Map(
      [...this.#paths].flatMap((path) => {
        const queue = all.get(`${path.number.toString(16)}:`);
        return queue === undefined ? [] : [[path, queue]];
      }),
    );
  }
}

export function rootCommand({ device }: End): string {
  return `qdisc replace dev ${device} root handle ${ROOT}: htb`;
}

/**
 * Returns the tc commands that limit a path.
 * @param isToLoad whether the receiver is the load. The load shares its bridge port with the harness, whose traffic is never
 *   limited
 */
export function queueCommands(path: Path, bytesPerSecond: number, isToLoad: boolean): string[] {
  const [port, flow] = classOf(path);
  return [
    `class replace ${port} classid ${flow} htb rate ${UNLIMITED}bps burst 16m cburst 16m quantum 65536`,
    bucketCommand(path, bytesPerSecond),
    ...filterCommands(path, isToLoad),
  ];
}

function classOf({ receiver, number }: Path): [port: string, flow: string] {
  return [`dev ${receiver.device} parent ${ROOT}:`, `${ROOT}:${number.toString(16)}`];
}

function filterCommands(path: Path, isToLoad: boolean): string[] {
  const [port, flow] = classOf(path);
  const receivers = isToLoad ? path.receiver.addresses.map((to) => ` match ip dst ${to}`) : [''];
  return path.sender.addresses.flatMap((from) =>
    receivers.map((only) => `filter add ${port} protocol ip prio 1 u32 match ip src ${from}${only} flowid ${flow}`),
  );
}

function bucketCommand({ receiver, number }: Path, bytesPerSecond: number, burst = burstBytes(bytesPerSecond)): string {
  const name = number.toString(16);
  const rate = Math.max(1, Math.floor(Math.min(bytesPerSecond, UNLIMITED)));
  const limit = Math.min(2 ** 30, Math.max(MIN_QUEUE_BYTES, Math.ceil((rate * QUEUE_MS) / 1_000)));
  const bucket = `tbf rate ${rate}bps burst ${burst} limit ${limit}`;
  return `qdisc replace dev ${receiver.device} parent ${ROOT}:${name} handle ${name}: ${bucket}`;
}
