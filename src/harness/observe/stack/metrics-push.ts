// Pushes each scrape of a run to a receiver, labelled with the run and the scenario.

import type { Family } from '../metrics/exposition.ts';
import { DURATION } from '../metrics/openmetrics.ts';
import type { TargetName } from '../metrics/record.ts';
import { HARNESS_JOB } from '../metrics/run-metrics.ts';
import type { Scrape } from '../metrics/scraper.ts';
import type { MetricsReceiver } from './metrics-receiver.ts';
import type { TargetSnapshot } from './otlp-metrics.ts';
import { addResult, type PushedResult } from './result-metrics.ts';

/** A target is marked as gone this long after its last scrape. Otherwise Prometheus would show it for five more minutes. */
const FORGOTTEN_AFTER_MS = 1_000;

/**
 * The scrapes of one target in one scenario. They are sent one at a time, because Prometheus
 * accepts them only in order.
 */
interface Line {
  latest: TargetSnapshot;
  /** Whether `latest` has not been sent yet. */
  isWaiting: boolean;
  sending: Promise<void> | undefined;
}

/**
 * Pushes scrapes without delaying the run. A slow receiver gets fewer scrapes. Counters stay correct, because they are
 * cumulative.
 */
export class MetricsPush {
  readonly #receiver: MetricsReceiver;
  readonly #run: string;
  readonly #lines = new Map<string, Line>();
  #sent = 0;
  #failed = 0;
  #problem: string | undefined;

  /** @param run id of the run */
  constructor(receiver: MetricsReceiver, run: string) {
    this.#receiver = receiver;
    this.#run = run;
  }

  /** Describes the failed pushes, such as '2 of 60 pushes of metrics to ... failed: ...'. Undefined if all succeeded. */
  get problem(): string | undefined {
    return (
      this.#problem &&
      `${this.#failed} of ${this.#sent} pushes of metrics to ${this.#receiver.shown} failed: ${this.#problem}. Dashboards may have gaps: make sure that the receiver stays up during the run`
    );
  }

  scraped(scenario: string, target: TargetName, { atMs, answer }: Scrape): void {
    const families = 'problem' in answer ? [up('0')] : [...answer.families, up('1'), scrapeDuration(answer.tookMs)];
    const key = JSON.stringify([scenario, target.job, target.instance]);
    const line = this.#lines.get(key);
    if (line !== undefined) return this.#push(line, families, atMs);
    const latest = { target, families, labels: { run: this.#run, scenario }, sinceMs: atMs, atMs: 0 };
    const fresh = { latest, isWaiting: false, sending: undefined };
    this.#lines.set(key, fresh);
    this.#push(fresh, families, atMs);
  }

  /** Sends the pending scrapes and the result, and then reports that the targets are gone. Never rejects. */
  async scenarioEnded(result: PushedResult): Promise<void> {
    const lines = [...this.#lines.values()];
    this.#lines.clear();
    await Promise.all(
      lines.map(async (line) => {
        await line.sending;
        const { target, families, atMs } = line.latest;
        if (target.job === HARNESS_JOB) this.#push(line, addResult(families, result), atMs);
        await line.sending;
        this.#push(line, [up('NaN')], line.latest.atMs + FORGOTTEN_AFTER_MS);
        await line.sending;
      }),
    );
  }

  #push(line: Line, families: readonly Family[], atMs: number): void {
    // Keep the times strictly increasing, even if the wall clock was set back. A series can have only one value per millisecond.
    line.latest = { ...line.latest, families, atMs: Math.max(Math.ceil(atMs), line.latest.atMs + 1) };
    line.isWaiting = true;
    line.sending ??= this.#drain(line);
  }

  async #drain(line: Line): Promise<void> {
    while (line.isWaiting) {
      line.isWaiting = false;
      const problem = await this.#receiver.send(line.latest);
      this.#sent++;
      if (problem !== undefined) this.#failed++;
      this.#problem ??= problem;
    }
    line.sending = undefined;
  }
}

/** Returns the metric `up`, which Prometheus adds only when it scrapes. The dashboards hide targets that are not up. */
function up(value: string): Family {
  const samples = [{ name: 'up', labels: '', value, exemplar: undefined }];
  return { name: 'up', type: 'gauge', help: 'Whether the target responded; NaN after its last scrape.', samples };
}

/** Returns the metric `scrape_duration_seconds`, which Prometheus also adds only when it scrapes. */
function scrapeDuration(tookMs: number): Family {
  const samples = [{ name: DURATION.name, labels: '', value: String(tookMs / 1_000), exemplar: undefined }];
  return { ...DURATION, type: 'gauge', samples };
}
