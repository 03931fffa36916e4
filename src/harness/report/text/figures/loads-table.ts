// Compares the loads of a scenario.

import type { LoadResult, ScenarioResult } from '../../../result/schema.ts';
import { formatCount, formatRate } from '../../../../runtime/numbers.ts';
import { type Cell, type Style, table } from '../layout/text.ts';
import { theLoad } from '../../../result/shown-names.ts';

/** Returns a table with a row for each load. Empty for a single load. */
export function loadsTable({ loads: all = [] }: ScenarioResult, style: Style, width: number): string[] {
  if (all.length < 2) return [];
  const heads = ['ok', 'of', 'failed', 'dropped', 'ok/s'].map((text) => ({ text, paint: style.faint }));
  const rows = all.map(({ load, ok, ended, failed, dropped, okPerSecond }): (Cell | string)[] => [
    { text: load, ...(failed > 0 && { paint: failed === ended ? style.bad : style.doubtful }) },
    formatCount(ok),
    formatCount(ended),
    { text: formatCount(failed), ...(failed > 0 && { paint: style.bad }) },
    { text: formatCount(dropped), ...(dropped > 0 && { paint: style.doubtful }) },
    formatRate(okPerSecond),
  ]);
  return table([[{ text: 'loads', paint: style.strong }, ...heads], ...rows], { align: 'lrrrrr', indent: 2, width });
}

export function noSuccessWords({ load, ended }: Pick<LoadResult, 'load' | 'ended'>): string {
  return ended === 0
    ? `no operation of ${theLoad(load)} ever got a response`
    : `all ${formatCount(ended)} operations of ${theLoad(load)} failed`;
}
