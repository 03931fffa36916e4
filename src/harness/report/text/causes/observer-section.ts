// Table of the cost of tracing, compared with no tracing.

import { medianOf } from '../../../../runtime/median.ts';
import { type ObserverCost, OBSERVER_WORDS, type RatioEstimate } from '../../../result/schema.ts';
import { formatCount, formatShare } from '../../../../runtime/numbers.ts';
import { numberColumn, textColumn, type Section, section } from '../layout/block.ts';

export function observerSection(cost: ObserverCost | undefined): Section {
  if (cost === undefined) return section('observer cost', []);
  const columns = [textColumn(), numberColumn('ok/s'), textColumn('change')];
  const rows = cost.observers.map(({ observer, okPerSecond, toOff }) => [
    OBSERVER_WORDS[observer],
    formatCount(Math.round(medianOf(okPerSecond))),
    changeText(toOff?.okPerSecond),
  ]);
  const confidence = cost.observers.find(({ toOff }) => toOff !== undefined)?.toOff?.okPerSecond.confidence ?? 0;
  const note = `Medians of ${cost.rounds} rounds. Each change compares runs of the same round, with ${formatShare(confidence)} intervals.`;
  return section('observer cost', [{ kind: 'table', columns, rows: rows.map((cells) => ({ cells })), caption: note }], {
    titleIn: 'rule',
  });
}

/** Formats a ratio with its interval, such as '+1.2% (-0.3 to +12)'. */
function changeText(estimate: RatioEstimate | undefined): string {
  if (estimate === undefined) return '';
  const percent = (ratio: number) => {
    const size = Math.abs((ratio - 1) * 100);
    return `${ratio < 1 ? '-' : '+'}${size.toFixed(size < 9.95 ? 1 : 0)}`;
  };
  return `${percent(estimate.ratio)}% (${percent(estimate.low)} to ${percent(estimate.high)})`;
}
