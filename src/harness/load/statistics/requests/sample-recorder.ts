// Records the checks and metrics of flows, the series of k6 scripts, and the events of streamed responses.

import { sum } from '../../../../runtime/sum.ts';
import type { OwnMetric, StreamResult, TrendFigures } from '../../../result/parts/own-metrics.ts';
import type { Phase } from '../../../result/schema.ts';
import type { Series, ValidScript } from '../../../k6/valid-script.ts';
import { OWN_KINDS, type SampleKind, STREAM_KINDS } from '../../../workloads/measures.ts';
import { chosenFigures } from '../distributions/aggregate.ts';
import type { RunningTime } from '../load-times.ts';
import { type Judged, NameLimit, OTHER } from '../name-limit.ts';
import { type CreateTally, rateIn, type Tally } from '../rates.ts';
import { ValueHistogram } from '../distributions/value-histogram.ts';

export interface Sample {
  readonly load: string;
  readonly kind: SampleKind;
  readonly name: string;
  readonly value: number;
  /** Milliseconds from the start of the scenario. */
  readonly atMs: number;
  /** Numbers of the TagFilters that select a sample with tags of its own. */
  readonly filters?: readonly number[] | undefined;
}

/** A cell: the summary of all samples with the same load, kind, name and phase. */
export interface SampleCell extends Pick<Sample, 'load' | 'kind' | 'name'> {
  readonly phase: Phase;
  count: number;
  sum: number;
  /** The newest sample, which is the value of a gauge. */
  last: number;
  lastAtMs: number;
  /** When the samples were taken, for rates. A counter adds its values, and any other sample counts once. */
  readonly ends: Tally;
  /** The distribution of the values. Empty for checks, rates and counters. */
  readonly values: ValueHistogram;
}

/** Limit on the names of one load and kind. */
const MAX_NAMES = 100;

/** Limit on the checks or messages of a script, whose names may contain ids. Its series do not count. */
const MAX_SCRIPT_NAMES = 1_000;

export class SampleRecorder {
  readonly #cells: SampleCell[] = [];
  /** The same cells by name. A name has only a few, and searching them is faster than building a key. */
  readonly #byName = new Map<string, SampleCell[]>();
  readonly #names: NameLimit;
  readonly #scriptNames = new Map<string, number>();
  readonly #series: ReadonlyMap<string, Series>;
  readonly #createTally: CreateTally;

  constructor(judged: Judged, createTally: CreateTally, series: readonly Series[] = []) {
    this.#createTally = createTally;
    this.#names = new NameLimit(MAX_NAMES, judged.operation);
    this.#series = new Map(series.map((each) => [each.name, each]));
  }

  /** Records a sample, and returns the cell that counts it. The cell is named '(other)' if the limit on names was reached. */
  add(sample: Sample, phase: Phase): SampleCell {
    const { kind, value, atMs } = sample;
    const cell = this.#find(sample, sample.name, phase) ?? this.#findOrCreate(sample, phase);
    cell.count++;
    cell.sum = Math.min(Number.MAX_VALUE, cell.sum + value);
    if (atMs >= cell.lastAtMs) {
      cell.last = value;
      cell.lastAtMs = atMs;
    }
    // The rate of a script's series covers the whole test, and not the time of one load.
    if (kind !== 'script') cell.ends.add(atMs, kind === 'counter' ? value : 1);
    const type = kind === 'script' ? (this.#series.get(cell.name)?.type ?? 'counter') : kind;
    if (type !== 'check' && type !== 'rate' && type !== 'counter') cell.values.record(value);
    return cell;
  }

  #find({ load, kind }: Sample, name: string, phase: Phase): SampleCell | undefined {
    return this.#byName.get(name)?.find((cell) => cell.phase === phase && cell.load === load && cell.kind === kind);
  }

  #findOrCreate(sample: Sample, phase: Phase): SampleCell {
    const { load, kind } = sample;
    const name = kind === 'script' ? this.#limitScriptName(sample.name) : this.#names.of(`${load} ${kind}`, sample.name);
    const found = this.#find(sample, name, phase);
    if (found !== undefined) return found;
    const empty = { count: 0, sum: 0, last: 0, lastAtMs: 0, ends: this.#createTally(load), values: new ValueHistogram() };
    const cell = { load, kind, name, phase, ...empty };
    this.#cells.push(cell);
    this.#byName.set(name, [...(this.#byName.get(name) ?? []), cell]);
    return cell;
  }

  /** Each SAMPLE_PREFIX has a limit of its own, so that many checks cannot hide the end of a test. */
  #limitScriptName(name: string): string {
    if (this.#series.has(name) || this.#byName.has(name)) return name;
    const prefix = name.slice(0, name.indexOf(':') + 1);
    const count = (this.#scriptNames.get(prefix) ?? 0) + 1;
    this.#scriptNames.set(prefix, count);
    return count <= MAX_SCRIPT_NAMES ? name : `${prefix}::${OTHER}`;
  }

  /** Returns the cells in order of appearance. They are updated in place: do not change them. */
  cells(): SampleCell[] {
    return [...this.#cells];
  }

  /** Returns the users' checks and metrics. */
  ownMetrics(runningTime: RunningTime, script?: ValidScript): OwnMetric[] {
    return OWN_KINDS.flatMap((kind) =>
      this.#groups([kind]).map(({ load, name, cells }): OwnMetric => {
        if (kind === 'trend')
          return {
            kind,
            load,
            name,
            ...(figuresOf(cells) as TrendFigures),
            ...(script?.metrics[name]?.contains === 'time' && { unit: 'ms' }),
            ...(script?.columns && chosenFigures(valuesOf(afterWarmup(cells)), script.columns, 1)),
          };
        const sum = totalOf(cells, 'sum');
        if (kind === 'counter') return { kind, load, name, sum, perSecond: rateIn(cells, { loads: [load] }, runningTime) ?? 0 };
        return { kind, load, name, count: totalOf(cells, 'count'), passed: sum };
      }),
    );
  }

  /** Returns the figures of streamed responses. */
  streams(runningTime: RunningTime): StreamResult[] {
    return this.#groups(STREAM_KINDS).map(({ load, name, cells }) => {
      const [firstEvent, gap, rate] = STREAM_KINDS.map((kind) => figuresOf(cells.filter((cell) => cell.kind === kind)));
      const events = cells.filter(isEvent);
      const eventsPerSecond = rateIn(events, { loads: [load] }, runningTime) ?? 0;
      const figures = { ...(firstEvent && { firstEvent }), ...(gap && { gap }), ...(rate && { rate }) };
      return { load, operation: name, events: totalOf(events, 'count'), eventsPerSecond, ...figures };
    });
  }

  #groups(kinds: readonly SampleKind[]) {
    const all = this.cells().filter(({ kind }) => kinds.includes(kind));
    return [...Map.groupBy(all, ({ load, name }) => `${load} ${name}`).values()].map((cells) => ({
      ...(cells[0] as SampleCell),
      cells,
    }));
  }
}

/** Whether a sample stands for one event of a stream: the first event, or the gap before a later one. */
export function isEvent({ kind }: Pick<SampleCell, 'kind'>): boolean {
  return kind === 'first_event' || kind === 'event_gap';
}

export function totalOf(cells: readonly SampleCell[], field: 'count' | 'sum'): number {
  return Math.min(
    Number.MAX_VALUE,
    sum(cells, (cell) => cell[field]),
  );
}

/** Leaves out the cells of the warm-up, unless there are no others. */
export function afterWarmup(cells: readonly SampleCell[]): readonly SampleCell[] {
  const later = cells.filter(({ phase }) => phase !== 'warmup');
  return later.length > 0 ? later : cells;
}

export function valuesOf(cells: readonly SampleCell[]): ValueHistogram {
  const merged = new ValueHistogram();
  for (const { values } of cells) merged.merge(values);
  return merged;
}

function figuresOf(cells: readonly SampleCell[]): TrendFigures | undefined {
  const values = valuesOf(afterWarmup(cells));
  const { count, min, mean, max } = values;
  const percentiles = [50, 90, 95, 99].map((p) => [`p${p}`, values.nearestRank(p)] as const);
  return count === 0 ? undefined : { count, min, mean, max, ...Object.fromEntries(percentiles) };
}
