// Checks a recorded history. Detects its format from the content.

import { known } from '../../runtime/assert.ts';
import type { Clock } from '../../runtime/clock.ts';
import { systemClock } from '../../runtime/clock.ts';
import { plural } from '../../runtime/numbers.ts';
import { Budget, BudgetError, requireHeapFor } from '../history/budget.ts';
import { NEMESIS } from '../history/clients.ts';
import type { HistoryEvent, HistoryModel } from '../history/event.ts';
import { HISTORY_MODELS } from '../history/event.ts';
import { INITIAL } from '../history/initial-reads.ts';
import type { HistoryFormat, OpenedHistory } from '../history/open.ts';
import { openHistory } from '../history/open.ts';
import { CONSISTENCIES, type Consistency } from '../history/promises.ts';
import { REPLICA } from '../history/replica-reads.ts';
import type { HistorySource } from '../history/source.ts';
import { sourceOf } from '../history/source.ts';
import { MisfitError } from '../history/translate.ts';
import { isVerb } from '../history/verbs.ts';
import { AcknowledgedAppends } from './invariants/acknowledged-appends.ts';
import type { CheckerResult, Examination, Question } from './checkers/checker.ts';
import { canShareKeys, examine } from './examination.ts';
import { InitialState } from './initial-state.ts';
import type { LinearizabilityProgress, LinearizabilityResult } from './linearizability/linearizability.ts';
import { describeValue } from './models/model.ts';
import type { Evidence } from './operation.ts';
import { NO_MEMBERS } from './missing-writes.ts';
import { HistoryStructureError, OperationList, Pairing } from './operation.ts';
import { explain, explainAcknowledgedWrites, explainVerdict } from './output/render.ts';
import type { Share } from './linearizability/operation-store.ts';
import { Replicas } from './invariants/replicas.ts';
import { MIN_SUCCESSES, worstOf } from './verdicts.ts';
import { conclude } from './conclude.ts';

/** Options that say what to check in a history. They are plain values, so that they can be sent to another thread. */
export interface AskedOfFile {
  /** Model of the object. Default: as the history says, or derived from its values. */
  readonly model?: HistoryModel;
  /** Consistency model to check. Default: the one that the history names, or else 'strict-serializable'. */
  readonly consistency?: Consistency;
  /** Initial value, such as that of a register. Default: depends on the format. */
  readonly initial?: unknown;
  /** The meaning of nil as the result of a read. Default: 'absent', and undecided where the format leaves it open and it matters. */
  readonly nil?: 'absent' | 'unknown';
  /** Time limit for reading and checking together, in milliseconds, above 0. Default: no limit. */
  readonly timeLimitMs?: number;
}

/** Worker threads that check some of the history's keys. */
export interface Help {
  /** Share of the keys that is left for this thread. */
  readonly share: Share;
  /** Returns the result for all keys. @param own result for the keys of `share` */
  join(own: LinearizabilityResult): Promise<LinearizabilityResult>;
  stop(): Promise<void>;
}

export interface CheckFileOptions extends AskedOfFile {
  /** Starts worker threads. Called only if the keys can be checked separately. Default: this thread checks all keys. */
  readonly help?: (asked: AskedOfFile) => Help | undefined;
  /** Keys that this thread checks, if several threads share the work. Default: all. */
  readonly share?: Share;
  /** Called from time to time while reading, with the number of operations so far. */
  readonly onRead?: (operations: number) => void;
  readonly onProgress?: (progress: LinearizabilityProgress) => void;
  /** Maximum heap use while reading the operations, in bytes. Default: half of the heap limit. */
  readonly mostHeapBytes?: number;
  readonly signal?: AbortSignal;
  readonly clock?: Clock;
  /** Changes each event before it is checked, to find out what a violation rests on. Default: no change. */
  readonly alter?: (event: HistoryEvent) => HistoryEvent;
}

export interface CheckedFile {
  readonly path: string;
  /** Format of the file. 'unread' if a time or memory limit was reached before the format and the model were known. */
  readonly format: HistoryFormat | 'unread';
  readonly model: HistoryModel;
  readonly consistency: Consistency;
  readonly evidence: Evidence;
  readonly operations: number;
  /** Worst of all results, in the order violated, unknown, valid. */
  readonly verdict: 'valid' | 'violated' | 'unknown';
  /** Why the verdict is `unknown` although no checker says so: too few operations succeeded. */
  readonly reason?: string;
  /** Names the lines that are no operations, and were skipped. */
  readonly note?: string;
  readonly results: readonly CheckerResult[];
  /** Human-readable text, without a final newline. */
  readonly summary: string;
}

/**
 * Reads and checks the history at `path` ('-' is standard input). The verdict is `unknown` if time
 * or memory runs out.
 * @throws HistoryFormatError, HistoryStructureError or UnsupportedConsistencyError for an
 * unsuitable history; RangeError for a bad option; Node's error if the file is missing; the
 * signal's reason when aborted
 */
export async function checkFile(path: string, options: CheckFileOptions = {}): Promise<CheckedFile> {
  refuseBadOptions(options);
  const clock = options.clock ?? systemClock;
  const { timeLimitMs, signal } = options;
  const beginMs = clock.now();
  signal?.throwIfAborted();
  const budget = new Budget({ timeLimitMs, mostHeapBytes: options.mostHeapBytes, signal, clock });
  let source: HistorySource | undefined;
  try {
    source = sourceOf(path, budget);
    const { unclearNils = 0, ...asAbsent } = await checkSource(path, source, options, beginMs);
    if (unclearNils === 0 || asAbsent.verdict === 'valid') return asAbsent;
    const without = await checkSource(path, source, { ...options, nil: 'unknown' }, beginMs);
    if (without.verdict === 'violated') return without;
    return asAbsent.verdict === 'violated' ? dependingOnNil(asAbsent, unclearNils) : asAbsent;
  } finally {
    budget.close();
    source?.close();
  }
}

/** `unclearNils` counts the reads of nil that were taken as "no value", although the format may mean "result unknown". */
async function checkSource(
  path: string,
  source: HistorySource,
  options: CheckFileOptions,
  begin: number,
): Promise<CheckedFile & { readonly unclearNils?: number }> {
  const {
    timeLimitMs,
    signal,
    onProgress,
    clock = systemClock,
    model = 'register',
    consistency = 'strict-serializable',
  } = options;
  const progress: Progress = { format: 'unread', model, consistency, evidence: NO_EVIDENCE };
  let history: ExaminedFile;
  try {
    history = await read(source, options, progress);
  } catch (error) {
    if (error instanceof BudgetError) return givenUp({ path, ...progress }, error.message);
    throw error;
  }
  const { examination, note, unclearNils, help, atTheEnd } = history;
  let results: readonly CheckerResult[];
  try {
    if (examination.sink instanceof OperationList) requireHeapFor(progress.evidence.operations);
    results = await examination.check({
      clock,
      // Give the checker at least 1 ms even if the time is up, so that it can report what it left unchecked.
      ...(timeLimitMs !== undefined && { timeLimitMs: Math.max(1, timeLimitMs - (clock.now() - begin)) }),
      ...(signal !== undefined && { signal }),
      ...(onProgress !== undefined && { onProgress }),
    });
    if (help !== undefined) results = [await help.join(results[0] as LinearizabilityResult)];
    results = [...results, ...atTheEnd()];
  } catch (error) {
    if (error instanceof BudgetError) return givenUp({ path, ...progress }, error.message);
    throw error;
  } finally {
    await help?.stop();
  }
  const { operations, succeeded } = progress.evidence;
  const worst = known(worstOf(results), 'every model has a checker');
  const isThin = worst === 'valid' && succeeded < operations * MIN_SUCCESSES;
  const reason = `only ${succeeded.toLocaleString('en-US')} of ${operations.toLocaleString('en-US')} operations succeeded, which is too few for a verdict. Fix the cause of the failures, and record the history again`;
  const summary = results.map((result) => summaryOf(result)).join('\n');
  return {
    path,
    ...progress,
    operations,
    verdict: isThin ? 'unknown' : worst,
    ...(isThin && { reason }),
    ...(note !== undefined && { note }),
    ...(unclearNils > 0 && { unclearNils }),
    results,
    summary: isThin ? `undecided: ${reason}\n${summary}` : summary,
  };
}

/** The facts about a history that are known so far. */
type Progress = { -readonly [field in 'format' | 'model' | 'consistency' | 'evidence']: CheckedFile[field] };

const NO_EVIDENCE: Evidence = { operations: 0, succeeded: 0, failed: 0, unknown: 0, keys: 0 };

/** Returns the verdict `unknown` for a history whose check ran out of time or memory. */
function givenUp(file: Progress & Pick<CheckedFile, 'path'>, reason: string): CheckedFile {
  const { operations } = file.evidence;
  const results = [{ checker: 'history', counts: {}, ...conclude(undefined, [{ unexamined: operations, reason }]) }];
  return { ...file, operations, verdict: 'unknown', reason, results, summary: `undecided: ${reason}` };
}

/** Takes back a violation that exists only if nil means "no value". In many recordings, nil means that no result was recorded. */
function dependingOnNil(violated: CheckedFile, count: number): CheckedFile {
  const reason = `the history is violated if nil means "there is no value" in ${plural(count, 'read')}, but other tools also write nil for a result that they did not record. Add --nil absent or --nil unknown`;
  return { ...violated, ...givenUp(violated, reason) };
}

function isNil(result: unknown, model: HistoryModel): boolean {
  const parts = model === 'versioned-register' && Array.isArray(result) ? (result as unknown[]) : [result];
  return parts.every((part) => (part ?? null) === null);
}

/** Checkers skip processes with names. That is right for one that injects faults, but would hide the results of a client. */
function refuseNamedClient({ process, type, f, index }: HistoryEvent): void {
  if (type !== 'ok' || process === NEMESIS || process === INITIAL || process === REPLICA || !isVerb(f)) return;
  throw new HistoryStructureError(index, `process ${describeValue(process)} completes ${f}, so it is a client: give it a number`);
}

function refuseBadOptions({ model, consistency, timeLimitMs }: CheckFileOptions): void {
  if (model !== undefined && !HISTORY_MODELS.includes(model)) {
    throw new RangeError(`unknown model: ${model}; expected one of ${HISTORY_MODELS.join(', ')}`);
  }
  if (consistency !== undefined && !CONSISTENCIES.includes(consistency)) {
    throw new RangeError(`unknown consistency model: ${consistency}; expected one of ${CONSISTENCIES.join(', ')}`);
  }
  if (timeLimitMs !== undefined && !(timeLimitMs > 0)) throw new RangeError(`timeLimitMs must be > 0, not ${timeLimitMs}`);
}

const READS: ReadonlySet<string> = new Set(['read', 'read-all']);

interface ExaminedFile {
  readonly examination: Examination;
  /** Names the lines that were skipped. */
  readonly note: string | undefined;
  readonly unclearNils: number;
  readonly help: Help | undefined;
  /** Returns the verdicts on the final reads. */
  readonly atTheEnd: () => CheckerResult[];
}

async function read(source: HistorySource, options: CheckFileOptions, progress: Progress, whole = false): Promise<ExaminedFile> {
  const { model, onRead, nil, share, alter } = options;
  const history = await openHistory(source, { whole, ...(model !== undefined && { model }) });
  progress.format = history.format;
  progress.model = history.model;
  const consistency = options.consistency ?? history.consistency ?? 'strict-serializable';
  progress.consistency = consistency;
  const isOwn = history.format === 'windtunnel';
  const [first, batches] = isOwn && history.model === 'bank' ? await peek(history.batches) : [[], history.batches];
  const balances = first[0]?.process === INITIAL ? first[0].value : undefined;
  const question: Question<Consistency> = {
    model: history.model,
    consistency,
    initial: 'initial' in options ? [options.initial] : balances === undefined ? history.initial : [balances],
    nilReadIsUnknown: nil === 'unknown',
    ...(share !== undefined && { share }),
  };
  const help = canShareKeys(question) && !whole ? options.help?.({ nil: 'absent', ...askedIn(options) }) : undefined;
  const examination = examine(help === undefined ? question : { ...question, share: help.share });
  const pairing = new Pairing(examination.sink);
  const initial = isOwn ? new InitialState(history.model) : undefined;
  const replicas = isOwn ? new Replicas(history.model) : undefined;
  // Lists and sets need a separate check for lost appends. The exception is the linearizability check of a single list or set,
  // which counts losses itself.
  const isWeak = consistency !== 'strict-serializable';
  const hasLists = history.model === 'list-append' || (isWeak && (history.model === 'append' || history.model === 'set'));
  const appends = hasLists && isOwn ? new AcknowledgedAppends() : undefined;
  let nilReads = 0;
  try {
    for await (const batch of batches) {
      source.budget.check();
      const events = initial?.apply(batch) ?? batch;
      for (const event of alter === undefined ? events : events.map(alter)) {
        pairing.add(event);
        replicas?.add(event);
        appends?.add(event);
        if (typeof event.process === 'string') refuseNamedClient(event);
        else if (event.type === 'ok' && READS.has(event.f) && isNil(event.value, history.model)) nilReads++;
      }
      progress.evidence = pairing.evidence;
      onRead?.(progress.evidence.operations);
    }
  } catch (error) {
    await help?.stop();
    // The format or model was guessed wrongly from the start of the file. Read the whole file, and detect it again.
    if (error instanceof MisfitError && !whole) return read(source, options, progress, true);
    throw error;
  }
  const operations = examination.sink instanceof OperationList ? examination.sink.operations : [];
  const memberValues = replicas?.valuesOf ?? NO_MEMBERS;
  const check: Examination['check'] = (limits) => examination.check({ ...limits, memberValues });
  const atTheEnd = () =>
    [appends?.verdict(memberValues), replicas?.verdict(operations)].filter((verdict) => verdict !== undefined);
  const unclearNils = nil === undefined && history.mayNilBeUnknown ? nilReads : 0;
  return { examination: { ...examination, check }, note: history.skipped.note, unclearNils, help, atTheEnd };
}

type Batches = OpenedHistory['batches'];

/** Returns the first batch of events, and all batches. */
async function peek(batches: Batches): Promise<[first: readonly HistoryEvent[], all: Batches]> {
  const rest = (async function* () {
    yield* batches;
  })();
  const next = await rest.next();
  const first = next.done === true ? [] : next.value;
  const all = async function* () {
    yield first;
    yield* rest;
  };
  return [first, all()];
}

function askedIn(options: CheckFileOptions): AskedOfFile {
  const names = ['model', 'consistency', 'initial', 'nil', 'timeLimitMs'] as const;
  return Object.fromEntries(names.filter((name) => name in options).map((name) => [name, options[name]]));
}

/** Formats a result as text. @param mostShown operations to print; default: about a screen */
export function summaryOf(result: CheckerResult, mostShown?: number): string {
  if ('steps' in result) return explain(result, mostShown);
  return 'samples' in result ? explainAcknowledgedWrites(result) : explainVerdict(result);
}

export function countsOf(result: CheckerResult): Record<string, number> {
  if (!('steps' in result)) return { ...result.counts };
  return { keys: result.partitions, ...result.missing };
}
