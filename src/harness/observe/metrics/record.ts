// The metrics of a run in a file, one JSON value per line. A scrape lists only the series whose value changed. Of a thousand
// series, most do not change between scrapes, so the record of an hour stays small.

import { createReadStream, createWriteStream, type WriteStream } from 'node:fs';
import { ExpectedError } from '../../../runtime/exit-code.ts';
import { known } from '../../../runtime/assert.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import type { Family } from './exposition.ts';
import { shownLabels } from './hidden-labels.ts';
import type { Sample } from './sample-line.ts';
import { type StepRun, type ValueChange, ValueSteps } from './value-steps.ts';

export const METRICS_FILE = 'metrics.jsonl';

const FORMAT = 'windtunnel-metrics';
/** Version 1 has no `steps`. */
const VERSION = 2;

export interface RecordLimits {
  /** Maximum size of the file. Nothing more is recorded once it is reached. */
  readonly bytes: number;
  /** Maximum number of distinct series of one target in a run. A scrape that exceeds it counts as failed. */
  readonly series: number;
  /** Maximum total length of the names and labels of one target's series. */
  readonly seriesCharacters: number;
}

const RECORD_LIMITS: RecordLimits = { bytes: 256 * 2 ** 20, series: 100_000, seriesCharacters: 16 * 2 ** 20 };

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
  /** These two lines say that a target's process exited, or that a new one started. */
  | { readonly exited: number; readonly at: number }
  | { readonly started: number; readonly at: number }
  | ScrapeLine;

export type ScrapeAnswer = { readonly families: readonly Family[]; readonly tookMs: number } | { readonly problem: string };

export interface ScrapeLine {
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  readonly of: number;
  /** Milliseconds until the response. Absent if the target was down, so its series are unknown. */
  readonly took?: number;
  /** Why the scrape failed. */
  readonly problem?: string;
  /** Series that changed, with their values and new exemplars. */
  readonly changed?: readonly ValueChange[];
  readonly gone?: readonly number[];
}

/** In the file, the changes of whole numbers are steps. */
type StoredLine = RecordLine | (ScrapeLine & { readonly steps: readonly StepRun[] });

/** A damaged metrics record, or another file. */
export class MetricsRecordError extends ExpectedError {
  override readonly name = 'MetricsRecordError';
}

interface TargetState {
  readonly values: ValueSteps;
  atMs: number;
  /** The series of the target's last scrape, in the order in which the target listed them. */
  order: SeriesState[];
  /** The series of the target's last scrape, by their index in the metrics file. */
  readonly present: Map<number, SeriesState>;
  /** Number of series that this target added to the record. `seriesCharacters` is the total length of their names and labels. */
  series: number;
  seriesCharacters: number;
}

interface SeriesState extends Pick<Sample, 'name' | 'labels'> {
  readonly series: number;
  value: string | undefined;
  /** Time of the last scrape that contained this series. */
  atMs: number;
}

/** Writes the record. File errors never throw: the record ends, and `problem` says why. */
export class MetricsRecorder {
  readonly #limits: RecordLimits;
  readonly #stream: WriteStream;
  readonly #families = new Map<string, number>();
  readonly #series = new Map<string, number>();
  readonly #targets: TargetState[] = [];
  #bytes = 0;
  #problem: string | undefined;

  constructor(path: string, limits: Partial<RecordLimits> = {}) {
    this.#limits = { ...RECORD_LIMITS, ...limits };
    this.#stream = createWriteStream(path);
    this.#stream.on('error', (error) => (this.#problem ??= errorMessage(error)));
    this.#write({ format: FORMAT, version: VERSION });
  }

  /** Why the record ends early; undefined if it is whole. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Returns the position of the target, for `scraped`. */
  addTarget(target: TargetName): number {
    this.#write({ target });
    return (
      this.#targets.push({ values: new ValueSteps(), atMs: 0, order: [], present: new Map(), series: 0, seriesCharacters: 0 }) - 1
    );
  }

  lived(target: number, event: 'exited' | 'started', at: number): void {
    this.#write(event === 'exited' ? { exited: target, at } : { started: target, at });
  }

  /**
   * Records one scrape of a target.
   * @param answer undefined if the target did not respond, for no known reason
   */
  scraped(target: number, atMs: number, answer: ScrapeAnswer | undefined): void {
    if (this.#problem !== undefined) return;
    const state = known(this.#targets[target], 'a target that was added');
    // Keep the times strictly increasing, even if the wall clock was set back. A series can have only one value per instant.
    const at = (state.atMs = Math.max(Math.ceil(atMs), state.atMs + 1));
    const before = state.order;
    state.order = [];
    if (answer === undefined || 'problem' in answer) return this.#failed(state, { at, of: target, ...answer });
    const changed: ValueChange[] = [];
    for (const family of answer.families) {
      for (const { name, labels, value, exemplar } of family.samples) {
        // A series usually has the same position as in the previous scrape. Trying that position first saves a lookup.
        let last = before[state.order.length];
        if (last?.name !== name || last.labels !== labels) last = this.#stateOf(state, family, name, labels);
        if (last === undefined) return this.#failed(state, { at, of: target, problem: this.#tooManySeries });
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
    this.#write({ at, of: target, took, ...state.values.encode(changed), ...(gone.length > 0 && { gone }) });
  }

  /** Resolves when everything is on disk that could be written. */
  async close(): Promise<void> {
    this.#stream.end();
    if (!this.#stream.closed) await new Promise<void>((resolve) => this.#stream.once('close', resolve));
  }

  #failed(state: TargetState, line: ScrapeLine): void {
    state.order = [];
    state.present.clear();
    this.#write(line);
  }

  get #tooManySeries(): string {
    const { series, seriesCharacters } = this.#limits;
    return `the target exceeded a limit for one run: more than ${series} different series, or more than ${seriesCharacters} characters in their names and labels. Leave ids out of labels`;
  }

  /**
   * Returns the state of a series, and records the series if it is new. Returns undefined for a new series beyond the target's
   * limits.
   */
  #stateOf(target: TargetState, family: Family, name: string, labels: string): SeriesState | undefined {
    const key = `${name}{${labels}}`;
    let series = this.#series.get(key);
    if (series === undefined) {
      if (target.series >= this.#limits.series || target.seriesCharacters >= this.#limits.seriesCharacters) return undefined;
      target.series++;
      target.seriesCharacters += key.length;
      this.#write({ series: [this.#familyOf(family), name, shownLabels(labels)] });
      this.#series.set(key, (series = this.#series.size));
    }
    return target.present.getOrInsert(series, { series, name, labels, value: undefined, atMs: 0 });
  }

  #familyOf({ name, type, help }: Family): number {
    let at = this.#families.get(name);
    if (at === undefined) {
      this.#write({ family: { name, type, help } });
      this.#families.set(name, (at = this.#families.size));
    }
    return at;
  }

  #write(line: StoredLine): void {
    if (this.#problem !== undefined || this.#stream.writableEnded) return;
    const text = `${JSON.stringify(line)}\n`;
    this.#bytes += Buffer.byteLength(text);
    if (this.#bytes <= this.#limits.bytes) this.#stream.write(text);
    else
      this.#problem = `the metrics file has reached its size limit of ${this.#limits.bytes / 2 ** 20} MiB, so later metrics are not recorded. Expose fewer series, or shorten the run`;
  }
}

/** Converts a value to a number if JSON writes that number exactly like the text. Otherwise keeps the text. */
function compact(value: string): number | string {
  const number = Number(value);
  return Number.isFinite(number) && String(number) === value ? number : value;
}

export interface MetricsRecord {
  readonly targets: readonly TargetName[];
  readonly families: readonly Omit<Family, 'samples'>[];
  readonly series: readonly (readonly [family: number, name: string, labels: string])[];
  /** All scrapes. Those of each target are in order of time. */
  readonly scrapes: readonly ScrapeLine[];
}

/** Yields the lines of a metrics record. Skips an incomplete last line, which a killed run leaves. @throws MetricsRecordError */
export async function* recordLines(path: string): AsyncGenerator<RecordLine> {
  let [rest, count] = ['', 0];
  const values = new Map<number, ValueSteps>();
  for await (const chunk of createReadStream(path, 'utf8') as AsyncIterable<string>) {
    const lines = chunk.split('\n');
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? '';
    for (const text of lines) {
      const line = parseLine(text, path, count);
      if (count++ === 0) checkHead(line, path);
      else if ('steps' in line) {
        const { steps, ...scrape } = line;
        const ofTarget = values.getOrInsertComputed(scrape.of, () => new ValueSteps());
        yield { ...scrape, changed: ofTarget.decode(scrape.changed ?? [], steps) };
      } else yield line;
    }
  }
  if (count === 0) checkHead(undefined, path);
}

function checkHead(head: RecordLine | undefined, path: string): void {
  if (head === undefined || !('format' in head) || head.format !== FORMAT)
    throw new MetricsRecordError(
      `${path} is not a metrics record: its first line lacks "format": "${FORMAT}". Restore the file, or repeat the run`,
    );
  if (head.version !== 1 && head.version !== VERSION)
    throw new MetricsRecordError(
      `${path} has version ${head.version}, and this Windtunnel reads the versions up to ${VERSION}. Read it with the version of Windtunnel that wrote it`,
    );
}

/** @throws MetricsRecordError */
export async function readMetricsRecord(path: string): Promise<MetricsRecord> {
  const rest: RecordLine[] = [];
  for await (const line of recordLines(path)) rest.push(line);
  return {
    targets: rest.flatMap((line) => ('target' in line ? [line.target] : [])),
    families: rest.flatMap((line) => ('family' in line ? [line.family] : [])),
    series: rest.flatMap((line) => ('series' in line ? [line.series] : [])),
    scrapes: rest.flatMap((line) => ('of' in line ? [line] : [])),
  };
}

function parseLine(line: string, path: string, at: number): StoredLine {
  try {
    return JSON.parse(line.trim()) as StoredLine;
  } catch (error) {
    throw new MetricsRecordError(`${path}:${at + 1} is not JSON: ${errorMessage(error)}. Restore the file, or repeat the run`, {
      cause: error,
    });
  }
}
