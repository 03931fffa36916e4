import { availableParallelism } from 'node:os';
import { Worker } from 'node:worker_threads';
import type { Cancel } from '../runtime/clock.ts';
import { systemClock } from '../runtime/clock.ts';
import { sourceUrl } from '../runtime/package-files.ts';
import type { SeedWorkerData, SeedWorkerMessage } from './seed-worker.ts';
import type { Outcome, Violation } from './simulation.ts';

export interface SearchOptions {
  readonly from: number;
  readonly seeds: number;
  /** Size of the cluster. Default: chosen by the seed. */
  readonly nodes?: number | undefined;
  /** Name of a defect to plant; see mutants.ts. */
  readonly mutant?: string | undefined;
  /** Receives every event as a line. */
  readonly onEvent?: ((line: string) => void) | undefined;
  /** Aborting it ends the search. The result has what was found until then. */
  readonly signal: AbortSignal;
}

export interface SearchResult {
  readonly failed: { readonly seed: number; readonly violation: Violation } | undefined;
  readonly done: number;
  /** How often each interesting event happened. */
  readonly coverage: ReadonlyMap<string, number>;
}

/** A seed fails after computing or standing still for this long. Normally it takes a fraction of a second. */
const LONGEST_SEED_MS = 60_000;
const LOOKS = 12;
/** A thread that only answers the looks uses less CPU time than this. */
const STILL_MS = 20;

/** Simulates seeds on all cores. Resolves when one has failed, or when all are done. */
export async function search(options: SearchOptions): Promise<SearchResult> {
  const { from, seeds, onEvent, signal } = options;
  const coverage = new Map<string, number>();
  const failures: { seed: number; violation: Violation }[] = [];
  let next = from;
  let done = 0;
  const work = async () => {
    const thread = new SeedThread(options);
    try {
      while (next < from + seeds && failures.length === 0 && !signal.aborted) {
        const { seed, violation, coverage: met } = await thread.simulate(next++);
        done++;
        for (const [event, count] of Object.entries(met)) coverage.set(event, (coverage.get(event) ?? 0) + count);
        if (violation !== undefined) failures.push({ seed, violation });
      }
    } finally {
      await thread.end();
    }
  };
  const threads = onEvent === undefined ? Math.min(seeds, availableParallelism()) : 1;
  await Promise.all(Array.from({ length: threads }, work));
  const [failed] = failures.toSorted((a, b) => a.seed - b.seed);
  return { failed, done, coverage };
}

class SeedThread {
  readonly #worker: Worker;
  #current = Promise.withResolvers<Outcome>();
  #seed = 0;
  #cancelTimer: Cancel = () => {};
  #news = 0;

  constructor({ mutant, nodes, onEvent }: SearchOptions) {
    const workerData: SeedWorkerData = { mutant, nodes, printsEvents: onEvent !== undefined };
    this.#worker = new Worker(sourceUrl('simulate/seed-worker.ts'), {
      workerData,
      execArgv: [],
    });
    this.#worker.on('error', (error) => this.#current.reject(error));
    this.#worker.on('message', (message: SeedWorkerMessage) => {
      this.#awaitNews();
      if ('event' in message) onEvent?.(message.event);
      else this.#current.resolve(message.outcome);
    });
  }

  /** Simulates one seed. Call it again only after it has settled. */
  async simulate(seed: number): Promise<Outcome> {
    this.#seed = seed;
    this.#current = Promise.withResolvers<Outcome>();
    this.#awaitNews();
    this.#worker.postMessage(seed, []);
    try {
      return await this.#current.promise;
    } finally {
      this.#news++;
      this.#cancelTimer();
    }
  }

  async end(): Promise<void> {
    await this.#worker.terminate();
  }

  #awaitNews(): void {
    this.#cancelTimer();
    this.#watch(++this.#news, []);
  }

  /** A busy machine may give the thread a small share of a core. @param usedMs the thread's CPU times at the earlier looks */
  #watch(news: number, usedMs: readonly number[]): void {
    const judge = ({ user, system }: NodeJS.CpuUsage): void => {
      if (news !== this.#news) return;
      const nowMs = (user + system) / 1_000;
      const [firstMs = nowMs] = usedMs;
      const isStill = nowMs - (usedMs.at(-LOOKS) ?? -Infinity) < STILL_MS;
      if (isStill || nowMs - firstMs >= LONGEST_SEED_MS) this.#current.resolve(endless(this.#seed));
      else this.#watch(news, [...usedMs, nowMs]);
    };
    this.#cancelTimer = systemClock.schedule(LONGEST_SEED_MS / LOOKS, () => {
      // The request fails if the thread has ended, and its error is then reported.
      this.#worker.cpuUsage().then(judge, () => {});
    });
  }
}

const endless = (seed: number): Outcome => ({
  seed,
  coverage: {},
  violation: {
    invariant: 'time goes on',
    detail: `the simulation has not come to an end after ${LONGEST_SEED_MS / 1_000} s`,
    events: [],
  },
});
