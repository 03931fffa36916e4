// Gives a register's violation a familiar name, such as 'stale read'.

import { known } from '../../../runtime/assert.ts';
import { firstWhere } from '../../../runtime/bisect.ts';
import { showName } from '../../history/value.ts';
import { LOST_OR_STALE } from '../../result/evidence.ts';
import { type Fate, type FateCounts, judgeByMembers, type MemberValues, STALE, VIOLATION_NAMES } from '../missing-writes.ts';
import type { ExplainedOperation, Explanation } from './explanation.ts';
import { describeValue, keyOf, type Model } from '../models/model.ts';
import type { Operation } from '../operation.ts';

interface Anomaly {
  /** Describes the violation, such as 'a stale read on key "7": ...'. */
  readonly reason: string;
  /** Shows every operation that `reason` names. */
  readonly explanation: Explanation;
  readonly missing?: Partial<FateCounts>;
}

/** Limit on the further operations of an explanation that are examined. Each costs a pass over all operations on the key. */
const MAX_SUSPECTS = 10;

/** A read of a value that had been overwritten. */
interface Miss {
  readonly fate: Fate;
  readonly read: Operation;
  /** The write of the value that was read. Empty for the initial value. */
  readonly origins: readonly Operation[];
  /** Writes that were acknowledged before the read began, in the order of their acknowledgement. At least one. */
  readonly missed: readonly Operation[];
}

/** A read of an old value, and an acknowledged write that the register still held after that read. */
interface StaleRead {
  readonly read: Operation;
  readonly write: Operation;
}

/**
 * Names a register's violation, such as a stale read or a lost write. Returns undefined if no common name fits.
 * @param operations all operations on the register, except failed ones
 */
export function anomalyOf(
  operations: readonly Operation[],
  explanation: Explanation,
  model: Model,
  memberValues: MemberValues,
): Anomaly | undefined {
  if (model.name !== 'register') return undefined;
  const { key, stuck, witness } = explanation;
  const changes = operations.filter(({ f }) => f === 'write' || f === 'cas');
  const { f, output = null } = stuck.operation;
  if (f === 'read' && output !== null && !changes.some((change) => isSame(writtenBy(change), output)))
    return { reason: `a value that was never written${describePlace(key)}: ${stuck.text}`, explanation };
  // The operation that fits into no order may be a correct read, which follows the stale one.
  for (const { operation } of [stuck, ...witness.filter((each) => each.operation !== stuck.operation).slice(-MAX_SUSPECTS)]) {
    const read = findRead(operation, operations);
    if (read === undefined) continue;
    const miss = findMiss(read, operations, changes, memberValues(key));
    if (miss !== undefined) return describeMiss(miss, explanation, model);
  }
  return undefined;
}

/**
 * Returns the read that an operation stands for: itself, or the last read of the value that a compare-and-set expected. Without
 * such a read, the compare-and-set may simply not compare.
 */
function findRead(operation: Operation, operations: readonly Operation[]): Operation | undefined {
  if (!isObservation(operation)) return undefined;
  if (operation.f === 'read') return operation;
  const expected = observedBy(operation);
  return operations.findLast(({ f, outcome, output }) => f === 'read' && outcome === 'ok' && isSame(output, expected));
}

/** Returns undefined unless the read began after its value had certainly been overwritten. */
function findMiss(
  read: Operation,
  operations: readonly Operation[],
  changes: readonly Operation[],
  members: ReturnType<MemberValues>,
): Miss | undefined {
  const origins = changes.filter((change) => isSame(writtenBy(change), read.output));
  if (origins.length > 1 || (origins.length === 0 && (read.output ?? null) !== null)) return undefined;
  const later = changes.filter(({ calledAt }) => calledAt > (origins[0]?.returnedAt ?? -1));
  const acknowledged = later.filter(({ outcome }) => outcome === 'ok');
  const missed = acknowledged
    .filter(({ returnedAt }) => returnedAt < read.calledAt)
    .toSorted((a, b) => a.returnedAt - b.returnedAt);
  const latest = missed.at(-1);
  if (latest === undefined) return undefined;
  const survivals = findSurvivals(operations, changes, acknowledged);
  if (missed.some((write) => (survivals.get(write) ?? -1) > read.returnedAt)) return { fate: STALE, read, origins, missed };
  const ofOldValue = operations.filter((each) => isObservation(each) && isSame(observedBy(each), read.output));
  const fate = judgeMissedWrite(latest, ofOldValue, later, members);
  // A deposed leader repeats its old value. The write that its first read missed may be overwritten before anybody reads it.
  const repeated = fate === LOST_OR_STALE ? findStaleRead(ofOldValue, survivals) : undefined;
  if (repeated === undefined) return { fate, read, origins, missed };
  return { fate: STALE, read: repeated.read, origins, missed: [repeated.write] };
}

function describeMiss({ fate, read, origins, missed }: Miss, explanation: Explanation, model: Model): Anomaly {
  // Each write that the read missed contradicts the read. Prefer to name a write that the explanation already shows.
  const inWitness = new Set(explanation.witness.map(({ operation }) => operation.index));
  const shown = missed.findLast(({ index }) => inWitness.has(index));
  const newer = shown ?? known(missed.at(-1), 'the read has missed a write');
  const what = `${model.describe(read)} began after ${newer.f} ${JSON.stringify(newer.input)} had been acknowledged`;
  const named = {
    reason: `${VIOLATION_NAMES[fate]}${describePlace(explanation.key)}: ${what}`,
    ...(fate !== STALE && { missing: { [fate]: 1 } }),
  };
  if (shown !== undefined && inWitness.has(read.index)) return { ...named, explanation };
  // The checker's explanation shows another contradiction. Replace its operations with those that `reason` names.
  const explain = (operation: Operation): ExplainedOperation => ({ operation, text: model.describe(operation), required: true });
  const changed = [...origins, newer].map(explain);
  if (read === explanation.stuck.operation)
    return { ...named, explanation: { ...explanation, witness: [...changed, explanation.stuck] } };
  const stuck = explain(read);
  const value = describeValue(read.output ?? null);
  const note = origins.length === 0 ? `nothing brings back ${value}` : `only one operation produces ${value}`;
  const ofRead = { stuck, witness: [...changed, stuck], prefix: undefined, note, selfContained: false };
  return { ...named, explanation: { ...explanation, ...ofRead } };
}

function describePlace(key: string | undefined): string {
  return key === undefined ? '' : ` on key ${showName(key)}`;
}

/**
 * Returns, for each of `writes`, the last position in the history at which the register is known to have held it. A
 * compare-and-set continues the write that it expects. A value that several operations wrote proves nothing about any of them.
 */
function findSurvivals(
  operations: readonly Operation[],
  changes: readonly Operation[],
  writes: readonly Operation[],
): Map<Operation, number> {
  const writers = Map.groupBy(changes, (change) => keyOf(writtenBy(change) ?? null));
  const wanted = new Set(writes);
  const survivals = new Map<Operation, number>();
  const seen = new Set<Operation>();
  const findWriter = (observer: Operation): Operation | undefined => {
    const all = writers.get(keyOf(observedBy(observer) ?? null));
    return all?.length === 1 ? all[0] : undefined;
  };
  for (const observer of operations.filter(isObservation).toSorted((a, b) => b.calledAt - a.calledAt)) {
    let writer = findWriter(observer);
    while (writer !== undefined && !seen.has(writer)) {
      seen.add(writer);
      if (wanted.has(writer)) survivals.set(writer, observer.calledAt);
      writer = writer.f === 'cas' ? findWriter(writer) : undefined;
    }
  }
  return survivals;
}

/** Finds the first of the reads of an old value that missed a write which the register held afterwards. */
function findStaleRead(ofOldValue: readonly Operation[], survivals: ReadonlyMap<Operation, number>): StaleRead | undefined {
  const reads = ofOldValue.filter(({ f }) => f === 'read').toSorted((a, b) => a.calledAt - b.calledAt);
  let first: StaleRead | undefined;
  for (const [write, heldAt] of survivals) {
    const read = reads[firstWhere(reads, ({ calledAt }) => calledAt > write.returnedAt)];
    if (read === undefined || read.returnedAt >= heldAt) continue;
    if (first === undefined || read.calledAt < first.read.calledAt) first = { read, write };
  }
  return first;
}

/**
 * Returns the fate of a write that nothing showed after a read had missed it. Further reads of the old value prove no loss,
 * because a deposed leader repeats that value too. A compare-and-set that found the old value does, and so does the final read.
 * @param later the changes that began after the old value was written
 */
function judgeMissedWrite(
  write: Operation,
  ofOldValue: readonly Operation[],
  later: readonly Operation[],
  members: ReturnType<MemberValues>,
): Fate {
  const afterwards = ofOldValue.filter(({ calledAt }) => calledAt > write.returnedAt);
  if (afterwards.some(({ f }) => f === 'cas')) return 'lost';
  if (!afterwards.some(({ isFinal }) => isFinal)) return LOST_OR_STALE;
  return judgeByMembers(members.map(([value]) => later.some((change) => isSame(writtenBy(change), value))));
}

/** Whether an operation shows a value of the register. */
function isObservation({ f, outcome }: Operation): boolean {
  return outcome === 'ok' && (f === 'read' || f === 'cas');
}

function observedBy({ f, input, output }: Operation): unknown {
  return f === 'cas' ? (input as readonly unknown[])[0] : output;
}

function writtenBy({ f, input }: Operation): unknown {
  return f === 'cas' ? (input as readonly unknown[])[1] : input;
}

function isSame(one: unknown, other: unknown): boolean {
  return keyOf(one ?? null) === keyOf(other ?? null);
}
