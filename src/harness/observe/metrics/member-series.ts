// Reads what members reported about themselves from a run's record, in one pass. It keeps only the
// wanted series, and what says whether they are whole: failed scrapes and restarts.

import type { Family } from './exposition.ts';
import { type RecordLine, recordLines, type ScrapeLine, type TargetName } from './record.ts';
import { numberOf, parseLabels } from './sample-line.ts';

/** All that is known about one member. Times are milliseconds from the start of the scenario. */
export interface MemberSeries {
  readonly member: string;
  readonly job: string;
  /** In order of time. The first one is from before the load. */
  readonly scrapes: MemberScrape[];
  readonly series: Series[];
  /** Names of all its metrics, wanted or not, with the names of their labels. */
  readonly names: Map<string, Set<string>>;
  /** Times at which the harness knows that no process of the member served. */
  readonly downtimes: { readonly fromMs: number; toMs: number }[];
}

export interface MemberScrape {
  readonly atMs: number;
  /** Why the scrape failed. */
  readonly problem?: string;
  /** Whether the values show that another process responded than in the last good scrape. */
  readonly isNewProcess?: boolean;
}

export interface Series {
  /** Metric name with its suffix: 'http_requests_total'. */
  readonly name: string;
  /** Labels in exposition format: 'method="get"'. */
  readonly labels: string;
  readonly isCounter: boolean;
  /** Positions of the scrapes in which the value changed, ascending. */
  readonly moments: number[];
  /** The value from each of `moments` on. Null while the member did not respond or lacked the series. */
  readonly values: (number | null)[];
  /** Positions of the scrapes in which its `_created` time changed. */
  readonly recreated: Set<number>;
}

/** Decides once for each series of a member whether to keep it. */
export type IsWanted = (member: MemberSeries, name: string, labels: string) => boolean;

const START_TIME = 'process_start_time_seconds';
/** Libraries round a start time to a second, and some compute it anew for every scrape. */
const START_TIME_NOISE_MS = 1_500;

/** One value for each scrape of the member. */
export function valuesOf({ moments, values }: Series, { scrapes }: MemberSeries): (number | null)[] {
  const all: (number | null)[] = scrapes.map(() => null);
  for (const [at, value] of values.entries()) all.fill(value, moments[at], moments[at + 1]);
  return all;
}

/** Never rejects. If the record is cut or damaged, the members' scrapes end there. */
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
    // The recorder has reported why. Thresholds over the missing part are undecided.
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
  /** Whether its type promises that it never falls within one process. */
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
  /** By position in the record. Positions that differ in the order of labels share a state. */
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
    // Lower values of the next process must not count as a second restart.
    for (const state of this.#byIdentity.values()) state.last = undefined;
  }

  started(wallMs: number): void {
    for (const downtime of this.found.downtimes) downtime.toMs = Math.min(downtime.toMs, wallMs - this.#startedWallMs);
  }

  scraped({ at, took, changed = [], gone = [], problem = 'no response' }: ScrapeLine): void {
    const { scrapes, series } = this.found;
    const [moment, atMs] = [scrapes.length, at - this.#startedWallMs];
    if (took === undefined) {
      // After a failed scrape, the record lists every series again with the next good one.
      for (const kept of series) note(kept, moment, null);
      scrapes.push({ atMs, problem });
      return;
    }
    const changes = changed.map(([place, value]) => [this.#stateOf(place), numberOf(value)] as const);
    const isNewProcess = this.#isNewProcess(changes);
    // The new process may lack a series for now. Its first value must then not count as a decrease.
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
    // To Prometheus, an empty label is the same as none.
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
