// The matrix on the page of `windtunnel resilience`.

import type { MatrixRow, Resilience } from '../../result/documents/resilience.ts';
import { markup, type Part } from './html/markup.ts';
import {
  type MatrixLinks,
  describeFailureTest,
  matrixHeadings,
  matrixTable,
  turnedMatrix,
} from '../text/blocks/resilience-matrix.ts';
import { blockParts, blockTable } from './html/page-renderer.ts';
import { phraseMarkup } from './html/phrase-markup.ts';

/** With more operations, each gets a line instead of a column. */
const MAX_COLUMNS = 5;

export function matrixPart(result: Resilience, links: MatrixLinks): Part {
  if (matrixHeadings(result).length > MAX_COLUMNS)
    return [
      ...[...Map.groupBy(result.rows, ({ subject }) => subject)].map(([subject, rows]) =>
        turnedPart(result, subject, rows, links),
      ),
      markup`<p class="note">Click a number to see its finding. A question mark means that the failure test is undecided, or the request was not sent.</p>`,
    ];
  const matrix = matrixTable(result, { repeatsSubjects: true });
  const chartColumn = {
    at: matrix.columns.length,
    head: 'evidence',
    charts: result.rows.map((row) => phraseMarkup(links.toRuns(row))),
  };
  return markup`<div class="matrix">${blockTable('What each operation did in each failure', matrix, { chartColumn, wrapsRows: true })}</div>`;
}

/** Shows the rows of one dependency as columns, with one word in each cell. The whole texts follow, folded. */
function turnedPart(result: Resilience, subject: string, rows: readonly MatrixRow[], links: MatrixLinks): Part {
  const details = blockParts(rows.flatMap((row) => describeFailureTest(result, row, links)));
  return markup`<div class="matrix turned"><h3>${subject}</h3>${blockTable(`What each operation did in each failure of ${subject}`, turnedMatrix(result, rows, links))}
<details><summary>Times and runs of each failure</summary>${details}</details></div>`;
}
