// Scrapes targets once a second, as a Prometheus would, into the record of the run.

import type { Cancel, Clock } from '../../runtime/clock.ts';
import { ExpositionError, type Family, parseExposition } from './exposition.ts';
import { type MetricsRecorder, type TargetName } from './record.ts';

export interface ScrapeTarget extends TargetName {
  /** Rejects if the target does not answer, with ExpositionError if it never will. */
  readonly read: (signal: AbortSignal) => Promise<readonly Family[]>;
}

export interface ScraperOptions {
  readonly targets: readonly ScrapeTarget[];
  readonly record: MetricsRecorder;
  readonly clock: Clock;
}

const INTERVAL_MS = 1_000;
/** Less than the interval, so that a paused target does not delay the next scrape of the others. */
const TIMEOUT_MS = 900;
/** After this many scrapes, the interval grows with elapsed time: about 9,000 scrapes in a day. */
const SCRAPES_AT_FULL_RATE = 1_800;
const LARGEST_ANSWER_BYTES = 8 << 20;

export class Scraper {
  readonly #options: ScraperOptions;
  readonly #places: ReadonlyMap<ScrapeTarget, number>;
  /** Targets that may have metrics, with the scrape of each that is under way. */
  readonly #pending = new Map<ScrapeTarget, Promise<void>>();
  #startedMs = 0;
  #cancel: Cancel = () => {};
  #stopped = false;

  constructor(options: ScraperOptions) {
    this.#options = options;
    this.#places = new Map(options.targets.map((target) => [target, options.record.addTarget(target)]));
    for (const target of options.targets) this.#pending.set(target, Promise.resolve());
  }

  start(): void {
    this.#startedMs = this.#options.clock.now();
    void this.#round();
  }

  /** Scrapes a target now, because something may be over before the next regular scrape. */
  scrapeNow(target: ScrapeTarget): Promise<void> {
    const before = this.#pending.get(target);
    if (before === undefined) return Promise.resolve();
    // Sequential, because the record needs a target's scrapes in order.
    const scrape = before.then(() => this.#scrape(target));
    this.#pending.set(target, scrape);
    return scrape;
  }

  /** Scrapes every target one last time. Never rejects. */
  async stop(): Promise<void> {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#cancel();
    await this.#scrapeAll();
  }

  async #round(): Promise<void> {
    const { clock } = this.#options;
    const beganMs = clock.now();
    await this.#scrapeAll();
    if (this.#stopped) return;
    const intervalMs = Math.max(INTERVAL_MS, (beganMs - this.#startedMs) / SCRAPES_AT_FULL_RATE);
    this.#cancel = clock.scheduleBackground(Math.max(0, beganMs + intervalMs - clock.now()), () => void this.#round());
  }

  async #scrapeAll(): Promise<void> {
    await Promise.all([...this.#pending.keys()].map((target) => this.scrapeNow(target)));
  }

  async #scrape(target: ScrapeTarget): Promise<void> {
    if (!this.#pending.has(target)) return;
    const { clock, record } = this.#options;
    const place = this.#places.get(target) as number;
    const [atMs, beganMs] = [clock.wallTime(), clock.now()];
    const timeout = new AbortController();
    const cancel = clock.schedule(TIMEOUT_MS, () => timeout.abort(new Error(`no answer within ${TIMEOUT_MS} ms`)));
    try {
      const families = await target.read(timeout.signal);
      record.scraped(place, atMs, { families, tookMs: clock.now() - beganMs });
    } catch (error) {
      // A target that answers something else has no metrics, and is not asked again.
      if (error instanceof ExpositionError) this.#pending.delete(target);
      else record.scraped(place, atMs, undefined);
    } finally {
      cancel();
    }
  }
}

/** @param endpoint host:port of an HTTP server */
export async function readMetrics(endpoint: string, signal: AbortSignal, path = '/metrics'): Promise<readonly Family[]> {
  const accept = 'application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5';
  const response = await fetch(`http://${endpoint}${path}`, { headers: { accept }, signal });
  if (response.status >= 400 && response.status < 500)
    throw new ExpositionError(`${endpoint} has no ${path}: HTTP ${response.status}`);
  if (!response.ok) throw new Error(`HTTP ${response.status}`);
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of response.body ?? []) {
    bytes += chunk.length;
    if (bytes > LARGEST_ANSWER_BYTES)
      throw new ExpositionError(`${endpoint}${path} is larger than ${LARGEST_ANSWER_BYTES} bytes`);
    chunks.push(chunk);
  }
  return parseExposition(Buffer.concat(chunks).toString('utf8'));
}
