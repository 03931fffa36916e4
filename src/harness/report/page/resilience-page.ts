// The page of `windtunnel resilience`: the matrix with a link to each run, and the weaknesses.

import { piecesOf } from '../../result/parts/findings.ts';
import type { MatrixRow, Resilience, Weakness } from '../../result/documents/resilience.ts';
import {
  cellText,
  groupWeaknesses,
  matrixCells,
  matrixHeadings,
  resilienceFacts,
  resilienceNotes,
  resilienceOutcome,
  rowMark,
  type ShownCell,
  untestedRows,
  type WeaknessGroup,
} from '../text/blocks/resilience.ts';
import { plainDeep } from '../text/layout/text.ts';
import { ChartPlaces } from './charts/chart-places.ts';
import { renderDocument } from './html/document.ts';
import { type Markup, markup, type Part } from './html/markup.ts';
import { dataTable } from './html/tables.ts';

const MOODS: Readonly<Record<ShownCell['mark'], string>> = { '': '', '✓': 'good', '✗': 'bad', '!': 'doubtful', '?': 'doubtful' };

/**
 * Text from the result cannot become markup or script.
 * @param folder path of the result's folder, relative to the page
 * @param runPage name of the page in the folder of a run
 */
export function renderResiliencePage(original: Resilience, folder: string, runPage: string): string {
  const result = plainDeep(original);
  const link = (path: string, text: Part) =>
    markup`<a href="./${[...folder.split('/'), ...path.split('/')].filter(Boolean).map(encodeURIComponent).join('/')}">${text}</a>`;
  const runLinks = ({ runs, links = [] }: MatrixRow) => [
    ...runs.toReversed().map((run, at) => markup`${at > 0 && ', '}${link(`${run}/${runPage}`, run.replace(/.*\/run-/, 'run '))}`),
    ...links.filter(({ url }) => /^https?:\/\//.test(url)).map(({ name, url }) => markup`, <a href="${url}">${name}</a>`),
  ];
  const { symbol, words, exitCode } = resilienceOutcome(result);
  const rows = result.rows.map((row) => ({
    cells: [
      row.subject,
      marked({ mark: rowMark(row), text: row.failure }),
      ...matrixCells(result, row).map(marked),
      runLinks(row),
    ],
  }));
  const columns = ['dependency', 'failure', ...matrixHeadings(result), 'evidence'].map((head) => ({ head }));
  const body = markup`<header class="page"><h1><span>Windtunnel</span> Resilience of ${result.scenario}</h1>
<ul class="facts">${[result.id, ...resilienceFacts(result)].map((fact) => markup`<li>${fact}</li>`)}</ul></header>
<main id="matrix">
<section><h2>${marked({ mark: symbol, text: words })} <span class="note">${result.status === 'running' ? 'still running' : `exit code ${exitCode}`}</span></h2>
${rows.length > 0 && dataTable('What each operation did in each failure', columns, rows)}
<p class="note">Each failure ran on a fresh system. A quick error while a required dependency fails is no weakness. Times with an arrow are medians. ${result.survey !== undefined && markup`The dependencies are those of ${link(`${result.survey}/${runPage}`, 'a healthy run')}.`}</p>
${untestedRows(result).map(({ rows: which, problem }) => markup`<p class="alarm doubtful">${which}: ${withNames(problem)}</p>`)}
${resilienceNotes(result).map((note) => markup`<p class="note">${withNames(note)}</p>`)}</section>
${groupWeaknesses(result).map((group) => weaknessPart(group, link))}
</main>`.text;
  return renderDocument(
    { title: `Resilience of ${result.scenario} · Windtunnel`, body, data: new ChartPlaces().data },
    { skipTo: { id: 'matrix', name: 'the matrix' } },
  );
}

function weaknessPart({ first, rows, all }: WeaknessGroup, link: (path: string, text: Part) => Markup): Markup {
  const entry = (row: MatrixRow, { sentence, evidence, repeat }: Weakness) => markup`<h3>${row.id}</h3>
<p>${withNames(sentence)}</p><ul>${evidence.map((each) => markup`<li>${withNames(each)}</li>`)}</ul>
<p class="note">To repeat it with ${link(repeat.file, 'its scenario')}: <code>${repeat.command}</code></p>`;
  const title = marked({ mark: first.isAccepted ? '!' : '✗', text: `${first.kind}${first.isAccepted ? ' (accepted)' : ''}` });
  return markup`<section><h2>${title}</h2><p><strong>Remedy:</strong> ${first.remedy}</p>
${rows.map((row) => row.weaknesses.filter((each) => all.includes(each)).map((each) => entry(row, each)))}</section>`;
}

function marked(cell: ShownCell): Part {
  return cell.mark === '' ? cell.text : markup`<strong class="${MOODS[cell.mark]}">${cellText(cell)}</strong>`;
}

function withNames(sentence: string): Part {
  return piecesOf(sentence).map(({ text, isName }) => (isName ? markup`<code>${text}</code>` : text));
}
