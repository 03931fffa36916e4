// The metrics of one process: the catalogue's metrics in its own prom-client registry.

import type { Metric, RegistryContentType } from 'prom-client';
import { AssertionError, known } from '../runtime/assert.ts';
import {
  type CounterName,
  type GaugeName,
  type HistogramName,
  type LabelsOf,
  type MetricName,
  METRICS,
  type OpenLabelsOf,
  type OtherLabelsOf,
  type StateName,
  type StateOf,
} from './catalogue.ts';
import { Histogram } from './histogram.ts';
import { LabelGuard } from './label-guard.ts';
import { prefersOpenMetrics } from './negotiation.ts';
import { Counter, Gauge, loadPromClient, Registry } from './prom-client-parts.ts';
import type { GaugeDefinition, LabelBound, MetricDefinition, OneOf } from './signal.ts';

export interface MetricsOptions {
  /** Labels for every series, such as { node: 'n1' }. A metric's own label of that name wins. */
  readonly labels?: Readonly<Record<string, string>>;
  /**
   * Adds prom-client's metrics of the process and of Node (process_*, nodejs_*). They watch garbage
   * collection until the process ends. Default false.
   */
  readonly processMetrics?: boolean;
  /** This process's part of the catalogue, for example NODE_METRICS. Default: all of it. */
  readonly metrics?: Readonly<Partial<Record<MetricName, MetricDefinition>>>;
}

export interface Exposition {
  readonly contentType: RegistryContentType;
  readonly text: string;
}

interface Guarded<M> {
  readonly metric: M;
  readonly guard: LabelGuard;
}

interface GuardedCounter extends Guarded<Counter> {
  /**
   * The counter's increments since the last scrape, by series. They are collected here because prom-client would turn the labels
   * into text for each increment.
   */
  readonly rises: Map<number, { readonly labels: Record<string, string>; by: number }>;
}

type Reader = () => void;

/**
 * Records the metrics of one process. The types accept only names and labels from the metric catalogue. Label values that the
 * catalogue does not allow, or that exceed its limit on distinct values, count as 'other'. Throws for values that are not finite,
 * and for negative increments of a counter.
 * @example
 * ```ts
 * import { DistributedMetrics } from '@windtunnel/harness/telemetry';
 * const metrics = new DistributedMetrics({ labels: { node: 'n1' }, processMetrics: true });
 * ```
 */
export class DistributedMetrics {
  // Writing OpenMetrics makes prom-client rename counters permanently. So the metrics live in the OpenMetrics registry, and the
  // text registry has views with the original names.
  readonly #openMetrics = new Registry<typeof Registry.OPENMETRICS_CONTENT_TYPE>();
  readonly #text = new Registry();
  readonly #counters = new Map<MetricName, GuardedCounter>();
  readonly #gauges = new Map<MetricName, Guarded<Gauge>>();
  readonly #histograms = new Map<MetricName, Histogram>();
  readonly #readers = new Map<Reader, MetricName>();

  constructor({ labels = {}, processMetrics = false, metrics = METRICS }: MetricsOptions = {}) {
    this.#openMetrics.setContentType(Registry.OPENMETRICS_CONTENT_TYPE);
    for (const [name, definition] of Object.entries(metrics) as [MetricName, MetricDefinition][]) {
      this.#add(name, definition);
      if (definition.type !== 'gauge' && Object.values(definition.labels).every(({ kind }) => kind === 'one-of'))
        this.show(name as CounterName | HistogramName, {});
    }
    if (processMetrics) loadPromClient().collectDefaultMetrics({ register: this.#openMetrics as unknown as Registry });
    for (const metric of this.#openMetrics.getMetricsAsArray()) this.#text.registerMetric(viewOf(metric as unknown as Metric));
    for (const registry of [this.#openMetrics, this.#text]) registry.setDefaultLabels(labels);
  }

  /**
   * Exposes a counter or histogram with the value 0, for the given labels and all listed values of the other labels. Prometheus
   * sees an increase only if it has scraped an earlier value. So if the catalogue does not list a label's values, call this
   * before the first event. Metrics whose label values are all listed are exposed from the start.
   */
  show<Name extends CounterName | HistogramName>(name: Name, labels: OpenLabelsOf<Name>): void {
    const counter = this.#counters.get(name);
    for (const series of seriesOf(METRICS[name].labels, labels)) {
      if (counter === undefined) this.#histogram(name as HistogramName).series(series);
      else counter.metric.inc(counter.guard.fold(series), 0);
    }
  }

  /** Adds `by` (>= 0, default 1) to a counter. */
  inc<Name extends CounterName>(name: Name, labels: LabelsOf<Name>, by = 1): void {
    if (!Number.isFinite(by) || by < 0)
      throw new TypeError(`the counter ${name} must be increased by a finite number >= 0, not by ${by}`);
    const { guard, rises } = this.#counter(name);
    const key = guard.keyOf(labels);
    const rise = rises.get(key);
    if (rise === undefined) rises.set(key, { labels: guard.fold(labels), by });
    else rise.by += by;
  }

  set<Name extends GaugeName>(name: Name, labels: LabelsOf<Name>, value: number): void {
    const { metric, guard } = this.#gauge(name);
    metric.set(guard.fold(labels), value);
  }

  add<Name extends GaugeName>(name: Name, labels: LabelsOf<Name>, delta: number): void {
    const { metric, guard } = this.#gauge(name);
    metric.inc(guard.fold(labels), delta);
  }

  /** Records a sample in the metric's unit, and the current trace if it is sampled. */
  observe<Name extends HistogramName>(name: Name, labels: LabelsOf<Name>, value: number): void {
    this.#histogram(name).observe(labels, value);
  }

  setState<Name extends StateName>(name: Name, others: OtherLabelsOf<Name>, state: StateOf<Name>): void {
    const { metric, guard } = this.#gauge(name);
    const definition: GaugeDefinition = METRICS[name];
    const label = definition.stateLabel as string;
    for (const value of (definition.labels[label] as OneOf<string>).values)
      metric.set(guard.fold({ ...others, [label]: value }), value === state ? 1 : 0);
  }

  /**
   * Reads a gauge, or a counter kept elsewhere, at every scrape. If a counter falls, its owner has
   * restarted, and the new total is added. If `read` throws or returns no finite number, the series
   * keeps its value and distributed_collect_errors_total rises. Returns a function that stops the
   * reading and removes a gauge's series.
   */
  collect<Name extends CounterName | GaugeName>(name: Name, labels: LabelsOf<Name>, read: () => number): () => void {
    const { metric, guard } = known<Guarded<Counter | Gauge>>(
      this.#counters.get(name) ?? this.#gauges.get(name),
      `no such metric: ${name}`,
    );
    const folded = guard.fold(labels);
    // Expose the error counter at 0 already, because an alert on its rise needs an earlier value.
    this.show('distributed_collect_errors_total', { metric: name });
    let last = 0;
    const reader: Reader = () => {
      const value = read();
      if (!Number.isFinite(value)) throw new TypeError(`${name} must be a finite number, not ${value}`);
      if (metric instanceof Gauge) metric.set(folded, value);
      else metric.inc(folded, value >= last ? value - last : value);
      last = value;
    };
    this.#readers.set(reader, name);
    return () => {
      if (this.#readers.delete(reader) && metric instanceof Gauge) metric.remove(folded);
    };
  }

  /**
   * `seconds` is the time from receiving to answering. Call it in the request's context, whose
   * trace becomes the exemplar.
   */
  recordRequest(method: string, outcome: LabelsOf<'distributed_requests_total'>['outcome'], seconds: number): void {
    const labels = { method, outcome };
    this.inc('distributed_requests_total', labels);
    this.observe('distributed_request_duration_seconds', labels, seconds);
  }

  recordError(code: string): void {
    this.inc('distributed_errors_total', { code });
  }

  connectionOpened(transport: LabelsOf<'distributed_active_connections'>['transport']): void {
    this.add('distributed_active_connections', { transport }, 1);
  }

  connectionClosed(transport: LabelsOf<'distributed_active_connections'>['transport']): void {
    this.add('distributed_active_connections', { transport }, -1);
  }

  /**
   * Returns OpenMetrics 1.0.0 or Prometheus text 0.0.4 (default), as the `Accept` header prefers.
   */
  async expose(accept?: string): Promise<Exposition> {
    for (const [reader, name] of this.#readers) {
      try {
        reader();
      } catch {
        this.inc('distributed_collect_errors_total', { metric: name });
      }
    }
    for (const { metric, rises } of this.#counters.values()) {
      for (const { labels, by } of rises.values()) metric.inc(labels, by);
      rises.clear();
    }
    const registry = prefersOpenMetrics(accept) ? this.#openMetrics : this.#text;
    return { contentType: registry.contentType, text: await registry.metrics() };
  }

  #add(name: MetricName, definition: MetricDefinition): void {
    if (definition.type === 'histogram') {
      const histogram = new Histogram(name, definition);
      this.#histograms.set(name, histogram);
      this.#openMetrics.registerMetric(histogram as unknown as Metric);
      return;
    }
    const guard = new LabelGuard(definition.labels);
    const configuration = { name, help: definition.help, labelNames: guard.names, registers: [this.#openMetrics] };
    if (definition.type === 'counter') this.#counters.set(name, { metric: new Counter(configuration), guard, rises: new Map() });
    else this.#gauges.set(name, { metric: new Gauge(configuration), guard });
  }

  #counter(name: CounterName): GuardedCounter {
    return this.#counters.get(name) ?? lacking('counter', name);
  }

  #gauge(name: GaugeName): Guarded<Gauge> {
    return this.#gauges.get(name) ?? lacking('gauge', name);
  }

  #histogram(name: HistogramName): Histogram {
    return this.#histograms.get(name) ?? lacking('histogram', name);
  }
}

function lacking(type: string, name: string): never {
  throw new AssertionError(`no such ${type}: ${name}`);
}

/** Returns all combinations of the given values and the catalogue's values for other labels. */
function seriesOf(bounds: Readonly<Record<string, LabelBound>>, given: Readonly<Record<string, string>>) {
  let combinations: Readonly<Record<string, string | undefined>>[] = [{}];
  for (const [label, bound] of Object.entries(bounds)) {
    const values = bound.kind === 'one-of' ? bound.values : [given[label]];
    combinations = combinations.flatMap((others) => values.map((value) => ({ ...others, [label]: value })));
  }
  return combinations;
}

/** Returns a view of a metric that keeps its present name, even if prom-client renames the metric for OpenMetrics. */
function viewOf(metric: Metric): Metric {
  const source = metric as unknown as {
    readonly name: string;
    readonly type: string;
    readonly help: string;
    get(): Promise<object>;
    getForPromString?(): Promise<object>;
  };
  const { name, type, help } = source;
  const get = async () => ({ ...(await (source.getForPromString?.() ?? source.get())), name });
  return { name, type, help, get, getForPromString: get } as unknown as Metric;
}
