// Checks whether append-only lists are linearizable, key by key, without a search. Elements are
// unique, so the longest list shows the order of all appends and reads. One pass checks that this
// order agrees with real time.
//
// Why it is enough to compare pairs of operations: let each operation take effect at the latest call time among itself and its
// predecessors in that order. This moment is before the operation's return, unless a predecessor was called after that return.

import { systemClock } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { yieldToEventLoop } from '../../../runtime/yield-to-event-loop.ts';
import { LOST_OR_STALE } from '../../result/evidence.ts';
import type { ExplainedOperation, Explanation } from '../linearizability/explanation.ts';
import type { LinearizabilityOptions, LinearizabilityResult } from '../linearizability/linearizability.ts';
import {
  countFates,
  createFinalJudge,
  type Fate,
  type MemberValues,
  NO_MEMBERS,
  STALE,
  VIOLATION_NAMES,
} from '../missing-writes.ts';
import { describeValue, keyOf } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { HistoryStructureError } from '../operation.ts';
import { agreement, describeListOperation, elementOf, lengthOf, listOf, ListPrefix, ReadLists } from './read-lists.ts';
import { REMEDIES } from '../remedies.ts';
import { conclude, noEvidence } from '../conclude.ts';

/** One list, with its operations in the order of their calls. */
interface List {
  readonly key: string | undefined;
  readonly appends: Map<number | string, Operation>;
  readonly reads: Operation[];
  operations: number;
}

/** Operations that contradict one another (`witness`). `stuck` is the one that is reported as impossible. */
interface Contradiction {
  readonly witness: readonly Operation[];
  readonly stuck: Operation;
  readonly note: string;
  /** The element that `stuck` lacks, if that is the contradiction. */
  readonly lacks?: unknown;
}

/** Number of operations checked before the event loop gets a turn. */
const YIELD_AFTER_OPERATIONS = 20_000;

/**
 * Checks `append` and `read` operations, in the order of their invocation. Returns `unknown`
 * without a successful read, or when time runs out.
 * @throws HistoryStructureError for other functions or values, or if an element is appended twice;
 * the signal's reason when aborted
 */
export async function checkAppendLists(
  operations: readonly Operation[],
  options: Pick<LinearizabilityOptions, 'timeLimitMs' | 'clock' | 'signal' | 'onProgress' | 'memberValues'> = {},
): Promise<LinearizabilityResult> {
  const clock = options.clock ?? systemClock;
  const { timeLimitMs = Number.POSITIVE_INFINITY } = options;
  if (!(timeLimitMs > 0)) throw new RangeError(`timeLimitMs must be > 0, not ${timeLimitMs}`);
  const deadline = clock.now() + timeLimitMs;
  const lists = listsOf(operations);
  const progress = { partitionsDone: 0, partitions: lists.length, operationsDone: 0, operations: operations.length, steps: 0 };
  const fates = new Map(lists.map((list) => [list, judgeMissingAppends(list, options.memberValues ?? NO_MEMBERS)]));
  const missing = countFates([...fates.values()].flatMap((ofList) => [...ofList.values()]));
  const examined = () => ({
    checker: 'linearizability' as const,
    model: 'append',
    partitions: lists.length,
    operations: operations.length,
    steps: progress.steps,
    lost: missing.lost,
    missing,
  });
  let sinceYield = 0;
  for (const list of lists) {
    if (clock.now() >= deadline) {
      const left = lists.length - progress.partitionsDone;
      const reason = `the checker reached no verdict within ${formatDuration(timeLimitMs)} for ${left} of ${lists.length} keys`;
      const unexamined = operations.length - progress.operationsDone;
      return { ...examined(), ...conclude(undefined, [{ unexamined, reason, remedy: REMEDIES.moreTime }]) };
    }
    const contradiction = contradictionIn(list);
    progress.partitionsDone++;
    progress.operationsDone += list.operations;
    progress.steps += list.operations;
    if (contradiction !== undefined) {
      const explanation = explanationOf(list, contradiction);
      return { ...examined(), verdict: 'violated', explanation, reason: nameContradiction(list, contradiction, fates.get(list)) };
    }
    sinceYield += list.operations;
    if (sinceYield < YIELD_AFTER_OPERATIONS) continue;
    sinceYield = 0;
    options.onProgress?.(progress);
    await yieldToEventLoop(options.signal);
  }
  options.onProgress?.(progress);
  const gaps = [
    operations.length === 0 && noEvidence('the history has no operations', REMEDIES.moreOperations),
    // Only a read can reveal a violation, so a history without a successful read proves nothing.
    lists.every(({ reads }) => reads.length === 0) && noEvidence('no read succeeded', REMEDIES.moreReads),
  ];
  return { ...examined(), ...conclude(undefined, gaps) };
}

function listsOf(operations: readonly Operation[]): List[] {
  const readLists = new ReadLists(operations);
  const lists = new Map<string | undefined, List>();
  for (const operation of operations) {
    const { key, f, outcome } = operation;
    const list = lists.getOrInsertComputed(key, () => ({ key, appends: new Map(), reads: [], operations: 0 }));
    list.operations++;
    if (f === 'append') addOnce(list, operation);
    else if (f !== 'read')
      throw new HistoryStructureError(operation.index, `an operation on a list must be append or read, not ${f}`);
    else if (outcome === 'ok') list.reads.push(readLists.shorten(operation));
  }
  return [...lists.values()];
}

function addOnce({ appends }: List, append: Operation): void {
  const element = elementOf(append);
  const earlier = appends.get(element);
  if (earlier !== undefined) {
    const reason = `element ${describeValue(element)} was appended before (event ${earlier.index}); elements must be unique`;
    throw new HistoryStructureError(append.index, reason);
  }
  appends.set(element, append);
}

/**
 * Returns the fate of each acknowledged append that the last read lacks. The append is lost if that read is the final one, or if
 * the list has gone on without it. A mere prefix of the list may be a stale read.
 */
function judgeMissingAppends({ key, appends, reads }: List, memberValues: MemberValues): Map<unknown, Fate> {
  const fates = new Map<unknown, Fate>();
  const last = reads.at(-1);
  if (last === undefined) return fates;
  const present = new Set<unknown>(listOf(last));
  let newestCall = -1;
  for (const [element, { calledAt }] of appends) if (present.has(element)) newestCall = Math.max(newestCall, calledAt);
  const judgeFinal = createFinalJudge(memberValues(key));
  let shown: ReadonlySet<unknown> | undefined;
  for (const [element, { outcome, returnedAt }] of appends) {
    if (outcome !== 'ok' || returnedAt > last.calledAt || present.has(element)) continue;
    shown ??= collectShown(reads);
    const isSkipped = returnedAt < newestCall && !shown.has(element);
    fates.set(element, last.isFinal === true || isSkipped ? judgeFinal(keyOf(element)) : LOST_OR_STALE);
  }
  return fates;
}

function collectShown(reads: readonly Operation[]): Set<unknown> {
  const longest = reads.find(({ output }) => output instanceof ListPrefix)?.output as ListPrefix | undefined;
  const contrary = reads.filter(({ output }) => !(output instanceof ListPrefix)).flatMap(listOf);
  return new Set([...(longest?.elements ?? []), ...contrary]);
}

/** Returns the note of a contradiction. If a read lacks an element, the name of the violation comes first. */
function nameContradiction(
  { reads }: List,
  { note, stuck, lacks }: Contradiction,
  fates: ReadonlyMap<unknown, Fate> | undefined,
): string {
  if (lacks === undefined) return note;
  const place =
    reads
      .map(({ output }) => output)
      .find((output) => output instanceof ListPrefix)
      ?.elements.indexOf(lacks) ?? -1;
  const shows = (read: Operation): boolean =>
    read.output instanceof ListPrefix ? place >= 0 && place < read.output.length : listOf(read).includes(lacks);
  const isShownLater = reads.some((read) => read.calledAt > stuck.returnedAt && shows(read));
  const fate = isShownLater ? STALE : (fates?.get(lacks) ?? LOST_OR_STALE);
  return `${VIOLATION_NAMES[fate]}: ${note}`;
}

function contradictionIn(list: List): Contradiction | undefined {
  const prefix = list.reads.find(({ output }) => output instanceof ListPrefix)?.output as ListPrefix | undefined;
  const longest = prefix?.elements ?? [];
  return contraryRead(list) ?? impossibleElement(list, longest) ?? outOfOrder(list, longest);
}

/** Finds two reads whose lists disagree: neither is a prefix of the other. */
function contraryRead({ reads }: List): Contradiction | undefined {
  const read = reads.find(({ output }) => !(output instanceof ListPrefix));
  if (read === undefined) return undefined;
  const list = listOf(read);
  const contrary = reads.filter(
    ({ output }) =>
      output instanceof ListPrefix &&
      agreement(output.elements, list, Math.min(output.length, list.length)) < Math.min(output.length, list.length),
  );
  const other = contrary.sort((a, b) => lengthOf(a) - lengthOf(b))[0];
  if (other === undefined) return undefined;
  const at = agreement(listOf(other), list);
  const note = `they disagree about element ${at + 1}: ${describeValue(list[at])} or ${describeValue(listOf(other)[at])}`;
  return { witness: [read, other], stuck: read.returnedAt > other.returnedAt ? read : other, note };
}

/** Finds an element that is in a list twice, was never appended, or whose append failed. */
function impossibleElement({ appends, reads }: List, longest: readonly unknown[]): Contradiction | undefined {
  const seen = new Map<unknown, number>();
  for (const [at, element] of longest.entries()) {
    const shown = describeValue(element);
    const append = appends.get(element as number | string);
    const earlier = seen.get(element);
    const read = () => shortestBeyond(reads, at);
    if (earlier !== undefined) {
      const note = `${shown} is in the list twice, as element ${earlier + 1} and ${at + 1}`;
      return { witness: [...(append === undefined ? [] : [append]), read()], stuck: read(), note };
    }
    if (append === undefined) return { witness: [read()], stuck: read(), note: `nothing appended ${shown}` };
    if (append.outcome === 'fail') return { witness: [append, read()], stuck: read(), note: `the append of ${shown} failed` };
    seen.set(element, at);
  }
  return undefined;
}

/**
 * Returns the read with the shortest list that includes position `at`. If several lists are that short, returns the first read.
 */
function shortestBeyond(reads: readonly Operation[], at: number): Operation {
  let best: Operation | undefined;
  for (const read of reads) {
    if (lengthOf(read) <= at) continue;
    const shorter = best === undefined || lengthOf(read) < lengthOf(best);
    if (shorter || (lengthOf(read) === lengthOf(best as Operation) && read.returnedAt < (best as Operation).returnedAt))
      best = read;
  }
  return best as Operation;
}

/**
 * Finds an operation that must precede another operation, but was called after the other had returned. The required order is
 * given by ranks: a read of n elements has rank 2n, the append at position n has rank 2n + 1, and appends that no read saw come
 * last.
 */
function outOfOrder({ appends, reads }: List, longest: readonly unknown[]): Contradiction | undefined {
  const ranks: Operation[][] = Array.from({ length: 2 * longest.length + 2 }, () => []);
  for (const read of reads) ranks[2 * lengthOf(read)]?.push(read);
  const positions = new Map(longest.map((element, at) => [element, at]));
  for (const [element, append] of appends) {
    const position = positions.get(element);
    if (position !== undefined) ranks[2 * position + 1]?.push(append);
    else if (append.outcome === 'ok') ranks[2 * longest.length + 1]?.push(append);
  }
  let latest: Operation | undefined;
  for (const rank of ranks) {
    const early = latest;
    if (early !== undefined) {
      const late = rank.find(({ returnedAt }) => returnedAt < early.calledAt);
      if (late !== undefined) return contradictionOf(early, late, reads, positions);
    }
    for (const operation of rank) if (latest === undefined || operation.calledAt > latest.calledAt) latest = operation;
  }
  return undefined;
}

/** Explains the contradiction: `first` was called only after `second` had returned. */
function contradictionOf(
  first: Operation,
  second: Operation,
  reads: readonly Operation[],
  positions: ReadonlyMap<unknown, number>,
): Contradiction {
  const pair = [second, first];
  if (first.f === 'read') {
    const note =
      second.f === 'append'
        ? `${describeValue(second.input)} had been appended before the read began, and the read lacks it`
        : `the later read saw ${lengthOf(first)} elements, fewer than the earlier one, which saw ${lengthOf(second)}`;
    const lacks = second.f === 'append' ? second.input : listOf(second)[lengthOf(first)];
    return { witness: pair, stuck: first, note, lacks };
  }
  const element = describeValue(first.input);
  if (second.f === 'read') return { witness: pair, stuck: second, note: `the read saw ${element} before its append was called` };
  // Both operations are appends. Include the read that shows them in the wrong order.
  const position = positions.get(second.input);
  const read = shortestBeyond(reads, position ?? (positions.get(first.input) as number));
  const other = describeValue(second.input);
  const note =
    position === undefined
      ? `${other} had been appended before the append of ${element} began, and the list has only ${element}`
      : `${other} had been appended before the append of ${element} began, and comes after it in the list`;
  return { witness: [...pair, read], stuck: read, note, ...(position === undefined && { lacks: second.input }) };
}

function explanationOf(list: List, { witness, stuck, note }: Contradiction): Explanation {
  const explained = (operation: Operation): ExplainedOperation => ({
    operation,
    text: describeListOperation(operation),
    required: operation.outcome === 'ok',
  });
  return {
    key: list.key,
    operations: list.operations,
    stuck: explained(stuck),
    prefix: undefined,
    witness: [...new Set(witness)].sort((a, b) => a.calledAt - b.calledAt).map(explained),
    note,
    selfContained: false,
  };
}
