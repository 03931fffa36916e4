// Checks a violated history again with some events changed, to find out what the violation rests on.

import { plural } from '../../runtime/numbers.ts';
import { sum } from '../../runtime/sum.ts';
import { type HistoryEvent, MISMATCH } from '../history/event.ts';
import { openHistory } from '../history/open.ts';
import { readHistory } from '../history/reader.ts';
import { AcknowledgedAppends } from './invariants/acknowledged-appends.ts';
import { type CheckedFile, checkFile, countsOf } from './check-file.ts';
import type { CheckerResult } from './checkers/checker.ts';
import { hasMissingWrites } from './missing-writes.ts';
import { keyOf } from './models/model.ts';
import type { Limits } from './own-checks.ts';
import { SECOND_LOOK_MS } from './strongest.ts';
import { withoutElements } from './without-elements.ts';

const READS: ReadonlySet<string> = new Set(['read', 'read-all', 'poll', 'hold']);
const MAX_CODES = 3;

const isViolated = ({ verdict }: CheckerResult): boolean => verdict === 'violated';

/**
 * Leaves out the violations that only repeat a loss. To a checker of consistency, a read that lacks a lost element also looks
 * like read skew.
 */
export async function withoutEchoesOfLosses(checked: CheckedFile, limits: Limits): Promise<readonly CheckerResult[]> {
  const { path, model, results } = checked;
  const loss = results.find((result) => isViolated(result) && hasMissingWrites(countsOf(result)));
  const others = results.filter((result) => result !== loss && isViolated(result) && result.checker !== 'replicas');
  if (loss === undefined || others.length === 0 || !['set', 'append', 'list-append'].includes(model)) return results;
  const appends = new AcknowledgedAppends();
  for await (const batch of (await openHistory(path)).batches) for (const event of batch) appends.add(event);
  const byKey = Map.groupBy(appends.missing, ({ key }) => key);
  const lost = new Map([...byKey].map(([key, own]) => [key, new Set(own.map(({ element }) => keyOf(element)))]));
  const again = await checkAgain(path, limits, (event) => {
    const isLost = event.type === 'ok' && lost.get(event.key ?? '')?.has(keyOf(event.value)) === true;
    return isLost ? { ...event, type: 'fail' } : withoutElements(event, lost);
  });
  const isEcho = ({ checker }: CheckerResult) => again.some((each) => each.checker === checker && each.verdict === 'valid');
  return results.filter((result) => !others.includes(result) || !isEcho(result));
}

/** Adds advice to the violations that would not exist if the operations that definitely failed may have been applied. */
export async function withDoubtedFailures(
  { path, model, results }: CheckedFile,
  limits: Limits,
): Promise<readonly CheckerResult[]> {
  if (!results.some(isViolated)) return results;
  const counts = new Map<string, number>();
  for await (const event of readHistory(path))
    if (isDefiniteError(event)) counts.set(event.error, (counts.get(event.error) ?? 0) + 1);
  if (counts.size === 0) return results;
  const again = await checkAgain(path, limits, (event) => (isDefiniteError(event) ? { ...event, type: 'info' } : event));
  // A queue is undecided if dequeues with an unknown outcome explain what is missing.
  const isCleared = ({ verdict }: CheckerResult) => verdict === 'valid' || (verdict === 'unknown' && model === 'queue');
  const codes = [...counts].toSorted(([, a], [, b]) => b - a).map(([code]) => code);
  const errors = `${plural(sum(counts.values()), 'error')} (${codes.slice(0, MAX_CODES).join(', ')})`;
  const advice = `this is a violation only if ${errors} can be counted as certainly not applied: if such an operation may have been applied, let the client throw a new Error, without maybeApplied: false`;
  return results.map((result) =>
    result.verdict === 'violated' && again.some((each) => each.checker === result.checker && isCleared(each))
      ? { ...result, reason: `${result.reason}; ${advice}` }
      : result,
  );
}

/** Whether the event ends an operation that could have changed something, with an error that says that it did not. */
function isDefiniteError(event: HistoryEvent): event is HistoryEvent & { readonly error: string } {
  const { process, type, f, error } = event;
  return typeof process === 'number' && type === 'fail' && !READS.has(f) && error !== undefined && error !== MISMATCH;
}

/** Returns no results if the changed history cannot be checked, because the first verdict stands without them. */
async function checkAgain(
  path: string,
  { clock, timeLimitMs }: Limits,
  alter: (event: HistoryEvent) => HistoryEvent,
): Promise<readonly CheckerResult[]> {
  const again = await checkFile(path, { clock, timeLimitMs: Math.min(timeLimitMs, SECOND_LOOK_MS), alter }).catch(
    () => undefined,
  );
  return again?.results ?? [];
}
