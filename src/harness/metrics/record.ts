// The metrics of a run in a file, one JSON value per line. A scrape lists only the series whose
// value changed. Most of a thousand series do not, so the record of an hour stays small.

import { createWriteStream, type WriteStream } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { known } from '../../runtime/assert.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import type { Family, Sample } from './exposition.ts';

export const METRICS_FILE = 'metrics.jsonl';

const FORMAT = 'windtunnel-metrics';
const VERSION = 1;

/** A target's labels, as Prometheus has them. */
export interface TargetName {
  readonly job: string;
  readonly instance: string;
}

/** A line of the file. Targets, families and series are referred to by position. */
export type RecordLine =
  | { readonly format: typeof FORMAT; readonly version: number }
  | { readonly target: TargetName }
  | { readonly family: Omit<Family, 'samples'> }
  | { readonly series: readonly [family: number, name: string, labels: string] }
  | ScrapeLine;

export interface ScrapeLine {
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  readonly of: number;
  /** Milliseconds until the answer; absent if the target was down, so its series are unknown. */
  readonly took?: number;
  /** Series that changed, with their values and new exemplars. */
  readonly changed?: readonly (readonly [series: number, value: number | string, exemplar?: string])[];
  readonly gone?: readonly number[];
}

/** A damaged metrics record, or another file. */
export class MetricsRecordError extends Error {
  override readonly name = 'MetricsRecordError';
}

interface TargetState {
  atMs: number;
  /** The series of the last scrape, in its order. */
  order: SeriesState[];
  /** The same by their position in the file. */
  readonly present: Map<number, SeriesState>;
}

interface SeriesState extends Pick<Sample, 'name' | 'labels'> {
  readonly series: number;
  value: string | undefined;
  /** Time of the last scrape that had it. */
  atMs: number;
}

export class MetricsRecorder {
  readonly #stream: WriteStream;
  readonly #families = new Map<string, number>();
  readonly #series = new Map<string, number>();
  readonly #targets: TargetState[] = [];
  #problem: Error | undefined;

  constructor(path: string) {
    this.#stream = createWriteStream(path);
    this.#stream.on('error', (error) => (this.#problem = error));
    this.#write({ format: FORMAT, version: VERSION });
  }

  /** Returns the position of the target, for `scraped`. */
  addTarget(target: TargetName): number {
    this.#write({ target });
    return this.#targets.push({ atMs: 0, order: [], present: new Map() }) - 1;
  }

  /** @param answer undefined if the target did not answer */
  scraped(
    target: number,
    atMs: number,
    answer: { readonly families: readonly Family[]; readonly tookMs: number } | undefined,
  ): void {
    const state = known(this.#targets[target], 'a target that was added');
    // A series has one value per instant, and the wall clock may have been set back.
    const at = (state.atMs = Math.max(Math.round(atMs), state.atMs + 1));
    const before = state.order;
    state.order = [];
    if (answer === undefined) {
      state.present.clear();
      this.#write({ at, of: target });
      return;
    }
    const changed: [number, number | string, string?][] = [];
    for (const family of answer.families) {
      for (const { name, labels, value, exemplar } of family.samples) {
        // A series usually keeps its position, which saves a lookup.
        let last = before[state.order.length];
        if (last?.name !== name || last.labels !== labels) last = this.#stateOf(state, family, name, labels);
        state.order.push(last);
        last.atMs = at;
        if (last.value === value) continue;
        last.value = value;
        changed.push(exemplar === undefined ? [last.series, compact(value)] : [last.series, compact(value), exemplar]);
      }
    }
    const gone = before.filter((last) => last.atMs !== at).map(({ series }) => series);
    for (const series of gone) state.present.delete(series);
    const took = Math.round(answer.tookMs * 1_000) / 1_000;
    this.#write({ at, of: target, took, changed, ...(gone.length > 0 && { gone }) });
  }

  /** Resolves when everything is on disk. @throws the error of a failed write */
  async close(): Promise<void> {
    await new Promise<void>((resolve) => this.#stream.end(resolve));
    if (this.#problem) throw this.#problem;
  }

  #stateOf({ present }: TargetState, family: Family, name: string, labels: string): SeriesState {
    const series = this.#seriesOf(family, name, labels);
    let state = present.get(series);
    if (state === undefined) present.set(series, (state = { series, name, labels, value: undefined, atMs: 0 }));
    return state;
  }

  #seriesOf(family: Family, name: string, labels: string): number {
    const key = `${name}{${labels}}`;
    let series = this.#series.get(key);
    if (series === undefined) {
      this.#write({ series: [this.#familyOf(family), name, labels] });
      this.#series.set(key, (series = this.#series.size));
    }
    return series;
  }

  #familyOf({ name, type, help }: Family): number {
    let at = this.#families.get(name);
    if (at === undefined) {
      this.#write({ family: { name, type, help } });
      this.#families.set(name, (at = this.#families.size));
    }
    return at;
  }

  #write(line: RecordLine): void {
    this.#stream.write(`${JSON.stringify(line)}\n`);
  }
}

/** A number, if JSON writes it exactly as in the text. */
function compact(value: string): number | string {
  const number = Number(value);
  return Number.isFinite(number) && String(number) === value ? number : value;
}

export interface MetricsRecord {
  readonly targets: readonly TargetName[];
  readonly families: readonly Omit<Family, 'samples'>[];
  readonly series: readonly (readonly [family: number, name: string, labels: string])[];
  /** In order of time for each target. */
  readonly scrapes: readonly ScrapeLine[];
}

/** Leaves out a last line that is cut off, as in a killed run. @throws MetricsRecordError */
export async function readMetricsRecord(path: string): Promise<MetricsRecord> {
  const lines = (await readFile(path, 'utf8')).split('\n');
  lines.pop();
  const [head, ...rest] = lines.map((line, at) => parseLine(line, path, at));
  if (head === undefined || !('format' in head) || head.format !== FORMAT)
    throw new MetricsRecordError(`${path} is not a metrics record: its first line lacks "format": "${FORMAT}"`);
  if (head.version !== VERSION)
    throw new MetricsRecordError(`${path} has version ${head.version}, and this Windtunnel reads version ${VERSION}`);
  return {
    targets: rest.flatMap((line) => ('target' in line ? [line.target] : [])),
    families: rest.flatMap((line) => ('family' in line ? [line.family] : [])),
    series: rest.flatMap((line) => ('series' in line ? [line.series] : [])),
    scrapes: rest.flatMap((line) => ('of' in line ? [line] : [])),
  };
}

function parseLine(line: string, path: string, at: number): RecordLine {
  try {
    return JSON.parse(line) as RecordLine;
  } catch (error) {
    throw new MetricsRecordError(`${path}:${at + 1} is not JSON: ${errorMessage(error)}`, { cause: error });
  }
}
