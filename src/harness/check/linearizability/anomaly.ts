// Gives a register's violation a familiar name, such as 'stale read'.

import { showName } from '../../history/value.ts';
import type { Explanation } from './explanation.ts';
import { keyOf, type Model } from '../models/model.ts';
import type { Operation } from '../operation.ts';

interface Anomaly {
  /** Describes the violation, such as 'a stale read on key "7": ...'. */
  readonly reason: string;
  /** Shows every operation that `reason` names. */
  readonly explanation: Explanation;
}

/**
 * Names a register's violation, such as a stale read or a lost write. Returns undefined if no common name fits.
 * @param operations all operations on the register, except failed ones
 */
export function anomalyOf(operations: readonly Operation[], explanation: Explanation, model: Model): Anomaly | undefined {
  const { key, stuck } = explanation;
  const read = stuck.operation;
  if (read.f !== 'read') return undefined;
  const where = key === undefined ? '' : ` on key ${showName(key)}`;
  const changes = operations.filter(({ f }) => f === 'write' || f === 'cas');
  const origins = changes.filter((change) => isSame(writtenBy(change), read.output));
  const isBeginning = (read.output ?? null) === null;
  if (origins.length === 0 && !isBeginning)
    return { reason: `a value that was never written${where}: ${stuck.text}`, explanation };
  const [origin] = origins;
  if (origins.length > 1) return undefined;
  const missed = changes
    .filter(
      ({ outcome, calledAt, returnedAt }) =>
        outcome === 'ok' && returnedAt < read.calledAt && calledAt > (origin?.returnedAt ?? -1),
    )
    .toSorted((a, b) => a.returnedAt - b.returnedAt);
  const latest = missed.at(-1);
  if (latest === undefined) return undefined;
  const name = nameOf(read, latest, operations);
  // Each write that the read missed contradicts the read. Prefer to name a write that the explanation already shows.
  const inWitness = new Set(explanation.witness.map(({ operation }) => operation.index));
  const shown = missed.findLast(({ index }) => inWitness.has(index));
  const newer = shown ?? latest;
  const reason = `${name}${where}: ${stuck.text} began after ${newer.f} ${JSON.stringify(newer.input)} had been acknowledged`;
  if (shown !== undefined) return { reason, explanation };
  // The checker's explanation shows another contradiction. Replace its operations with those that `reason` names.
  const changed = [...origins, newer].map((operation) => ({ operation, text: model.describe(operation), required: true }));
  return { reason, explanation: { ...explanation, witness: [...changed, stuck] } };
}

/**
 * Tells a stale read from a lost write. A later read of the new value means that the write survived. Another read of the old
 * value means that it was lost.
 */
function nameOf(read: Operation, newer: Operation, operations: readonly Operation[]): string {
  const others = operations.filter(({ f, outcome, index }) => f === 'read' && outcome === 'ok' && index !== read.index);
  if (others.some(({ output, calledAt }) => calledAt > read.calledAt && isSame(output, writtenBy(newer)))) return 'a stale read';
  const isOldAgain = others.some(({ output, calledAt }) => calledAt > newer.returnedAt && isSame(output, read.output));
  return isOldAgain ? 'a lost write' : 'a lost write or a stale read';
}

function writtenBy({ f, input }: Operation): unknown {
  return f === 'cas' ? (input as readonly unknown[])[1] : input;
}

function isSame(one: unknown, other: unknown): boolean {
  return keyOf(one ?? null) === keyOf(other ?? null);
}
