// Describes the changes of level in a history, and sums them up.

import { plural } from '../../../../runtime/numbers.ts';
import { compareStep, judgeStep, levelsAround } from '../../../compare/trends/regressions.ts';
import { findJump } from '../../../compare/trends/jump.ts';
import { type Trend, trendName, type Trends } from '../../../result/documents/trends.ts';
import { type Opening, openWithVerdict } from './answers.ts';
import { type Change, QUANTITY_WORDS } from './change.ts';
import { describeRow } from './describe-row.ts';
import type { StepRow } from '../../../result/documents/recorded-rows.ts';

const RECENT_RISE = { verdict: 'slower', isRecent: true } as const;

/** Returns the changes of level, and the jumps in the latest results. With --since, earlier changes are folded. */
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
  const jump = findJump(trend);
  return jump === undefined ? steps : [...steps, jump.at];
}

export function findLatestJump(trend: Trend): Change[] {
  const jump = findJump(trend);
  if (jump === undefined) return [];
  const { at, base, head, reason } = jump;
  const later = trend.points.length - at;
  const note = `only the latest ${later === 1 ? 'result shows' : `${later} results show`} it`;
  return [describeStep(trend, at, { base, head, ...RECENT_RISE }, reason === undefined ? note : `${note}, ${reason}`)];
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
