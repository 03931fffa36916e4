// Aligns the cells of a table for the terminal.

import { plain } from '../../../../runtime/plain-text.ts';
import { type Column, type MarkedCell, type Table, asMarkedCell, selectColumns } from './block.ts';
import { nameTable } from './name-table.ts';
import type { Phrase } from './phrase.ts';
import { paintWith, safeText, wrapAfter } from './terminal-phrase.ts';
import { type Cell, type Style, shownLength, table } from './text.ts';

/** Returns the lines of the headings, and then the lines of each row. */
export function alignRows(whole: Table, style: Style, width: number): string[][] {
  const block = selectColumns(whole, ({ minScreenWidth = 0 }) => minScreenWidth <= width);
  const { columns, rows, indent = 2, elasticColumn: elastic = 0 } = block;
  if (block.asList === 'wrap') return [[], ...wrapRows(block, style, width)];
  const cells = rows.map((row) => row.cells.map((cell) => paintCell(cell, style)));
  const align = columns.map((column) => (column.align === 'left' ? 'l' : 'r')).join('');
  const layout = { align, indent, width, elastic };
  if (block.asList === 'stack') return [[], ...stackRows(cells, layout)];
  const heads = columns.map(({ head }, at): Cell => ({
    text: head,
    paint: at === 0 && block.isNamed === true ? style.strong : style.faint,
  }));
  if (block.keepsNames === true) return nameTable([heads, ...cells], layout);
  const [head = '', ...lines] = table([heads, ...cells], layout);
  return [[...placeCommonHeads(columns, plain(head)).map(style.faint), head], ...lines.map((line) => [line])];
}

function paintCell(cell: Phrase | MarkedCell, style: Style): Required<Cell> {
  const { text, tone, mark } = asMarkedCell(cell);
  const paint = paintWith(tone, style);
  if (mark === undefined) return { text: safeText(text), paint };
  return {
    text: `${mark.symbol} ${safeText(text)}`.trimEnd(),
    paint: tone === mark.tone ? paint : (shown) => style[mark.tone](mark.symbol) + paint(shown.slice(1)),
  };
}

/** Returns the line in which each common heading ends above its last column, or no line if there is none. */
function placeCommonHeads(columns: readonly Column[], headLine: string): string[] {
  let line = '';
  let end = 0;
  for (const [at, { head, above }] of columns.entries()) {
    end = headLine.indexOf(head, end) + head.length;
    if (above !== undefined && above !== columns[at + 1]?.above) line += above.padStart(end - line.length);
  }
  return line === '' ? [] : [line];
}

function stackRows(
  rows: readonly Cell[][],
  { align, indent, width }: { align: string; indent: number; width: number },
): string[][] {
  const lines = table(rows, { align, indent, width: Infinity });
  if (lines.every((line) => shownLength(line) <= width)) return lines.map((line) => [line]);
  return rows.map(([name = '', ...values]) => [
    ...table([[name]], { align: 'l', indent, width }),
    ...table([values], { align: align.slice(1), indent: indent + 4, width }),
  ]);
}

function wrapRows({ columns, rows, indent = 2 }: Table, style: Style, width: number): string[][] {
  const leads = rows.map(({ cells }) => cells.slice(0, -1).map((cell) => paintCell(cell, style)));
  const widths = columns.map(({ minWidth = 0 }, at) =>
    Math.max(minWidth, ...leads.map((cells) => shownLength(cells[at]?.text ?? ''))),
  );
  return leads.map((cells, row) => {
    const padded = cells.map(({ text, paint }, at) => paint(text) + ' '.repeat((widths[at] ?? 0) + 2 - shownLength(text)));
    const painted = ' '.repeat(indent) + padded.join('');
    const lead = plain(painted);
    const { text, tone } = asMarkedCell(rows[row]?.cells.at(-1) ?? '');
    const paint = paintWith(tone, style);
    const [first = lead, ...rest] = wrapAfter(lead, text, width);
    // A very long lead is folded together with the text, and then keeps no colours.
    return [first.startsWith(lead) ? (painted + paint(first.slice(lead.length))).trimEnd() : first, ...rest.map(paint)];
  });
}
