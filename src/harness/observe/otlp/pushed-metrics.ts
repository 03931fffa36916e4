// Holds the metrics that one member has sent by OTLP, in the form that a scrape would return now.

import { type Family, joinLabels, MAX_SAMPLES } from '../metrics/exposition.ts';
import { type MetricSamples, type NumberSample, samplesOf } from './metric-samples.ts';
import type { Batch, Metric } from './requests.ts';

interface Sender {
  /** Label that tells a member's processes apart, because each has its own counters. Empty for the first. */
  readonly label: string;
  readonly metrics: Map<string, { readonly type: MetricSamples['type']; readonly samples: Map<string, NumberSample> }>;
  lastMs: number;
  intervalMs: number;
}

/** Default export interval of OpenTelemetry's SDKs. */
const USUAL_INTERVAL_MS = 60_000;
/** A process counts as ended once it has sent nothing for `intervals` export intervals, and for at least `ms` milliseconds. */
const GONE = { intervals: 3, ms: 5_000 };
const MAX_SENDERS = 64;
const MAX_IN_A_RUN = 10_000;

export class PushedMetrics {
  /** The sending processes, by their resource. */
  readonly #senders = new Map<string, Sender>();
  /**
   * The number in each process's label. A process that resumes sending keeps its number. With a new number, its counters would
   * appear as new series and count twice.
   */
  readonly #numbers = new Map<string, number>();

  add({ resource, items }: Batch<Metric>, atMs: number): void {
    for (const [key, { lastMs, intervalMs }] of this.#senders)
      if (atMs - lastMs > Math.max(GONE.ms, GONE.intervals * intervalMs) && key !== keyOf(resource)) this.#senders.delete(key);
    const sender = this.#senderOf(keyOf(resource), atMs);
    if (sender === undefined) return;
    const sent = new Set<string>();
    for (const { name, type, isDelta, samples } of items.flatMap((metric) => samplesOf(metric) ?? [])) {
      let metric = sender.metrics.get(name);
      // Replace a cumulative metric only once per request, because two libraries may send the same metric in one request.
      if (metric === undefined || (!isDelta && !sent.has(name))) metric = { type, samples: new Map() };
      if (sender.metrics.size < MAX_SAMPLES) sender.metrics.set(name, metric);
      sent.add(name);
      for (const sample of samples) {
        const key = `${sample.name} ${sample.labels}`;
        const before = metric.samples.get(key);
        if (before !== undefined) metric.samples.set(key, { ...sample, value: before.value + sample.value });
        else if (metric.samples.size <= MAX_SAMPLES) metric.samples.set(key, sample);
      }
    }
  }

  /** Whether any of the member's processes has sent nothing after `wallMs`. */
  isBehind(wallMs: number): boolean {
    return [...this.#senders.values()].some(({ lastMs }) => lastMs <= wallMs);
  }

  /** Returns the current metric families. A family is repeated for each process that reports it. */
  families(): Family[] {
    return [...this.#senders.values()].flatMap(({ label, metrics }) =>
      [...metrics].map(([name, { type, samples }]) => ({
        name,
        type,
        help: '',
        samples: Array.from(samples.values(), ({ name, labels, value }) => ({
          name,
          labels: label === '' ? labels : joinLabels(label, labels),
          value: Math.abs(value) === Infinity ? `${value > 0 ? '+' : '-'}Inf` : String(value),
          exemplar: undefined,
        })),
      })),
    );
  }

  #senderOf(key: string, atMs: number): Sender | undefined {
    let sender = this.#senders.get(key);
    if (sender !== undefined) return Object.assign(sender, { intervalMs: atMs - sender.lastMs, lastMs: atMs });
    const number = this.#numbers.get(key) ?? this.#numbers.size + 1;
    if (this.#senders.size === MAX_SENDERS || number > MAX_IN_A_RUN) return undefined;
    this.#numbers.set(key, number);
    const label = number === 1 ? '' : `process="${number}"`;
    this.#senders.set(key, (sender = { label, metrics: new Map(), lastMs: atMs, intervalMs: USUAL_INTERVAL_MS }));
    return sender;
  }
}

function keyOf(resource: ReadonlyMap<string, string>): string {
  return ['service.instance.id', 'host.name', 'process.pid'].map((name) => resource.get(name)).join('\n');
}
