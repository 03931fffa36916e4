// The metrics of a running scenario: the harness's own, and the record of all targets.

import { join } from 'node:path';
import { type Clock, sleep } from '../../../runtime/clock.ts';
import type { Exposition } from '../../../telemetry/metrics.ts';
import type { RunningSystem } from '../../systems/running-system.ts';
import { HarnessMetrics, type HarnessMetricsOptions } from './harness-metrics.ts';
import { type Getter, readMetrics } from './read-metrics.ts';
import { METRICS_FILE, MetricsRecorder, type TargetName } from './record.ts';
import { type Scrape, scrapePatiently, Scraper, type ScraperOptions, type ScrapeTarget } from './scraper.ts';

/** Prometheus job names. They match the Prometheus configuration in dashboards/. */
export const NODE_JOB = 'windtunnel-node';
export const HARNESS_JOB = 'windtunnel-harness';
export const HARNESS_TARGET: TargetName = { job: HARNESS_JOB, instance: 'harness' };

export interface MetricsEndpoint {
  /** Default: `NODE_JOB`. */
  readonly job?: string | undefined;
  readonly instance: string;
  /** host:port of an HTTP server. */
  readonly endpoint: string;
  /** Fetches the metrics of a member to which the harness cannot connect directly. */
  readonly get?: Getter | undefined;
  /** A path or a whole URL. Default: '/metrics'. */
  readonly path?: string | undefined;
  /** The scrape from before the load, which `withFirstScrapes` adds. */
  readonly first?: Scrape | undefined;
}

/** Scrapes the endpoints before the load, so that the effects of its first requests are counted. */
export async function withFirstScrapes(endpoints: readonly MetricsEndpoint[], clock: Clock): Promise<MetricsEndpoint[]> {
  const scraped = await Promise.all(endpoints.map(async (each) => ({ ...each, first: await scrapeEndpoint(each, clock) })));
  // Wait, so that these scrapes get an earlier timestamp than the start of the load. The record stores whole milliseconds.
  await sleep(clock, 2);
  return scraped;
}

/** Scrapes outside the record. Never rejects. */
export function scrapeEndpoint(endpoint: MetricsEndpoint, clock: Clock): Promise<Scrape> {
  return scrapePatiently(targetOf(endpoint).read, clock);
}

function targetOf({ job = NODE_JOB, instance, endpoint, path, get, first }: MetricsEndpoint): ScrapeTarget {
  return { job, instance, first, read: (signal) => readMetrics(endpoint, signal, path, get) };
}

export interface RunMetricsOptions extends HarnessMetricsOptions, Pick<ScraperOptions, 'onScrape'> {
  readonly folder: string;
  readonly endpoints: readonly MetricsEndpoint[];
  readonly clock: Clock;
  /** Whether the record gets the harness's own metrics. Those scrapes also call `readLinks`. Default true. */
  readonly scrapesHarness?: boolean;
  /** Reports when members end and start, because their counters then begin anew. */
  readonly system?: Pick<RunningSystem, 'onEvent'> & Partial<Pick<RunningSystem, 'events'>>;
}

export class RunMetrics {
  /** The harness's own metrics. The caller must pass the events of the load to this listener. */
  readonly harness: HarnessMetrics;
  readonly path: string;
  /** Notes on what is missing in the record, and why. `stop` fills this list. */
  readonly notes: string[] = [];
  /** Names the members whose every scrape failed, with the reason. `stop` fills this list. */
  readonly failedScrapes: string[] = [];
  readonly #record: MetricsRecorder;
  readonly #scraper: Scraper;
  readonly #unsubscribe: (() => void) | undefined;

  constructor(options: RunMetricsOptions) {
    const { folder, endpoints, clock, system, onScrape, scrapesHarness = true } = options;
    this.harness = new HarnessMetrics({ ...options, events: system?.events });
    this.path = join(folder, METRICS_FILE);
    this.#record = new MetricsRecorder(this.path);
    const self = { ...HARNESS_TARGET, read: () => this.harness.families() };
    this.#scraper = new Scraper({
      targets: [...endpoints.map(targetOf), ...(scrapesHarness ? [self] : [])],
      record: this.#record,
      clock,
      onScrape,
    });
    this.#unsubscribe = system?.onEvent(({ type, member, wallMs }) => {
      if (type === 'exited' || type === 'started') this.#scraper.lived(member, type, wallMs);
    });
  }

  /** @param startedWallMs time of day at which the scenario began */
  start(startedWallMs: number): void {
    this.harness.began(startedWallMs);
    this.#scraper.start();
  }

  /** Records metrics that a member pushed by OTLP. */
  pushed(target: TargetName, scrape: Scrape): void {
    this.#scraper.pushed(target, scrape);
  }

  expose(accept: string | undefined): Promise<Exposition> {
    return this.harness.expose(accept);
  }

  /** Scrapes at once, so that even a short fault is in the record, and each phase begins and ends with a scrape. */
  faultBegan(fault: { readonly kind: string; readonly target: string }): void {
    this.harness.faultBegan(fault);
    this.#scraper.scrapeNow();
  }

  faultEnded(fault: { readonly kind: string; readonly target: string }): void {
    this.harness.faultEnded(fault);
    this.#scraper.scrapeNow();
  }

  /** Scrapes one last time, and resolves when the record is on disk. Never rejects. */
  async stop(): Promise<void> {
    await this.#scraper.stop();
    this.#unsubscribe?.();
    this.harness.close();
    await this.#record.close();
    const { problem } = this.#record;
    if (problem !== undefined) this.notes.push(`${METRICS_FILE} ends early: ${problem}`);
    for (const silent of this.#scraper.silent)
      if (silent.job !== NODE_JOB)
        this.failedScrapes.push(
          `${silent.instance} never responded with metrics: ${silent.problem}. Let it serve Prometheus metrics, or correct the address (in a scenario, the options metrics and metricsPort)`,
        );
  }
}
