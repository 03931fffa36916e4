// Reads the members' metrics from a run's metrics record, in one pass. Keeps only the wanted series. Also keeps the failed
// scrapes and the restarts, because they show whether those series are complete.

import type { Family } from './exposition.ts';
import { type RecordLine, recordLines, type ScrapeLine, type TargetName } from './record.ts';
import { numberOf, parseLabels } from './sample-line.ts';

/** The recorded metrics of one member. Times are milliseconds from the start of the scenario. */
export interface MemberSeries {
  readonly member: string;
  readonly job: string;
  /** The member's scrapes in order of time. The first one is from before the load. */
  readonly scrapes: MemberScrape[];
  readonly series: Series[];
  /** The names of all the member's metrics, including those that were not kept, each with the names of its labels. */
  readonly names: Map<string, Set<string>>;
  /** Periods in which the harness knows that the member was down. */
  readonly downtimes: { readonly fromMs: number; toMs: number }[];
}

export interface MemberScrape {
  readonly atMs: number;
  /** Why the scrape failed. */
  readonly problem?: string;
  /** Whether the values show that the member's process was restarted since the last successful scrape. */
  readonly isNewProcess?: boolean;
}

export interface Series {
  /** Metric name with its suffix: 'http_requests_total'. */
  readonly name: string;
  /** Labels in exposition format: 'method="get"'. */
  readonly labels: string;
  readonly isCounter: boolean;
  /** Indexes of the scrapes in which the value changed, in ascending order. */
  readonly moments: number[];
  /** The value from each of `moments` on. Null while the member did not respond or lacked the series. */
  readonly values: (number | null)[];
  /** Indexes of the scrapes in which the series' `_created` time changed, which means that it was reset. */
  readonly recreated: Set<number>;
}

/** Decides once for each series of a member whether to keep it. */
export type IsWanted = (member: MemberSeries, name: string, labels: string) => boolean;

const START_TIME = 'process_start_time_seconds';
/**
 * Allowance for errors in a process's reported start time, which is used to detect restarts. Libraries round the start time to a
 * second, and some compute it anew for every scrape.
 */
const START_TIME_NOISE_MS = 1_500;

/** Returns the series' value at each scrape of the member. */
export function valuesOf({ moments, values }: Series, { scrapes }: MemberSeries): (number | null)[] {
  const all: (number | null)[] = scrapes.map(() => null);
  for (const [at, value] of values.entries()) all.fill(value, moments[at], moments[at + 1]);
  return all;
}

/**
 * Reads the wanted series of each target from the metrics record. Never rejects: a truncated or corrupt record is read as far as
 * it is intact.
 */
export async function readSeries(
  path: string,
  targets: readonly TargetName[],
  startedWallMs: number,
  isWanted: IsWanted,
): Promise<MemberSeries[]> {
  const catalogue: Catalogue = { families: [], series: [] };
  const readers = targets.map((target) => new MemberReader(target, catalogue, startedWallMs, isWanted));
  const byPlace: (MemberReader | undefined)[] = [];
  const readerOf = ({ job, instance }: TargetName) => readers.find(({ found }) => found.job === job && found.member === instance);
  for await (const line of readableLines(path)) {
    if ('target' in line) byPlace.push(readerOf(line.target));
    else if ('family' in line) catalogue.families.push(line.family);
    else if ('series' in line) catalogue.series.push(line.series);
    else if ('of' in line) byPlace[line.of]?.scraped(line);
    else if ('exited' in line) byPlace[line.exited]?.exited(line.at);
    else if ('started' in line) byPlace[line.started]?.started(line.at);
  }
  return readers.map(({ found }) => found);
}

async function* readableLines(path: string): AsyncGenerator<RecordLine> {
  try {
    yield* recordLines(path);
  } catch {
    // The record is truncated or corrupt, so keep what was read so far. The recorder has already reported the problem. Thresholds
    // that need the missing part become undecided.
  }
}

interface Catalogue {
  readonly families: Omit<Family, 'samples'>[];
  readonly series: (readonly [family: number, name: string, labels: string])[];
}

interface SeriesState {
  readonly name: string;
  /** Labels in a form that does not depend on their order. */
  readonly identity: string;
  /** Whether the series is a counter or a histogram's count, which never decreases while its process runs. */
  readonly onlyGrows: boolean;
  readonly kept: Series | undefined;
  /** Latest value of the current process. */
  last: number | undefined;
}

class MemberReader {
  readonly found: MemberSeries;
  readonly #catalogue: Catalogue;
  readonly #startedWallMs: number;
  readonly #isWanted: IsWanted;
  /**
   * The state of each series, by its index in the metrics record. Series that differ only in the order of labels share one state.
   */
  readonly #states = new Map<number, SeriesState>();
  readonly #byIdentity = new Map<string, SeriesState>();
  #answeredWallMs = -Infinity;

  constructor({ job, instance }: TargetName, catalogue: Catalogue, startedWallMs: number, isWanted: IsWanted) {
    this.found = { member: instance, job, scrapes: [], series: [], names: new Map(), downtimes: [] };
    this.#catalogue = catalogue;
    this.#startedWallMs = startedWallMs;
    this.#isWanted = isWanted;
  }

  exited(wallMs: number): void {
    this.found.downtimes.push({ fromMs: wallMs - this.#startedWallMs, toMs: Infinity });
    // Forget the last values. Otherwise the lower counters of the next process would be taken for a second restart.
    for (const state of this.#byIdentity.values()) state.last = undefined;
  }

  started(wallMs: number): void {
    for (const downtime of this.found.downtimes) downtime.toMs = Math.min(downtime.toMs, wallMs - this.#startedWallMs);
  }

  scraped({ at, took, changed = [], gone = [], problem = 'no response' }: ScrapeLine): void {
    const { scrapes, series } = this.found;
    const [moment, atMs] = [scrapes.length, at - this.#startedWallMs];
    if (took === undefined) {
      // Mark all series as absent. This loses nothing, because the record lists every series again with the next successful
      // scrape.
      for (const kept of series) note(kept, moment, null);
      scrapes.push({ atMs, problem });
      return;
    }
    const changes = changed.map(([place, value]) => [this.#stateOf(place), numberOf(value)] as const);
    const isNewProcess = this.#isNewProcess(changes);
    // The new process may not report a series yet. Forget the old value, so that the series' first value does not look like
    // another restart.
    if (isNewProcess) this.#forgetAbsent(gone, scrapes.at(-1)?.problem !== undefined);
    for (const place of gone) note(this.#stateOf(place).kept, moment, null);
    for (const [state, value] of changes) {
      if (state.name.endsWith('_created') && value > (state.last ?? Infinity)) this.#recreated(state, moment);
      state.last = value;
      note(state.kept, moment, value);
    }
    this.#answeredWallMs = at;
    scrapes.push({ atMs, isNewProcess });
  }

  #isNewProcess(changes: readonly (readonly [SeriesState, number])[]): boolean {
    const starts = changes.filter(([{ name }]) => name === START_TIME);
    const isLater = ([{ last = Infinity }, seconds]: readonly [SeriesState, number]) =>
      seconds > last &&
      ((seconds - last) * 1_000 > START_TIME_NOISE_MS || seconds * 1_000 > this.#answeredWallMs - START_TIME_NOISE_MS);
    if (this.found.names.has(START_TIME)) return starts.some(isLater);
    return changes.some(([{ onlyGrows, last = -Infinity }, value]) => onlyGrows && value < last);
  }

  #forgetAbsent(gone: readonly number[], isAfterGap: boolean): void {
    for (const state of isAfterGap ? this.#byIdentity.values() : gone.map((place) => this.#stateOf(place)))
      state.last = undefined;
  }

  #recreated({ name, identity }: SeriesState, moment: number): void {
    for (const suffix of ['_total', '_count', '_sum'])
      this.#byIdentity.get(name.replace(/_created$/, suffix) + identity)?.kept?.recreated.add(moment);
  }

  #stateOf(place: number): SeriesState {
    let state = this.#states.get(place);
    if (state !== undefined) return state;
    const [family, name, labels] = this.#catalogue.series[place] as Catalogue['series'][number];
    // To Prometheus, an empty label is the same as no label.
    const pairs = parseLabels(labels).filter(([, value]) => value !== '');
    const identity = JSON.stringify(pairs.toSorted(([a], [b]) => (a < b ? -1 : 1)));
    state = this.#byIdentity.get(name + identity);
    if (state === undefined) {
      const type = this.#catalogue.families[family]?.type;
      const onlyGrows = (type === 'counter' && name.endsWith('_total')) || (type === 'histogram' && name.endsWith('_count'));
      state = { name, identity, onlyGrows, kept: this.#keep(name, labels, type), last: undefined };
      this.#byIdentity.set(name + identity, state);
      const labelNames = this.found.names.get(name) ?? new Set();
      for (const [label] of pairs) labelNames.add(label);
      this.found.names.set(name, labelNames);
    }
    this.#states.set(place, state);
    return state;
  }

  #keep(name: string, labels: string, type: string | undefined): Series | undefined {
    if (!this.#isWanted(this.found, name, labels)) return undefined;
    const isCounter = type !== 'gauge' && /_(total|count|sum|bucket)$/.test(name);
    const kept: Series = { name, labels, isCounter, moments: [], values: [], recreated: new Set() };
    this.found.series.push(kept);
    return kept;
  }
}

function note(series: Series | undefined, moment: number, value: number | null): void {
  if (series === undefined || (series.values.at(-1) ?? null) === value) return;
  series.moments.push(moment);
  series.values.push(value);
}
