// Checks independent objects of one history one by one.

import { known } from '../../../runtime/assert.ts';
import { showName } from '../../history/value.ts';
import type { Operation } from '../operation.ts';
import type { CheckerVerdict } from '../verdict.ts';

/**
 * Checks each key separately, and adds up the counts. The verdict is `violated` if any key has a violation. It is `valid` if at
 * least one key is valid and the other keys have nothing to examine.
 */
export async function checkByKey(
  operations: readonly Operation[],
  check: (operations: readonly Operation[]) => CheckerVerdict | Promise<CheckerVerdict>,
): Promise<CheckerVerdict> {
  const groups = Map.groupBy(operations, ({ key }) => key);
  if (groups.size <= 1) return check(operations);
  const counts: Record<string, number> = { keys: groups.size };
  const verdicts: { readonly key: string | undefined; readonly verdict: CheckerVerdict }[] = [];
  for (const [key, group] of groups) {
    const verdict = await check(group);
    for (const [name, count] of Object.entries(verdict.counts)) counts[name] = (counts[name] ?? 0) + count;
    verdicts.push({ key, verdict });
  }
  const worst =
    verdicts.find(({ verdict }) => verdict.verdict === 'violated') ??
    verdicts.find(({ verdict }) => verdict.verdict === 'unknown' && verdict.unexamined > 0) ??
    // If no key has a violation, report a key whose verdict is `unknown` although it satisfies a weaker consistency model.
    verdicts.find(({ verdict }) => verdict.verdict === 'unknown' && (verdict.satisfies?.length ?? 0) > 0) ??
    verdicts.find(({ verdict }) => verdict.verdict === 'valid') ??
    verdicts[0];
  const { key, verdict } = known(worst, 'there are several keys');
  // A consistency model holds if every key with any evidence satisfies it.
  const telling = verdicts.filter((each) => each.verdict.satisfies?.length !== 0 || each.verdict.verdict === 'violated');
  const satisfies = verdict.satisfies?.filter((promise) => telling.every((each) => each.verdict.satisfies?.includes(promise)));
  const all = { counts, ...(satisfies !== undefined && { satisfies }) };
  if (verdict.verdict === 'valid') return { ...verdict, ...all };
  return { ...verdict, ...all, reason: `${key === undefined ? 'without a key' : `key ${showName(key)}`}: ${verdict.reason}` };
}
