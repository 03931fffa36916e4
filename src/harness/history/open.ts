// Opens a history in any known format. Detects the format and the model from the content.

import { jsonObjectIn } from '../../runtime/attempt.ts';
import type { Beginning } from './beginning.ts';
import { beginningOf } from './beginning.ts';
import { Clients } from './clients.ts';
import { readEdnHistory } from './edn-history.ts';
import type { HistoryEvent, HistoryModel } from './event.ts';
import { HistoryFormatError, mentionsHeader, MISPLACED_HEADER } from './event.ts';
import { readJsonLines, readJsonObjects } from './json-history.ts';
import type { Line } from './lines.ts';
import { readLog } from './log-history.ts';
import { arrange, hasOwnOrder, isAfter, isClient, number } from './order.ts';
import { readHistoryBatches, readHistoryHeader } from './reader.ts';
import type { Workload } from './recognise.ts';
import { recognise, UnknownWorkloadError } from './recognise.ts';
import { SkippedLines } from './skipped-lines.ts';
import type { HistorySource } from './source.ts';
import { sourceOf } from './source.ts';
import type { Consistency } from './promises.ts';
import { MisfitError, translate } from './translate.ts';
import { isSteps } from './usage.ts';
import { nameOf } from './value.ts';
import { is } from './verbs.ts';

export type HistoryFormat = 'windtunnel' | 'etcd-log' | 'log' | 'edn' | 'json' | 'empty';

export interface OpenedHistory {
  readonly format: HistoryFormat;
  readonly model: HistoryModel;
  readonly seed?: number;
  /** The consistency that the header says the system promises. */
  readonly consistency?: Consistency | undefined;
  /** Possible initial values of the object. */
  readonly initial: readonly unknown[];
  /** Whether the format leaves open if a read of nil means "no value" or "result unknown". */
  readonly mayNilBeUnknown: boolean;
  readonly batches: AsyncIterable<readonly HistoryEvent[]> | Iterable<readonly HistoryEvent[]>;
  /** Lines that are not part of the history. Complete once all batches are read. */
  readonly skipped: SkippedLines;
}

export interface OpenOptions {
  /** The model to use. Default: the one that the history states, or that the shape of its values suggests. */
  readonly model?: HistoryModel;
  /** Reads the whole history before detecting its model. Required after a MisfitError. */
  readonly whole?: boolean;
}

/** Number of events that are read before the first attempt to detect the history's model. */
const FIRST_LOOK_EVENTS = 5_000;

/**
 * Opens a history, and streams it if its beginning is enough to detect the model. A file without content is an empty history.
 * @param from a path ('-': standard input), or a source
 * @throws HistoryFormatError for an unknown format, operations that fit no model, and a corrupt file; what the source throws.
 * While iterating, also MisfitError, after which the same source can be opened as a `whole`.
 */
export async function openHistory(from: string | HistorySource, options: OpenOptions = {}): Promise<OpenedHistory> {
  const source = typeof from === 'string' ? sourceOf(from) : from;
  const beginning = await beginningOf(source);
  const {
    firstLines: [first],
    start,
  } = beginning;
  if (first === undefined) {
    const model = options.model ?? 'register';
    return { format: 'empty', model, initial: [null], mayNilBeUnknown: false, batches: [], skipped: new SkippedLines() };
  }
  if (start !== undefined && mentionsHeader(start.text)) return openOwn(source, start, beginning.before, options);
  const [format, read] = formatOf(source, first, beginning);
  return openForeign(source, format, read, options);
}

async function openOwn(source: HistorySource, line: Line, skipped: SkippedLines, { model }: OpenOptions): Promise<OpenedHistory> {
  if (!line.text.startsWith('{')) throw new HistoryFormatError(source.name, line.number, line.text, MISPLACED_HEADER);
  const header = await readHistoryHeader(source, line.number);
  return {
    format: 'windtunnel',
    model: model ?? header.model,
    ...(header.seed === undefined ? {} : { seed: header.seed }),
    ...(header.consistency !== undefined && { consistency: header.consistency }),
    initial: [header.initial ?? null],
    mayNilBeUnknown: false,
    batches: withNamedKeys(readHistoryBatches(source, line.number)),
    skipped,
  };
}

async function* withNamedKeys(batches: AsyncIterable<readonly HistoryEvent[]>): AsyncGenerator<readonly HistoryEvent[]> {
  for await (const batch of batches) {
    for (const event of batch) if (event.key !== undefined) (event as { key: string }).key = nameOf(event.key);
    yield batch;
  }
}

type FormatReader = (source: HistorySource, skipped: SkippedLines) => AsyncGenerator<readonly HistoryEvent[]>;

/** Matches the start of a JSON object. It checks the first value, because {"type" :ok} is EDN. */
const JSON_OBJECT = /^\[?\s*\{\s*"[^"]*"\s*:\s*(["\d[{-]|true|false|null)/;

function isJson(text: string): boolean {
  return text.startsWith('{') && jsonObjectIn(text) !== undefined;
}

function formatOf(
  source: HistorySource,
  { text, number }: Line,
  { firstLines, start, isEtcdLog }: Beginning,
): [HistoryFormat, FormatReader] {
  // The first operation of an array, or the first field of an operation, may be on a later line.
  const begin = firstLines.map((line) => line.text).join('\n');
  if (JSON_OBJECT.test(begin)) return ['json', isJson(text) ? readJsonLines : readJsonObjects];
  // A leading bracket means EDN, unless it begins a timestamp, as in some logs.
  if (/^[[({#;]/.test(text) && !/^\[\d+[-:]\d/.test(text)) return ['edn', readEdnHistory];
  if (isEtcdLog) return ['etcd-log', readLog];
  if (start !== undefined) return ['log', readLog];
  const known =
    "Windtunnel's and other JSON lines, JSON arrays, Jepsen's EDN and its logs; docs/reference/histories.md describes them";
  throw new HistoryFormatError(source.name, number, text, `the file is not a history; supported formats are ${known}`);
}

async function openForeign(
  source: HistorySource,
  format: HistoryFormat,
  read: FormatReader,
  options: OpenOptions,
): Promise<OpenedHistory> {
  const { model, whole = false } = options;
  const skipped = new SkippedLines();
  const opened = (workload: Workload, batches: OpenedHistory['batches']): OpenedHistory => {
    return { format, model: workload.model, batches, skipped, ...meaningOf(format, workload.model, seen) };
  };
  const reading = completed(read(source, skipped));
  const seen: HistoryEvent[] = [];
  let look = whole ? Number.POSITIVE_INFINITY : FIRST_LOOK_EVENTS;
  for (let next = await reading.next(); next.done !== true; next = await reading.next()) {
    for (const event of next.value) seen.push(event);
    if (seen.length < look) continue;
    look *= 4;
    const isInOrder = hasOwnOrder(seen) && seen.some((event) => isClient(event) && event.type === 'invoke');
    const workload = isInOrder ? certainly(seen, model) : undefined;
    if (workload !== undefined) return opened(workload, streamed(workload, seen, reading));
  }
  try {
    const events = arrange(seen, source.budget);
    const workload = recognise(events, model);
    return opened(workload, [events.map((event) => translate(event, workload))]);
  } catch (error) {
    if (!(error instanceof UnknownWorkloadError || error instanceof MisfitError)) throw error;
    const example = error instanceof MisfitError ? error.event : seen.find((event) => isClient(event) && event.value !== null);
    throw new HistoryFormatError(source.name, 1, JSON.stringify(example?.value ?? null), error.message);
  }
}

async function* completed(batches: AsyncIterable<readonly HistoryEvent[]>): AsyncGenerator<readonly HistoryEvent[]> {
  const clients = new Clients();
  for await (const batch of batches) {
    for (const event of batch) clients.complete(event);
    yield batch;
  }
}

function certainly(events: readonly HistoryEvent[], model: HistoryModel | undefined): Workload | undefined {
  try {
    const workload = recognise(events, model);
    return workload.isCertain ? workload : undefined;
  } catch (error) {
    if (error instanceof UnknownWorkloadError) return undefined;
    throw error;
  }
}

/**
 * Yields the translated events.
 * @throws MisfitError when the rest of the history contradicts its beginning
 */
async function* streamed(
  workload: Workload,
  seen: readonly HistoryEvent[],
  rest: AsyncIterable<readonly HistoryEvent[]>,
): AsyncGenerator<readonly HistoryEvent[]> {
  let last = seen.at(-1) as HistoryEvent;
  const isNumbered = !Number.isNaN(last.index);
  let count = isNumbered ? 0 : number(seen, 0);
  yield seen.map((event) => translate(event, workload));
  for await (const batch of rest) {
    for (const event of batch) {
      if (!isAfter(event, last, isNumbered)) throw new MisfitError(event, 'the event is out of order with the one before it');
      last = event;
    }
    if (!isNumbered) count = number(batch, count);
    yield batch.map((event) => translate(event, workload));
  }
}

/**
 * Returns what a history does not state, by the conventions of its format and model: the initial values, and what a read of nil
 * means.
 */
function meaningOf(
  format: HistoryFormat,
  model: HistoryModel,
  seen: readonly HistoryEvent[],
): Pick<OpenedHistory, 'initial' | 'mayNilBeUnknown'> {
  const isTransactional = model === 'list-append' || model === 'rw-register';
  const mayNilBeUnknown = format !== 'etcd-log' && !isTransactional;
  // In its recorded histories, Knossos' registers start at 0. Other tools start at nil.
  if (model === 'register' && format !== 'etcd-log') return { initial: [0, null], mayNilBeUnknown };
  // A history with only reads could come from registers, which start at nil, or from counters, which start at 0.
  const isOnlyRead = model === 'register-map' && seen.every((event) => !isClient(event) || is('read', event.f));
  const mayBeZero = isOnlyRead || seen.some((event) => beginsWithZero(model, event));
  return { initial: mayBeZero ? [null, 0] : [null], mayNilBeUnknown };
}

/** Whether the event's tool starts registers at 0 rather than nil. */
function beginsWithZero(model: HistoryModel, { f, value }: HistoryEvent): boolean {
  // Jepsen's causal registers start at 0, and have the function read-init.
  if (model === 'register-map') return f === 'read-init';
  // Knossos' multi-registers start at 0. They call their steps read and write, whereas Elle uses r and w.
  return model === 'rw-register' && isSteps(value) && value.some(([name]) => name === ':read' || name === ':write');
}
