// Formats the validation of instruction counting: how often it found added work, and how often it raised a false alarm.

import { formatCount } from '../../../../runtime/numbers.ts';
import { GAP, paragraph, plainTable } from '../layout/block.ts';
import { renderForTerminal } from '../layout/terminal-renderer.ts';

export interface JudgedTry {
  readonly benchmark: string;
  readonly moreWork: number;
  readonly base: readonly number[];
  readonly verdict: 'more' | 'fewer' | 'same' | 'undecided';
  /** The change in instructions, as ln(HEAD / BASE). */
  readonly change: number;
}

const WIDTH = 120;

export function renderCountingTries(all: readonly JudgedTry[]): string {
  const same = (tries: readonly JudgedTry[]) => tries.filter(({ moreWork }) => moreWork === 0);
  const more = (tries: readonly JudgedTry[]) => tries.filter(({ moreWork }) => moreWork > 0);
  const alarms = (tries: readonly JudgedTry[]) => share(same(tries), 'more', 'fewer');
  const found = (tries: readonly JudgedTry[]) => share(more(tries), 'more');
  const heads = ['instructions', 'false alarms', 'same work', 'found', '1 % more work'];
  const rows = [...Map.groupBy(all, ({ benchmark }) => benchmark)].map(([name, tries]) => [
    name,
    formatCount(Math.round(tries[0]?.base[0] ?? 0)),
    alarms(tries),
    range(same(tries)),
    found(tries),
    range(more(tries)),
  ]);
  const totals = `1 % more work was found in ${found(all)} tries. False alarms, either way: ${alarms(all)}. Undecided: ${share(all, 'undecided')}.`;
  return renderForTerminal([plainTable('', heads, rows), GAP, paragraph(totals)], { colour: false, width: WIDTH });
}

function share(tries: readonly JudgedTry[], ...verdicts: readonly JudgedTry['verdict'][]): string {
  return `${tries.filter(({ verdict }) => verdicts.includes(verdict)).length} of ${tries.length}`;
}

function range(tries: readonly JudgedTry[]): string {
  if (tries.length === 0) return '–';
  const changes = tries.map(({ change }) => 100 * Math.expm1(change));
  const text = (change: number) => `${change < 0 ? '' : '+'}${change.toFixed(2)}%`;
  return `${text(Math.min(...changes))} to ${text(Math.max(...changes))}`;
}
