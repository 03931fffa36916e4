// Describes the changes of level in a history, and sums them up.

import { medianOf } from '../../../../runtime/median.ts';
import { plural } from '../../../../runtime/numbers.ts';
import { compareStep, judgeStep, levelsAround } from '../../../compare/trends/regressions.ts';
import { findRecentStep } from '../../../compare/trends/plain-step.ts';
import { judgeRecordedCost } from '../../../compare/figures/cost-rule.ts';
import { compareRecorded } from '../../../compare/figures/request-counts.ts';
import { type Trend, trendName, type Trends } from '../../../result/documents/trends.ts';
import { type Opening, openWithVerdict } from './answers.ts';
import { type Change, QUANTITY_WORDS } from './change.ts';
import { describeRow } from './describe-row.ts';
import type { StepRow } from '../../../result/documents/recorded-rows.ts';

const RECENT_RISE = { verdict: 'slower', isRecent: true } as const;

/** Returns the changes of level, and the counts that jumped in the latest result. With --since, earlier changes are folded. */
export function trendChanges({ series, since }: Trends): Change[] {
  return series.flatMap((trend, index) => {
    const steps = (trend.changes ?? []).map(({ at }, change): Change => {
      const [base, head] = levelsAround(trend, change);
      const verdict = judgeStep(trend, change);
      const isGated = since?.regressions.some((each) => each.series === index && each.change === change);
      const step = describeStep(trend, at, { base, head, verdict, isRecent: false }, compareStep(trend, change)?.reason);
      return { ...step, isFolded: !(isGated ?? verdict !== 'same') };
    });
    return [...steps, ...findLatestJump(trend)];
  });
}

/** Returns the positions of the first points after the changes for the worse. */
export function listWorsePoints(trend: Trend): number[] {
  const steps = (trend.changes ?? []).filter((_, change) => judgeStep(trend, change) === 'slower').map(({ at }) => at);
  if (findLatestJump(trend).length === 0) return steps;
  const isTime = trend.cost === undefined && trend.quantity === undefined;
  return [...steps, (isTime ? findRecentStep(trend) : undefined) ?? trend.points.length - 1];
}

/** A test needs three results after a change, but many failures or queries should show at once. */
export function findLatestJump(trend: Trend): Change[] {
  const { quantity, points, cost } = trend;
  if (cost !== undefined) return findCostJump(trend, cost);
  if (quantity === undefined) return findTimeJump(trend);
  if (points.length < 2) return [];
  const { base, head, verdict, reason } = compareRecorded(quantity, points.slice(-2, -1), points.slice(-1));
  if (verdict !== 'slower') return [];
  const note = `only the latest result shows it${reason === undefined ? '' : `, ${reason}`}`;
  return [describeStep(trend, points.length - 1, { base, head, ...RECENT_RISE }, note)];
}

function findTimeJump(trend: Trend): Change[] {
  const at = findRecentStep(trend);
  if (at === undefined) return [];
  const values = trend.points.map(({ value }) => value);
  const levels = { base: medianOf(values.slice(trend.changes?.at(-1)?.at, at)), head: medianOf(values.slice(at)) };
  const later = values.length - at;
  const note = `only the latest ${later === 1 ? 'result shows' : `${later} results show`} it`;
  return [describeStep(trend, at, { ...levels, ...RECENT_RISE }, note)];
}

/** The cost is held against the highest of its earlier results, because the next result may differ as much as they did. */
function findCostJump(trend: Trend, cost: NonNullable<Trend['cost']>): Change[] {
  const earlier = trend.points.slice(trend.changes?.at(-1)?.at ?? 0).map(({ value }) => value);
  const latest = earlier.pop();
  if (latest === undefined || earlier.length === 0 || judgeRecordedCost(cost, Math.max(...earlier), latest) !== 'slower')
    return [];
  const levels = { base: medianOf(earlier), head: latest };
  return [describeStep(trend, trend.points.length - 1, { ...levels, ...RECENT_RISE }, 'only the latest result shows it')];
}

function describeStep(
  trend: Trend,
  at: number,
  step: Pick<StepRow, 'base' | 'head' | 'verdict' | 'isRecent'>,
  note?: string,
): Change {
  const { unit, metric, quantity, points, cost } = trend;
  const figure = quantity === undefined ? '' : QUANTITY_WORDS[quantity].figure;
  const name = trendName({ ...trend, label: trend.label?.replace(new RegExp(` ${figure}$`), '') });
  const since = points[at]?.commit?.slice(0, 7) ?? points[at]?.id ?? '';
  const row: StepRow = {
    type: 'step',
    experiment: name,
    figure,
    metric,
    unit,
    quantity,
    isCost: cost !== undefined,
    since,
    ...step,
  };
  return { ...describeRow(row), name, figure, note, statistics: { since }, isFolded: false };
}

export function trendsOutcome(trends: Trends): Opening {
  return openWithVerdict(trends.questions ?? [], describePass(trends));
}

function describePass(trends: Trends): Omit<Opening, 'exitCode'> {
  const { since, series } = trends;
  const doubt = (words: string) => ({ symbol: '?', mood: 'doubtful', words }) as const;
  if (since?.results === 0) return doubt(`no result was recorded for a commit between ${since.ref} and HEAD`);
  const worse = trendChanges(trends).filter(({ direction, isFolded }) => direction === 'worse' && !isFolded).length;
  const unjudged = since?.withNewSetUp ?? 0;
  const doubts = [
    worse > 0 && `${plural(worse, 'change')} for the worse${since ? ', so far only in the latest results' : ''}`,
    unjudged > 0 &&
      `the newest ${unjudged === 1 ? 'result is' : `${unjudged} results are`} undecided, because the set-up changed: record more results with the new one`,
  ].filter(Boolean);
  if (doubts.length > 0) return doubt(doubts.join('; '));
  const period = since === undefined ? '' : ` since ${since.ref}`;
  const judged = since && since.results - (since.unjudged ?? 0);
  if (judged === 0 || series.every(({ changes }) => changes === undefined))
    return doubt(`too few results to find a change${period}`);
  return {
    symbol: '✓',
    mood: 'good',
    words: `no change for the worse${judged ? ` in ${plural(judged, 'result')}` : ''}${period}`,
  };
}
