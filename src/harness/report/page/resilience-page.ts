// The page of `windtunnel resilience`: the matrix with a link to each run, and the weaknesses.

import type { MatrixRow, Resilience, Weakness } from '../../result/documents/resilience.ts';
import { caveatBlocks, groupDetails, resilienceFacts, resilienceOutcome } from '../text/blocks/resilience.ts';
import { groupWeaknesses, HARM_TEXTS, type WeaknessGroup } from '../text/blocks/weakness-groups.ts';
import { plainDeep } from '../text/layout/text.ts';
import { ChartPlaces } from './charts/chart-places.ts';
import { renderDocument } from './html/document.ts';
import { type Markup, markup, type Part } from './html/markup.ts';
import { matrixPart } from './resilience-matrix.ts';
import { withNames } from './html/phrase-markup.ts';
import { type Phrase, quoteLink, series } from '../text/layout/phrase.ts';
import { blockParts, outcomeBanner } from './html/page-renderer.ts';
import { coverageBlocks } from '../text/blocks/coverage.ts';
import { emphasise } from './html/cell-markup.ts';

/**
 * Text from the result cannot become markup or script.
 * @param folder path of the result's folder, relative to the page
 * @param runPage name of the page in the folder of a run
 * @param pageFolder name of the page's own folder, in which its links work
 */
export function renderResiliencePage(original: Resilience, folder: string, runPage: string, pageFolder?: string): string {
  const result = plainDeep(original);
  const toHref = (path: string): string =>
    `./${[...folder.split('/'), ...path.split('/')].filter(Boolean).map(encodeURIComponent).join('/')}`;
  const link = (path: string, text: Part): Markup => markup`<a href="${toHref(path)}">${text}</a>`;
  const runLinks = ({ runs, links = [] }: MatrixRow): Phrase =>
    series([
      ...runs.toReversed().map((run) => quoteLink(run.replace(/.*\/run-/, 'run '), toHref(`${run}/${runPage}`))),
      ...links.filter(({ url }) => /^https?:\/\//.test(url)).map(({ name, url }) => quoteLink(name, url)),
    ]);
  const state = result.status === 'running' ? 'still running' : undefined;
  const banner = outcomeBanner(resilienceOutcome(result), blockParts(coverageBlocks(result.questions)), state);
  const groups = groupWeaknesses(result);
  const numberOf = (weakness: Weakness): number => groups.findIndex(({ all }) => all.includes(weakness)) + 1;
  const summary = groups.map(
    (group, at) => markup`<li><a href="#finding-${at + 1}">${nameGroup(group)}</a>: ${withNames(group.first.sentence)}</li>`,
  );
  const body = markup`<header class="page"><h1><span>Windtunnel</span> Resilience of ${result.scenario}</h1>
<ul class="facts">${[result.id, ...resilienceFacts(result)].map((fact) => markup`<li>${fact}</li>`)}</ul></header>
<main id="matrix">
<div class="board one">${banner}</div>
<section><h2>Failure tests</h2>
${groups.length > 1 && markup`<ol aria-label="Findings, the most harmful first">${summary}</ol>`}
${result.rows.length > 0 && matrixPart(result, { toRuns: runLinks, numberOf })}
<p class="note">Each failure ran on a fresh system. A quick error does not count as a weakness while a required dependency fails. Times with an arrow are the medians before and during the failure. ${result.survey !== undefined && markup`The dependencies were found in ${link(`${result.survey}/${runPage}`, 'a healthy run')}.`}</p>
${blockParts(caveatBlocks(result))}</section>
${groups.map((group, at) => weaknessPart(group, at + 1, toHref))}
</main>`.text;
  return renderDocument(
    { title: `Resilience of ${result.scenario} · Windtunnel`, body, data: { ...new ChartPlaces().data, folder: pageFolder } },
    { skipTo: { id: 'matrix', name: 'the matrix' } },
  );
}

function weaknessPart(group: WeaknessGroup, number: number, toHref: (path: string) => string): Markup {
  const { first } = group;
  const title = emphasise(
    `${first.isAccepted ? '!' : '✗'} ${number}. ${nameGroup(group)}`,
    first.isAccepted ? 'doubtful' : 'bad',
  );
  return markup`<section class="weakness" id="finding-${number}"><h2>${title} <span class="note">${first.harm && HARM_TEXTS[first.harm]}</span></h2>
${blockParts([groupDetails(group, toHref)])}</section>`;
}

function nameGroup({ first }: WeaknessGroup): string {
  return `${first.kind}${first.isAccepted ? ' (accepted)' : ''}`;
}
