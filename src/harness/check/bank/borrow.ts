// Completes an order that need not keep real time. Transfers that cancel each other may then take effect anywhere, so wrong
// periods can borrow them. The period of the final read gets what is left.

import { sum } from '../../../runtime/sum.ts';
import type { Effort } from '../deadline.ts';
import { END, isUnanswered, type Transfer } from './accounts.ts';
import { findCoveredOrder } from './overdrafts.ts';
import type { Period } from './stretch.ts';
import { findSum, move } from './sums.ts';

/** Steps for one subset sum, and for one order without an overdraft. They take some milliseconds. */
const MAX_STEPS = 200_000;
/** Number of a period's transfers among which a set that cancels is looked for. Few periods have more. */
const MAX_PARTNERS = 40;

/**
 * Returns, for each period, transfers that explain its read and overdraw no account. Undefined if the spare ones are not enough.
 * @param unused unanswered transfers that are in no period
 */
export function borrowTransfers(
  periods: readonly Period[],
  unused: readonly Transfer[],
  effort: Effort,
): Transfer[][] | undefined {
  const final = periods.findLastIndex(({ read }) => read?.operation.isFinal === true);
  // All acknowledged transfers come before the final read, so no period after it may borrow one.
  const sink = final < 0 ? periods.length - 1 : final;
  const spare = new Set(unused);
  const isCovered = (at: number, transfers: readonly Transfer[]): boolean => {
    const untimed = transfers.map((transfer) => ({ ...transfer, calledAt: 0, returnedAt: END }));
    return at === 0 || findCoveredOrder((periods[at - 1] as Period).balances, untimed, effort, MAX_STEPS) === 'found';
  };
  const own = periods.map(({ transfers, balances }, at) => {
    const all = transfers.map(({ transfer }) => transfer);
    if (at >= sink) return all;
    // The last sum needs a free choice among the unanswered transfers, so the periods give theirs back.
    const acknowledged = all.filter((transfer) => !isUnanswered(transfer));
    const cancelling = findCancelling(acknowledged, balances.length, effort);
    const rest = acknowledged.filter((transfer) => !cancelling.has(transfer));
    if (rest.length === all.length || (acknowledged.length === all.length && !isCovered(at, rest))) return all;
    for (const transfer of [...cancelling, ...all.filter(isUnanswered)]) spare.add(transfer);
    return rest;
  });
  for (const [at, period] of periods.entries()) {
    let transfers = own[at] as Transfer[];
    const missing = [...period.missing];
    for (const { transfer } of period.transfers) move(missing, transfer);
    for (const transfer of transfers) move(missing, transfer, -1);
    if (at === sink) {
      const left = [...spare].filter((transfer) => !isUnanswered(transfer));
      for (const transfer of left) spare.delete(transfer);
      if (period.read !== undefined) for (const transfer of left) move(missing, transfer, -1);
      transfers = [...transfers, ...left];
    }
    if (missing.some((amount) => amount !== 0)) {
      // Unanswered transfers come last, because what they add must be taken back at the end.
      const acknowledged = [...spare].filter((transfer) => !isUnanswered(transfer));
      const added = findFew(acknowledged, missing, effort) ?? findFew([...spare], missing, effort);
      if (added === undefined) return undefined;
      for (const transfer of added) spare.delete(transfer);
      transfers = [...transfers, ...added];
    }
    if (!isCovered(at, transfers)) return undefined;
    own[at] = transfers;
  }
  return own;
}

/** Returns sets of the transfers that leave all balances as they were. */
function findCancelling(transfers: readonly Transfer[], accounts: number, effort: Effort): Set<Transfer> {
  const cancelling = new Set<Transfer>();
  for (const [at, transfer] of transfers.entries()) {
    if (cancelling.has(transfer)) continue;
    const others = transfers.slice(at + 1, at + MAX_PARTNERS).filter((other) => !cancelling.has(other));
    const undone = move(
      Array.from({ length: accounts }, () => 0),
      transfer,
      -1,
    );
    const found = findSum(others, undone, effort, { maxSteps: MAX_STEPS / 100 });
    if (Array.isArray(found)) for (const each of [transfer, ...found]) cancelling.add(each);
  }
  return cancelling;
}

/** Tries ever larger sets, up to the size that the smallest amounts need. */
function findFew(spare: readonly Transfer[], missing: readonly number[], effort: Effort): Transfer[] | undefined {
  for (let maxSize = 2; maxSize <= Math.min(2 * spare.length, 4 + 2 * sum(missing, Math.abs)); maxSize *= 2) {
    const found = findSum(spare, missing, effort, { maxSteps: MAX_STEPS, maxSize });
    if (found !== 'gave up') return found === 'impossible' ? undefined : found;
  }
  return undefined;
}
