// The matrix on the page of `windtunnel resilience`.

import type { MatrixCell, MatrixRow, Resilience, Weakness } from '../../result/documents/resilience.ts';
import { cellText, matrixCells, matrixHeadings, rowMark, type ShownCell } from '../text/blocks/resilience.ts';
import { markup, type Part } from './html/markup.ts';
import { dataTable } from './html/tables.ts';

export interface MatrixLinks {
  toRuns(row: MatrixRow): Part;
  /** Returns the number of the finding that has this weakness. */
  numberOf(weakness: Weakness): number;
}

/** With more operations, each gets a line instead of a column. */
const MAX_COLUMNS = 5;
const MOODS: Readonly<Record<ShownCell['mark'], string>> = { '': '', '✓': 'good', '✗': 'bad', '!': 'doubtful', '?': 'doubtful' };
const WORDS: Readonly<Record<MatrixCell['state'], string>> = {
  ok: 'ok',
  slower: 'slower',
  fails: 'fails',
  weak: '✗',
  unknown: '?',
};

export function matrixPart(result: Resilience, links: MatrixLinks): Part {
  const headings = matrixHeadings(result);
  if (headings.length > MAX_COLUMNS)
    return [
      ...[...Map.groupBy(result.rows, ({ subject }) => subject)].map(([subject, rows]) =>
        turnedPart(result, subject, rows, links),
      ),
      markup`<p class="note">Click a number to see its finding. A question mark means that the failure was not tested, or the request was not sent.</p>`,
    ];
  const rows = result.rows.map((row) => ({
    cells: [row.subject, markedRow(row), ...matrixCells(result, row).map(marked), links.toRuns(row)],
  }));
  const columns = ['dependency', 'failure', ...headings, 'evidence'].map((head) => ({ head }));
  return markup`<div class="matrix">${dataTable('What each operation did in each failure', columns, rows)}</div>`;
}

/** Shows the rows of one dependency as columns, with one word in each cell. The whole texts follow, folded. */
function turnedPart(result: Resilience, subject: string, rows: readonly MatrixRow[], links: MatrixLinks): Part {
  const headings = matrixHeadings(result);
  const shown = rows.map((row) => ({ row, cells: matrixCells(result, row) }));
  const lines = [
    { cells: ['verdict', ...rows.map((row) => marked({ mark: rowMark(row), text: '' }))] },
    ...headings.map((heading, at) => ({
      cells: [heading, ...shown.map(({ row, cells }) => briefCell(row, result.operations[at], cells[at] as ShownCell, links))],
    })),
  ];
  const columns = ['operation', ...rows.map(({ failure }) => failure)].map((head) => ({ head }));
  const details = shown.map(({ row, cells }) => {
    const items = cells.map(
      (cell, at) => !['', 'ok'].includes(cell.text) && markup`<li><code>${headings[at]}</code> ${marked(cell)}</li>`,
    );
    return markup`<h4>${markedRow(row)} ${links.toRuns(row)}</h4>${row.outcome !== 'untested' && markup`<ul>${items}</ul>`}`;
  });
  return markup`<div class="matrix turned"><h3>${subject}</h3>${dataTable(`What each operation did in each failure of ${subject}`, columns, lines)}
<details><summary>Times and runs of each failure</summary>${details}</details></div>`;
}

function briefCell(row: MatrixRow, operation: string | undefined, { mark, text }: ShownCell, links: MatrixLinks): Part {
  const numbers = new Set(row.weaknesses.filter((each) => each.operation === operation).map((each) => links.numberOf(each)));
  if (numbers.size > 0)
    return markup`<strong class="${MOODS[mark]}" title="${text}">${mark}${[...numbers].map((number) => markup` <a href="#finding-${number}">${number}</a>`)}</strong>`;
  const state = row.cells.find((cell) => cell.operation === operation)?.state ?? 'unknown';
  return operation !== undefined && markup`<span class="is-${state}" title="${text}">${WORDS[state]}</span>`;
}

function markedRow(row: MatrixRow): Part {
  return marked({ mark: rowMark(row), text: row.failure });
}

export function marked(cell: ShownCell): Part {
  return cell.mark === '' ? cell.text : markup`<strong class="${MOODS[cell.mark]}">${cellText(cell)}</strong>`;
}
