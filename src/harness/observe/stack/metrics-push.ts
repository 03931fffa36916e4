// Pushes each scrape of a run to a receiver, labelled with the run and the scenario.

import type { Family } from '../metrics/exposition.ts';
import { FirstValues } from '../metrics/first-values.ts';
import { DURATION } from '../metrics/openmetrics.ts';
import type { TargetName } from '../metrics/record.ts';
import { HARNESS_TARGET } from '../metrics/run-metrics.ts';
import type { Scrape } from '../metrics/scraper.ts';
import type { MetricsReceiver } from './metrics-receiver.ts';
import type { TargetSnapshot } from './otlp-metrics.ts';
import { buildResultPush, type PushedResult } from './result-metrics.ts';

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
  readonly firstValues: FirstValues;
  /** Time of the last scrape that was sent. */
  sentAtMs: number | undefined;
}

/**
 * Pushes scrapes without delaying the run. A slow receiver gets fewer scrapes. Counters stay correct, because they are
 * cumulative.
 */
export class MetricsPush {
  readonly #receiver: MetricsReceiver;
  readonly #run: string;
  /** The lines of the running scenario, by their target. */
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
    this.#push(this.#findLine(scenario, target, atMs), families, atMs);
  }

  /** Sends the pending scrapes and the result, and then reports that the targets are gone. Never rejects. */
  async scenarioEnded(result: PushedResult): Promise<void> {
    // A scenario whose system did not start has no scrapes, but it has a verdict.
    const ofHarness = this.#findLine(result.name, HARNESS_TARGET, Date.parse(result.startedAt));
    const lines = [...this.#lines.values()];
    this.#lines.clear();
    await Promise.all(
      lines.map(async (line) => {
        await line.sending;
        const { families, sinceMs, atMs } = line.latest;
        if (line === ofHarness) this.#push(line, buildResultPush(families, result, { startMs: sinceMs, endMs: atMs }), atMs);
        await line.sending;
        this.#push(line, [up('NaN')], line.latest.atMs + FORGOTTEN_AFTER_MS);
        await line.sending;
      }),
    );
  }

  /** Returns the line of a target. A new line begins at `atMs`. */
  #findLine(scenario: string, target: TargetName, atMs: number): Line {
    const key = JSON.stringify([target.job, target.instance]);
    const line = this.#lines.getOrInsertComputed(key, () => ({
      latest: { target, families: [], labels: { run: this.#run, scenario }, sinceMs: atMs - 1, atMs: Math.ceil(atMs) - 1 },
      isWaiting: false,
      sending: undefined,
      firstValues: new FirstValues(),
      sentAtMs: undefined,
    }));
    return line;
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
      const problem = await this.#receiver.send(withZeros(line));
      this.#sent++;
      if (problem !== undefined) this.#failed++;
      this.#problem ??= problem;
    }
    line.sending = undefined;
  }
}

/** Returns the latest scrape of a line, with a 0 at the time of the scrape before for each of its new series. */
function withZeros(line: Line): TargetSnapshot {
  const { latest, sentAtMs = latest.atMs - 1 } = line;
  line.sentAtMs = latest.atMs;
  // A scrape without a response has only `up`.
  const hasResponded = latest.families.length > 1;
  const families = hasResponded ? line.firstValues.zerosBefore(latest.families) : [];
  return families.length === 0 ? latest : { ...latest, earlier: { families, atMs: sentAtMs } };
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
