// Checks that acknowledged writes survive, like Jepsen's `set` checker: clients add unique
// elements, and one read after all faults shows what is in the set.

import { elementsOf } from '../../history/value.ts';
import { LOST_OR_STALE } from '../../result/evidence.ts';
import {
  countFates,
  createFinalJudge,
  type Fate,
  type FateCounts,
  FATES,
  type MemberValues,
  MISSING_WORDS,
  NO_MEMBERS,
} from '../missing-writes.ts';
import { Interner, describeValue, keyOf } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { HistoryStructureError } from '../operation.ts';
import { lineOf } from '../output/operation-line.ts';
import { REMEDIES } from '../remedies.ts';
import { conclude, type Conclusion, noEvidence } from '../conclude.ts';

/** `FateCounts` has the elements that were acknowledged, but are missing from the final read. */
interface AcknowledgedWritesCounts extends FateCounts {
  readonly attempted: number;
  readonly acknowledged: number;
  readonly unknown: number;
  /** Adds with an unknown outcome that are in the final read. */
  readonly recovered: number;
  /** Number of elements whose add definitely failed, but that are in the final read. */
  readonly phantom: number;
  /** Number of elements in the final read that were never added. */
  readonly unexpected: number;
  readonly duplicated: number;
}

interface Examined {
  readonly checker: 'acknowledged-writes';
  readonly counts: AcknowledgedWritesCounts;
  /** Up to ten elements of each kind of error. */
  readonly samples: Readonly<
    Record<Exclude<Kind, Fate> | 'lost', readonly unknown[]> & Partial<Record<Fate, readonly unknown[]>>
  >;
}

interface Explained {
  /** Up to ten wrong elements of each kind, and the final read, as lines with times. */
  readonly explanation: readonly string[];
  /** First add of a wrong element. Undefined if the element was never added. */
  readonly culprit: Operation | undefined;
}

export type AcknowledgedWritesResult = Examined &
  Conclusion<Explained & { readonly reason: string; readonly symptoms: readonly string[] }>;

const SAMPLES = 10;

/**
 * Checks `add` operations against the last successful `read-all`. Adds that were in flight when that read began may be missing
 * from its result. Returns `unknown` without a final read, or if no add was acknowledged.
 * @throws HistoryStructureError for other functions, or for a `read-all` that is not an array
 */
export function checkAcknowledgedWrites(
  operations: readonly Operation[],
  memberValues: MemberValues = NO_MEMBERS,
): AcknowledgedWritesResult {
  const elements = new Interner();
  const adds = new Map<number, Operation>();
  let finalRead: Operation | undefined;
  for (const operation of operations) {
    if (operation.f === 'read-all') {
      if (operation.outcome === 'ok') finalRead = operation;
    } else if (operation.f === 'add') {
      addOnce(adds, elements.intern(operation.input), operation);
    } else {
      throw new HistoryStructureError(operation.index, `an operation on a set must be add or read-all, not ${operation.f}`);
    }
  }
  if (finalRead === undefined) {
    return {
      ...compare(elements, adds, undefined, () => LOST_OR_STALE),
      ...conclude(undefined, [{ unexamined: adds.size, reason: 'no final read-all succeeded', remedy: REMEDIES.finalRead }]),
    };
  }
  const examined = compare(elements, adds, finalRead, createJudge(operations, finalRead, memberValues));
  return judge(examined, () => explanationOf(examined, adds, elements, finalRead));
}

/**
 * Returns a function that gives the fate of an element that the last read lacks. A read that is not marked as final proves a loss
 * only if no add began after it, and no read has shown the element.
 */
function createJudge(operations: readonly Operation[], last: Operation, memberValues: MemberValues): (element: unknown) => Fate {
  const judgeFinal = createFinalJudge(memberValues(undefined));
  if (last.isFinal === true) return (element) => judgeFinal(keyOf(element));
  if (operations.some(({ f, calledAt }) => f === 'add' && calledAt > last.calledAt)) return () => LOST_OR_STALE;
  let shown: Set<unknown> | undefined;
  return (element) => {
    shown ??= collectShown(operations);
    return shown.has(keyOf(element)) ? LOST_OR_STALE : judgeFinal(keyOf(element));
  };
}

function collectShown(operations: readonly Operation[]): Set<unknown> {
  const shown = new Set<unknown>();
  for (const { f, output } of operations)
    if (f === 'read-all') for (const element of elementsOf(output) ?? []) shown.add(keyOf(element));
  return shown;
}

/** Keeps one add per element. Prefers the first acknowledged add, then an add of unknown outcome, then a failed add. */
function addOnce(adds: Map<number, Operation>, element: number, operation: Operation): void {
  const earlier = adds.get(element);
  const says = ({ outcome, returnedAt }: Operation) => (outcome === 'ok' ? -1 / (returnedAt + 2) : outcome === 'unknown' ? 0 : 1);
  if (earlier === undefined || says(operation) < says(earlier)) adds.set(element, operation);
}

function compare(
  elements: Interner,
  adds: ReadonlyMap<number, Operation>,
  finalRead: Operation | undefined,
  judgeMissing: (element: unknown) => Fate,
): Examined {
  const present = finalRead === undefined ? new Map<number, number>() : occurrences(elements, finalRead);
  const wrong = { missing: [] as unknown[], phantom: [] as unknown[], unexpected: [] as unknown[], duplicated: [] as unknown[] };
  let acknowledged = 0;
  let unknown = 0;
  let recovered = 0;
  for (const [element, add] of adds) {
    const seen = present.has(element);
    if (add.outcome === 'ok') acknowledged++;
    if (add.outcome === 'unknown') unknown++;
    if (add.outcome === 'unknown' && seen) recovered++;
    if (add.outcome === 'fail' && seen) wrong.phantom.push(add.input);
    const settled = finalRead !== undefined && add.returnedAt < finalRead.calledAt;
    if (add.outcome === 'ok' && settled && !seen) wrong.missing.push(add.input);
  }
  for (const [element, times] of present) {
    if (!adds.has(element)) wrong.unexpected.push(elements.value(element));
    if (times > 1) wrong.duplicated.push(elements.value(element));
  }
  const { missing, phantom, unexpected, duplicated } = wrong;
  const byFate = Map.groupBy(missing, judgeMissing);
  return {
    checker: 'acknowledged-writes',
    counts: {
      attempted: adds.size,
      acknowledged,
      unknown,
      ...countFates(missing.map(judgeMissing)),
      recovered,
      phantom: phantom.length,
      unexpected: unexpected.length,
      duplicated: duplicated.length,
    },
    samples: {
      lost: [],
      ...Object.fromEntries([...byFate].map(([fate, own]) => [fate, own.slice(0, SAMPLES)])),
      phantom: phantom.slice(0, SAMPLES),
      unexpected: unexpected.slice(0, SAMPLES),
      duplicated: duplicated.slice(0, SAMPLES),
    },
  };
}

function occurrences(elements: Interner, read: Operation): Map<number, number> {
  const output = read.output ?? [];
  if (!Array.isArray(output)) {
    throw new HistoryStructureError(read.index, `read-all must return an array, not ${describeValue(read.output)}`);
  }
  const present = new Map<number, number>();
  for (const value of output as unknown[]) {
    const element = elements.intern(value);
    present.set(element, (present.get(element) ?? 0) + 1);
  }
  return present;
}

function explanationOf(
  { samples }: Examined,
  adds: ReadonlyMap<number, Operation>,
  elements: Interner,
  finalRead: Operation,
): Explained {
  const wrong = KINDS.flatMap((kind) =>
    (samples[kind] ?? []).map((value) => ({
      add: adds.get(elements.intern(value)),
      description: `${describeValue(value)}, ${WORDS[kind]}`,
    })),
  );
  const lines = wrong.map(({ add, description }) => (add === undefined ? description : lineOf(add, `add ${description}`)));
  const read = lineOf(finalRead, `the final read-all, of ${((finalRead.output ?? []) as unknown[]).length} elements`);
  return { explanation: [...lines, read], culprit: wrong.find(({ add }) => add !== undefined)?.add };
}

const KINDS = [...FATES, 'phantom', 'unexpected', 'duplicated'] as const;
type Kind = (typeof KINDS)[number];
const WORDS = {
  ...MISSING_WORDS,
  phantom: 'in the final read although it definitely failed',
  unexpected: 'in the final read although it was never added',
  duplicated: 'more than once in the final read',
};

function judge(examined: Examined, explain: () => Explained): AcknowledgedWritesResult {
  const { samples, counts } = examined;
  const symptoms = KINDS.filter((kind) => (counts[kind] ?? 0) > 0);
  const wrong = symptoms.map(
    (kind) =>
      `${counts[kind]} ${kind} (${(samples[kind] ?? []).map((value) => describeValue(value)).join(', ')}${(counts[kind] ?? 0) > SAMPLES ? ', ...' : ''})`,
  );
  const proof = wrong.length > 0 ? { reason: wrong.join('; '), symptoms, ...explain() } : undefined;
  const isIdle = counts.attempted > 0 && counts.acknowledged === 0;
  return { ...examined, ...conclude(proof, [isIdle && noEvidence('no add was acknowledged', REMEDIES.moreOperations)]) };
}
