// Finds the rises that a median hides: an outage at only some faults, and work that comes in bursts.
//
// Each pair of fresh systems gives one value: the worst of its faults, or the mean of its work. The pair shows a rise if HEAD's value
// exceeds the limit of every value of BASE. An event that both commits have, such as a split vote, soon comes in BASE too, and so
// ends the suspicion.

import { largestOf } from '../../../../../runtime/intervals.ts';
import { medianOf } from '../../../../../runtime/median.ts';
import { meanOf } from '../../../../../runtime/sum.ts';
import type { CostRow } from '../../../../compare/figures/cost-rows.ts';
import { findFactor } from '../../../../compare/figures/cost-rule.ts';
import { isFaultFigure } from '../../../../result/parts/costs.ts';
import { type CostRules, type CostTrend, findCostLimit, findOwnRows, isMoreSerious, type JudgedCost } from './judge-costs.ts';

/** If both commits have an event equally often, four systems of HEAD and none of BASE meet it in under 1 % of the gates. */
const CONFIRMING_LOOKS = 4;
/** An outage at four of ten faults misses a look of three faults once in five times, so two looks may lack it. */
export const MAX_RARE_LOOKS = CONFIRMING_LOOKS + 2;

/** Elections take one to two timeouts, so their samples seldom lie within this factor. A wrong choice costs a further look. */
const STEADY_FACTOR = 1.2;

/** A heap grows in steps, and a busy machine lengthens some operations. So these figures have outliers in healthy code. */
const WITH_OUTLIERS: ReadonlySet<CostRow['figure']> = new Set(['memoryBytes', 'aloneMs', 'loadedMs']);

/** @param looks the rows of each look by itself */
export function withRareRise(judged: JudgedCost, looks: readonly (readonly CostRow[])[], rules: CostRules): JudgedCost {
  const { row, allowance } = judged;
  if (WITH_OUTLIERS.has(row.figure)) return judged;
  const own = findOwnRows(row, looks);
  const isOfWholeFault = row.figure !== 'counter' && isFaultFigure(row.figure);
  const valueOf = isOfWholeFault ? largestOf : meanOf;
  const limitOf = findCostLimit(row, { factor: findFactor(row), allowance }, rules);
  const highest = largestOf(own.map(({ base }) => valueOf(base.samples)));
  const limit = limitOf(highest);
  const risen = own.map(({ head }) => valueOf(head.samples)).filter((value) => value > limit);
  // Elections take random times, and an idle moment meets a periodic task by chance. Such samples must not cost further looks.
  const isScattered = isOfWholeFault ? row.unit === 'ms' && !standsOut(row, limit) : row.kind === 'idle';
  const suspectedAbove = isScattered ? limitOf(limit) : limit;
  if (largestOf(risen) <= suspectedAbove) return judged;
  const trend = findTrend(risen.length, own.length - risen.length);
  // A median that stays likely would get fewer looks.
  const areBothLikely = trend === 'likely' && judged.trend === 'likely';
  if (!isMoreSerious(trend, judged.trend) && !areBothLikely) return judged;

  const { samples } = row.head;
  const high = samples.filter((each) => each > limit);
  const shown = isOfWholeFault
    ? { base: row.base.value, head: medianOf(high), remark: `at ${high.length} of ${samples.length} faults` }
    : { base: meanOf(row.base.samples), head: meanOf(samples), remark: 'these are means, because the work comes in bursts' };
  // Samples of BASE that no look could pair may have the bursts too.
  if (shown.head <= limitOf(shown.base)) return judged;
  return {
    ...judged,
    row: { ...row, base: { ...row.base, value: shown.base }, head: { ...row.head, value: shown.head } },
    trend,
    limit: isOfWholeFault ? limit : limitOf(shown.base),
    rare: {
      remark: high.length < samples.length ? shown.remark : undefined,
      isFarAbove: largestOf(risen) > limitOf(suspectedAbove),
    },
  };
}

/** Whether several samples of HEAD exceed the limit, while those of BASE lie too close together for that to be chance. */
function standsOut({ base, head }: CostRow, limit: number): boolean {
  const isSteady = base.samples.length > 1 && largestOf(base.samples) <= STEADY_FACTOR * Math.min(...base.samples);
  return isSteady && head.samples.filter((each) => each > limit).length > 1;
}

function findTrend(risen: number, quiet: number): CostTrend {
  if (risen >= CONFIRMING_LOOKS) return 'certain';
  if (quiet > risen) return 'same';
  return risen === 1 ? 'possible' : 'likely';
}
