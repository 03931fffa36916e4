// Tells whether this machine ran out of CPU during a load, and whether the load generator or other programs took it. A system on
// such a machine holds less than it could.

import { type Clock, sleep } from '../../../runtime/clock.ts';
import type { Interval } from '../../../runtime/intervals.ts';
import { formatPercent } from '../../../runtime/numbers.ts';
import { listedMachineTimes } from './listed-usage.ts';
import { machineTimes } from './proc-files.ts';

/** Queues for a core form before a machine is quite full, and break limits on response times. */
const FULL_SHARE = 0.8;
/** Other programs count from this share of the machine. With less, the system could gain little from an idle one. */
const MIN_OTHERS_SHARE = 0.15;
/** The generator always needs some CPU. From this share of a full machine on, the system is measured far below its limit. */
const MIN_OWN_SHARE = 0.25;
/** The kernel counts CPU time in steps of 10 ms, so a shorter sample would be too coarse. */
const IDLE_SAMPLE_MS = 300;

export interface CpuReading {
  readonly cores: number;
  /** CPU time of all programs. */
  readonly busySeconds: number;
  /** CPU time of this process, which has the load generators. */
  readonly ownSeconds: number;
}

/** Shares of all cores, from 0 to 1. */
export interface CpuShares {
  readonly busy: number;
  readonly own: number;
}

export interface MachineLimit {
  readonly kind: 'busy-machine' | 'generator';
  readonly evidence: string;
}

export class MachineMeter {
  readonly #read: () => CpuReading;
  readonly #readings: (CpuReading & { readonly atMs: number })[] = [];

  constructor(read: () => CpuReading = readCpu) {
    this.#read = read;
  }

  /** Takes a reading, unless the last one is less than half a second old. */
  sample(atMs: number): void {
    if (atMs - (this.#readings.at(-1)?.atMs ?? -Infinity) >= 500) this.#readings.push({ ...this.#read(), atMs });
  }

  /** Returns undefined if fewer than two readings lie in the interval. */
  sharesDuring({ fromMs, toMs }: Interval): CpuShares | undefined {
    const inside = this.#readings.filter(({ atMs }) => atMs >= fromMs && atMs <= toMs);
    const first = inside[0];
    const last = inside.at(-1);
    if (first === undefined || last === undefined || first === last) return undefined;
    return sharesBetween(first, last, last.atMs - first.atMs);
  }
}

/** Resolves with the share of the machine that other programs use. Call it while the system gets no load. */
export async function measureOthersShare(clock: Clock, signal: AbortSignal): Promise<number> {
  const before = readCpu();
  const startMs = clock.now();
  await sleep(clock, IDLE_SAMPLE_MS, signal).catch(() => {});
  const { busy, own } = sharesBetween(before, readCpu(), Math.max(IDLE_SAMPLE_MS, clock.now() - startMs));
  return Math.max(0, busy - own);
}

/** Returns undefined if the machine had CPU to spare, or if the system itself used it up. */
export function findMachineLimit(during: CpuShares | undefined, othersShare: number): MachineLimit | undefined {
  if (during === undefined || during.busy < FULL_SHARE) return undefined;
  if (othersShare >= MIN_OTHERS_SHARE)
    return { kind: 'busy-machine', evidence: `other programs used ${formatPercent(othersShare)} of the machine's CPU` };
  if (during.own >= MIN_OWN_SHARE)
    return { kind: 'generator', evidence: `the load generator used ${formatPercent(during.own)} of a machine without idle CPU` };
  return undefined;
}

function sharesBetween(first: CpuReading, last: CpuReading, elapsedMs: number): CpuShares {
  const toShare = (seconds: number): number => Math.min(1, (1_000 * seconds) / elapsedMs / last.cores);
  return { busy: toShare(last.busySeconds - first.busySeconds), own: toShare(last.ownSeconds - first.ownSeconds) };
}

function readCpu(): CpuReading {
  const { user, system } = process.cpuUsage();
  return { ...(machineTimes() ?? listedMachineTimes()), ownSeconds: (user + system) / 1e6 };
}
