// Renders three or more results for the terminal: the first in its units, the others as ratios.

import type { Comparison, Measurement } from '../../../result/documents/comparison.ts';
import type { ComparisonTextOptions } from './comparison-text.ts';
import { measurementLabel, quantityText, ratioText, sideText } from './comparison-format.ts';
import { plainText } from '../blocks/phrase.ts';
import { changeSentence } from './change.ts';
import { comparisonChanges } from './comparison-changes.ts';
import { nameTable } from '../layout/name-table.ts';
import { type Cell, hang, layoutOf, plainDeep, rule } from '../layout/text.ts';

/** Results that differ by less than a factor of 1.25 are shown only with --all. Stored as a logarithm. */
const CLOSELY = Math.log(1.25);

/** Renders several comparisons in one table. All of them must have the same BASE. */
export function renderSideBySide(comparisons: readonly Comparison[], options: ComparisonTextOptions): string {
  const all = comparisons.map((each) => plainDeep(each));
  const { style, width } = layoutOf(options);
  const rows = rowsOf(all);
  const shown = options.all === true ? rows : rows.filter(({ effect }) => effect > CLOSELY);
  const cells = shown.map(({ label, others }): (Cell | string)[] => [
    label,
    quantityText(others.find((each) => each !== undefined) as Measurement, others.find((each) => each?.base)?.base?.value),
    ...others.map((each): Cell | string => {
      const text = ratioText(each?.corrected ?? each?.ratio);
      if (each?.verdict === 'slower') return { text, paint: style.bad };
      return each?.verdict === 'faster' ? { text, paint: style.good } : text;
    }),
  ]);
  const heads = ['', '1', ...all.map((_, at) => String(at + 2))].map((text) => ({ text, paint: style.faint }));
  const folded = rows.length - shown.length;
  return `\n${[
    ...hang('1  ', sideText((all[0] as Comparison).base), width),
    ...all.flatMap(({ head, machine }, at) =>
      hang(`${at + 2}  `, `${sideText(head)}${machine === undefined ? '' : ` · machine ${ratioText(machine)}`}`, width),
    ),
    '',
    rule('times, as ratios to 1, corrected for the machine', style, width),
    ...nameTable([heads, ...cells], { align: `lr${'r'.repeat(all.length)}`, indent: 2, width }).flat(),
    ...(folded === 0 ? [] : [style.faint(`  ${folded} within a factor of 1.25: --all lists them`)]),
    ...all.flatMap((comparison, at) =>
      comparisonChanges(comparison)
        .filter(({ quantity, direction }) => quantity !== undefined && direction === 'worse')
        .flatMap((change) => hang('  ! ', `${at + 2}: ${plainText(changeSentence(change))}`, width).map(style.bad)),
    ),
    ...all.flatMap(({ exit }, at) =>
      exit.reasons.flatMap((reason) => hang('  ✗ ', `${at + 2}: ${reason}`, width).map(style.bad)),
    ),
  ].join('\n')}\n`;
}

interface Row {
  readonly label: string;
  /** One measurement per comparison. Undefined where nothing was measured. */
  readonly others: readonly (Measurement | undefined)[];
  readonly effect: number;
}

function rowsOf(comparisons: readonly Comparison[]): Row[] {
  const byLabel = comparisons.map(({ measurements }) => new Map(measurements.map((each) => [measurementLabel(each), each])));
  const labels = [...new Set(byLabel.flatMap((each) => [...each.keys()]))];
  return labels
    .map((label) => {
      const others = byLabel.map((each) => each.get(label));
      const effects = others.map((each) => Math.abs(Math.log(each?.corrected ?? each?.ratio ?? 1)));
      return { label, others, effect: Math.max(...effects) };
    })
    .sort((a, b) => b.effect - a.effect);
}
