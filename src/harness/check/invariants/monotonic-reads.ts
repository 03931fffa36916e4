// Checks that reads of growing lists do not go back in time: a process never sees fewer elements
// than before (monotonic reads: Terry et al., Session guarantees, PDIS 1994), and the list of an
// earlier read is a prefix of a later one's.

import { showName } from '../../history/value.ts';
import type { Operation } from '../operation.ts';
import { agreement, describeListOperation, lengthOf, listOf, ListPrefix } from './read-lists.ts';
import { type CheckerVerdict, contradicted } from '../verdict.ts';
import { conclude } from '../conclude.ts';

/** Compares reads of the same process and key. Undefined if no process read a key twice. */
export function checkMonotonicReads(operations: readonly Operation[]): CheckerVerdict | undefined {
  const latest = new Map<string, Operation>();
  let compared = 0;
  for (const read of successful(operations, 'read')) {
    const place = `${read.process} ${read.key ?? ''}`;
    const earlier = latest.get(place);
    latest.set(place, read);
    if (earlier === undefined) continue;
    compared++;
    if (isPrefix(earlier, read)) continue;
    const where = read.key === undefined ? '' : ` on key ${showName(read.key)}`;
    const fewer = lengthOf(read) < lengthOf(earlier);
    const what = fewer
      ? `saw ${lengthOf(earlier)} elements${where} and then ${lengthOf(read)}`
      : `saw a different prefix of the list${where} than before`;
    return violated('monotonic-reads', { compared }, `process ${read.process} ${what}`, [earlier, read]);
  }
  if (compared === 0) return undefined;
  return { checker: 'monotonic-reads', counts: { compared }, ...conclude(undefined, []) };
}

/** Compares reads of the same key that do not overlap. Undefined if there are none. */
export function checkMonotonicAppend(operations: readonly Operation[]): CheckerVerdict | undefined {
  const byKey = Map.groupBy(successful(operations, 'read'), ({ key }) => key);
  let compared = 0;
  for (const [key, reads] of byKey) {
    const byReturn = [...reads].sort((a, b) => a.returnedAt - b.returnedAt);
    let returned = 0;
    let longest: Operation | undefined;
    for (const read of reads) {
      for (; (byReturn[returned]?.returnedAt ?? Number.POSITIVE_INFINITY) < read.calledAt; returned++) {
        const candidate = byReturn[returned] as Operation;
        // The earlier reads are prefixes of one another, so it is enough to compare with the longest.
        if (longest === undefined || lengthOf(candidate) > lengthOf(longest)) longest = candidate;
      }
      if (longest === undefined) continue;
      compared++;
      if (isPrefix(longest, read)) continue;
      const where = key === undefined ? '' : ` of key ${showName(key)}`;
      return violated('monotonic-append', { compared }, `a read${where} does not begin with what an earlier one returned`, [
        longest,
        read,
      ]);
    }
  }
  if (compared === 0) return undefined;
  return { checker: 'monotonic-append', counts: { compared }, ...conclude(undefined, []) };
}

function successful(operations: readonly Operation[], f: string): Operation[] {
  return operations.filter((operation) => operation.f === f && operation.outcome === 'ok');
}

function isPrefix(earlier: Operation, later: Operation): boolean {
  if (lengthOf(later) < lengthOf(earlier)) return false;
  if (earlier.output instanceof ListPrefix && later.output instanceof ListPrefix) return true;
  return agreement(listOf(earlier), listOf(later)) === lengthOf(earlier);
}

function violated(checker: string, counts: Record<string, number>, reason: string, reads: readonly Operation[]): CheckerVerdict {
  return { checker, counts, ...contradicted(reason, reads, describeListOperation) };
}
