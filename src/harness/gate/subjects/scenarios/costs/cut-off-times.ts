// A time that the end of a recovery has cut off is a lower bound, which can prove a rise but never a pass. So a recovery goes on while
// the run sees that the system has not recovered. If a time is cut off all the same, the next look watches longer.

import { largestOf } from '../../../../../runtime/intervals.ts';
import { costLimit } from '../../../../compare/figures/cost-rule.ts';
import { type CostAccount, FAULT_FIGURES, isLowerBound } from '../../../../result/parts/costs.ts';
import type { JudgedCost } from './judge-costs.ts';

/** While BASE is cut off too, there is no limit to aim at. Steps of this factor reach the longest recovery within two looks. */
const SEARCH_FACTOR = 4;
/** BASE may never recover, as when its client stays with a former leader. Each gate of such a system waits this long for each fault. */
export const MAX_SEARCH_MS = 40_000;
/** A catch-up counts as over only after half a second of usual traffic. */
const MARGIN_MS = 1_000;
/** Bounds the time of a gate whose limit thresholds.json has raised far. */
const MAX_RECOVERY_MS = 120_000;

export interface LongerRecovery {
  readonly recoveryMs: number;
  /** Whether BASE's time is still unknown. One fault of each kind then shows whether the recovery is long enough. */
  readonly isSearch: boolean;
}

/** Returns the recovery with which the next look can decide these figures. Undefined if none is left to try. */
export function planLongerRecovery(cutOff: readonly JudgedCost[], latestMs: number): LongerRecovery | undefined {
  const { search = [], aimed = [] } = Object.groupBy(cutOff, ({ row }) => (row.base.cutOff ? 'search' : 'aimed'));
  const searchedMs = search.every(isSearchedOut) ? 0 : Math.min(MAX_SEARCH_MS, Math.max(MARGIN_MS, SEARCH_FACTOR * latestMs));
  const aimedMs = largestOf(aimed.map(({ limit }) => Math.min(MAX_RECOVERY_MS, Math.max(2 * latestMs, limit + MARGIN_MS))));
  const recoveryMs = Math.ceil(Math.max(searchedMs, aimedMs));
  return recoveryMs > latestMs ? { recoveryMs, isSearch: aimedMs <= latestMs } : undefined;
}

function isSearchedOut({ row }: JudgedCost): boolean {
  return largestOf(row.base.cutOff ?? []) >= MAX_SEARCH_MS - MARGIN_MS;
}

/** Returns the time after which a system that has not recovered is beyond every limit, so that waiting for it would add nothing. */
export function findDecidingRecoveryMs(judged: readonly JudgedCost[]): number {
  const times = judged.filter(({ row }) => row.kind === 'fault' && row.unit === 'ms' && !isLowerBound(row.base));
  const limits = times.map(({ row, limit }) => {
    const complete = row.base.samples.filter((each) => row.base.cutOff?.includes(each) !== true);
    return Math.max(limit, costLimit(row, largestOf(complete)));
  });
  return Math.ceil(Math.min(MAX_RECOVERY_MS, largestOf(limits.filter(Number.isFinite)) + MARGIN_MS));
}

/**
 * Removes the figures that were cut off, if a longer recovery has measured them again. All samples of such a figure go, because the
 * complete ones are the shortest.
 * @param longer the accounts of the same side from looks with a longer recovery
 */
export function withoutReplaced(account: CostAccount, longer: readonly CostAccount[]): CostAccount {
  const figures = { ...account.figures };
  const again = longer.filter(({ name }) => name === account.name);
  for (const figure of FAULT_FIGURES)
    if (figures[figure]?.cutOff && again.some((each) => each.figures[figure] !== undefined)) delete figures[figure];
  return { ...account, figures };
}
