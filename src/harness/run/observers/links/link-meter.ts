// Estimates the time that links add to a request, from the CPU time of their processes during the baseline.

import { type Clock, sleep } from '../../../../runtime/clock.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { Ended } from '../../../load/statistics/ended.ts';
import type { Listener } from '../../../load/statistics/recorder.ts';
import { RequestFilter } from '../../../load/statistics/timelines/request-filter.ts';
import type { LinkCost } from '../../../result/parts/links.ts';
import type { LinkTimes } from '../../../links/link-times.ts';

/** Time after the load in which the traffic of timers and workers shows. */
const IDLE_MS = 200;
/** With fewer requests, the opening of connections outweighs their traffic. */
const MIN_REQUESTS = 30;

/** Totals at one instant, or the difference between two. */
interface WorkReading {
  readonly timeMs: number;
  readonly requests: number;
  readonly serviceMs: number;
  readonly processes: readonly LinkTimes[];
}

export class LinkMeter implements Listener {
  readonly #readTimes: () => Promise<readonly LinkTimes[]>;
  readonly #clock: Clock;
  readonly #filter = new RequestFilter();
  #requests = 0;
  #serviceMs = 0;
  #start: Promise<WorkReading | undefined> | undefined;
  #end: Promise<WorkReading | undefined> | undefined;

  constructor(readTimes: () => Promise<readonly LinkTimes[]>, clock: Clock) {
    this.#readTimes = readTimes;
    this.#clock = clock;
  }

  /** Call this regularly during the load, and with false at its end. */
  setBaseline(isBaseline: boolean): void {
    if (isBaseline) this.#start ??= this.#read();
    else if (this.#start !== undefined) this.#end ??= this.#read();
  }

  ended(event: Ended): void {
    if (this.#filter.isRequest(event)) this.#count(event);
  }

  requestEnded(request: Ended): void {
    this.#filter.requestEnded(request);
    this.#count(request);
  }

  /** Watches the idle system for a moment. Undefined if the baseline had too few requests, or if the links have ended. */
  async finish(signal: AbortSignal): Promise<LinkCost | undefined> {
    const baseline = subtract(await this.#end, await this.#start);
    if (baseline === undefined || baseline.requests < MIN_REQUESTS) return undefined;
    const before = await this.#read();
    await sleep(this.#clock, IDLE_MS, signal).catch(() => {});
    const idle = subtract(await this.#read(), before);
    return idle === undefined || signal.aborted ? undefined : estimateCost(baseline, idle);
  }

  #count({ sentMs, atMs }: Ended): void {
    this.#requests++;
    this.#serviceMs += atMs - sentMs;
  }

  async #read(): Promise<WorkReading | undefined> {
    const own = { timeMs: this.#clock.now(), requests: this.#requests, serviceMs: this.#serviceMs };
    // Links that have failed make the run invalid elsewhere.
    const processes = await this.#readTimes().catch(() => undefined);
    return processes && { ...own, processes };
  }
}

function subtract(later: WorkReading | undefined, earlier: WorkReading | undefined): WorkReading | undefined {
  if (later === undefined || earlier === undefined) return undefined;
  return {
    timeMs: later.timeMs - earlier.timeMs,
    requests: later.requests - earlier.requests,
    serviceMs: later.serviceMs - earlier.serviceMs,
    processes: later.processes.map(({ cpuMs, waitMs }, at) => ({
      cpuMs: cpuMs - (earlier.processes[at]?.cpuMs ?? 0),
      waitMs: waitMs - (earlier.processes[at]?.waitMs ?? 0),
    })),
  };
}

/**
 * A request that is alone waits for the CPU time that links spend on it. Among others, it also waits for theirs. The low estimate
 * takes a link for a queue with a core of its own, where work takes 1 / (1 - utilisation) times as long. In the high estimate, all
 * requests in flight wait whenever a link works or waits for a core, as they do if they compete with it for the CPU.
 */
function estimateCost({ timeMs, requests, serviceMs, processes }: WorkReading, idle: WorkReading): LinkCost {
  const inFlight = Math.max(1, serviceMs / timeMs);
  const parts = processes.map(({ cpuMs: totalMs, waitMs }, at) => ({
    ownMs: Math.max(0, totalMs - ((idle.processes[at]?.cpuMs ?? 0) * timeMs) / idle.timeMs) / requests,
    slowdown: totalMs > 0 ? 1 + waitMs / totalMs : 1,
    stretch: Math.min(inFlight, timeMs / Math.max(0, timeMs - totalMs)),
  }));
  const [meanMs, cpuMs] = [serviceMs / requests, sum(parts, ({ ownMs }) => ownMs)];
  const lowMs = sum(parts, ({ ownMs, stretch }) => ownMs * stretch);
  return {
    meanMs,
    cpuMs,
    cores: (cpuMs * requests) / timeMs,
    lowMs: Math.min(meanMs, lowMs),
    highMs: Math.min(meanMs, inFlight * sum(parts, ({ ownMs, slowdown }) => ownMs * slowdown)),
  };
}
