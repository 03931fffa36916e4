// Scrapes targets once a second, as a Prometheus would, into the record of the run.

import { type Cancel, type Clock, sleep } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { excerpt } from '../../../runtime/plain-text.ts';
import type { Family } from './exposition.ts';
import type { MetricsRecorder, ScrapeAnswer, TargetName } from './record.ts';

export interface ScrapeTarget extends TargetName {
  /** Reads the metrics. Rejects if the target does not respond with metrics. */
  readonly read: (signal: AbortSignal) => Promise<readonly Family[]>;
  /** A scrape from before the load. Its values are the starting point for counters. */
  readonly first?: Scrape | undefined;
}

export interface Scrape {
  /** Wall-clock time of the request. */
  readonly atMs: number;
  readonly answer: ScrapeAnswer;
}

export interface ScraperOptions {
  readonly targets: readonly ScrapeTarget[];
  readonly record: MetricsRecorder;
  readonly clock: Clock;
  /** Receives every scrape, and everything that was pushed. */
  readonly onScrape?: ((target: TargetName, scrape: Scrape) => void) | undefined;
}

const INTERVAL_MS = 1_000;
/** Timeout of a scrape. It is shorter than the interval, so that a paused target is recorded as down in every second. */
export const TIMEOUT_MS = 900;
/** After this many scrapes, the interval grows with elapsed time, so that a run of a day has only about 9,000 scrapes. */
const SCRAPES_AT_FULL_RATE = 1_800;
/** The first and last scrape decide the totals of counters, so they get more time and attempts. */
const PATIENT = { timeoutMs: 3_000, attempts: 3, pauseMs: 150 };
const LONGEST_PROBLEM = 200;

interface TargetState {
  readonly name: TargetName;
  /** Position in the record. */
  readonly place: number;
  /** Resolves when no scrape is in progress. */
  idle: Promise<void>;
  /** Number of scrapes that are in progress or queued. */
  open: number;
  hasAnswered: boolean;
  /** Why the latest scrape failed. */
  problem?: string;
}

export class Scraper {
  readonly #options: ScraperOptions;
  readonly #states = new Map<ScrapeTarget, TargetState>();
  /** Targets that push their metrics, by instance. */
  readonly #pushing = new Map<string, TargetState>();
  #startedMs = 0;
  #cancel: Cancel = () => {};
  #stopped = false;

  constructor(options: ScraperOptions) {
    this.#options = options;
    for (const target of options.targets) {
      const state = this.#added(target);
      this.#states.set(target, state);
      if (target.first !== undefined) this.#record(state, target.first);
    }
  }

  start(): void {
    this.#startedMs = this.#options.clock.now();
    this.#round();
  }

  /**
   * Scrapes every target now, because a short fault may end before the next regular scrape. At most one scrape per target is
   * queued behind a running scrape.
   */
  scrapeNow(): void {
    if (!this.#stopped) this.#scrapeAll(1);
  }

  /** Notes that the process of a target has ended, or that a new process has started. */
  lived(instance: string, event: 'exited' | 'started', atMs: number): void {
    for (const { name, place } of [...this.#states.values(), ...this.#pushing.values()])
      if (name.instance === instance) this.#options.record.lived(place, event, atMs);
  }

  /** Records metrics that a target pushed, as if they had been scraped. */
  pushed(target: TargetName, scrape: Scrape): void {
    if (this.#stopped) return;
    const state = this.#pushing.getOrInsertComputed(target.instance, () => this.#added(target));
    this.#record(state, scrape);
  }

  /** Targets that never responded with metrics, and why. */
  get silent(): (TargetName & { readonly problem: string })[] {
    return [...this.#states].flatMap(([{ job, instance }, { hasAnswered, problem }]) =>
      hasAnswered || problem === undefined ? [] : [{ job, instance, problem }],
    );
  }

  /** Scrapes every target one last time. Never rejects. */
  async stop(): Promise<void> {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#cancel();
    const { clock } = this.#options;
    await Promise.all([...this.#states].map(([{ read }, state]) => this.#enqueue(state, () => scrapePatiently(read, clock))));
  }

  #added({ job, instance }: TargetName): TargetState {
    const name = { job, instance };
    return { name, place: this.#options.record.addTarget(name), idle: Promise.resolve(), open: 0, hasAnswered: false };
  }

  #round(): void {
    const { clock } = this.#options;
    this.#scrapeAll(0);
    const intervalMs = Math.max(INTERVAL_MS, (clock.now() - this.#startedMs) / SCRAPES_AT_FULL_RATE);
    this.#cancel = clock.scheduleBackground(intervalMs, () => this.#round());
  }

  /** Scrapes every target that has at most `mostOpen` scrapes running or queued. */
  #scrapeAll(mostOpen: number): void {
    for (const [{ read }, state] of this.#states)
      if (state.open <= mostOpen) void this.#enqueue(state, () => scrapeOnce(read, this.#options.clock, TIMEOUT_MS));
  }

  /** Runs a scrape after the target's earlier ones, because the record needs each target's scrapes in order. */
  #enqueue(state: TargetState, scrape: () => Promise<Scrape>): Promise<void> {
    state.open++;
    state.idle = state.idle.then(async () => {
      this.#record(state, await scrape());
      state.open--;
    });
    return state.idle;
  }

  #record(state: TargetState, { atMs, answer }: Scrape): void {
    if ('problem' in answer) state.problem = answer.problem;
    else state.hasAnswered = true;
    this.#options.record.scraped(state.place, atMs, answer);
    this.#options.onScrape?.(state.name, { atMs, answer });
  }
}

/** Returns the first scrape that succeeds, or the last of a few that fail. Never rejects. */
export async function scrapePatiently(read: ScrapeTarget['read'], clock: Clock): Promise<Scrape> {
  const untilMs = clock.now() + PATIENT.timeoutMs;
  for (let attempt = 1; ; attempt++) {
    const scrape = await scrapeOnce(read, clock, Math.max(TIMEOUT_MS, Math.round(untilMs - clock.now())));
    if (!('problem' in scrape.answer) || attempt === PATIENT.attempts || clock.now() + TIMEOUT_MS > untilMs) return scrape;
    await sleep(clock, PATIENT.pauseMs);
  }
}

async function scrapeOnce(read: ScrapeTarget['read'], clock: Clock, timeoutMs: number): Promise<Scrape> {
  const [atMs, beganMs] = [clock.wallTime(), clock.now()];
  const timeout = new AbortController();
  const cancel = clock.schedule(timeoutMs, () => timeout.abort(new Error(`no response within ${timeoutMs} ms`)));
  try {
    const families = await read(timeout.signal);
    return { atMs, answer: { families, tookMs: clock.now() - beganMs } };
  } catch (error) {
    // `fetch` says only 'fetch failed', and has the reason in `cause`.
    const reason = error instanceof TypeError && error.cause !== undefined ? error.cause : error;
    return { atMs, answer: { problem: excerpt(errorMessage(reason), LONGEST_PROBLEM) } };
  } finally {
    cancel();
  }
}
