// The top of the page: the outcome of the run, and each scenario's verdicts.

import { formatDuration } from '../../../../runtime/duration.ts';
import { EXIT } from '../../../../runtime/exit-code.ts';
import { formatBytes, plural } from '../../../../runtime/numbers.ts';
import { outcomeOf } from '../../text/verdict/outcome.ts';
import { type ShownVerdict, verdictsOf, verdictTable } from '../../text/verdict/verdict-lines.ts';
import type { Run, ScenarioResult } from '../../../result/schema.ts';
import { anchorOf, scenarioId, type Stop } from '../html/anchors.ts';
import { KEY_FIGURES, leadingFigures } from './key-figures.ts';
import { type RunningState, runningBoard } from './live-part.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { overloadNote } from './overload-note.ts';
import { commitText, reasonList, runOutcome } from '../../text/blocks/run.ts';
import { blockParts, definitionList, outcomeBanner } from '../html/page-renderer.ts';
import { coverageBlocks } from '../../text/blocks/coverage.ts';
import { phraseMarkup } from '../html/phrase-markup.ts';
import { toHeadline } from '../../text/causes/finding-lines.ts';

/** Shows the run's id, commit, time and machine. `isRunning` says whether the run is still in progress. */
export function pageHeader({ id, profile, startedAt, finishedAt, environment: on }: Run, isRunning: boolean): Markup {
  const length = formatDuration(Math.max(0, Date.parse(finishedAt) - Date.parse(startedAt)));
  const facts = [
    ...(profile === undefined ? [] : [`profile ${profile}`]),
    ...(on.git === undefined ? [] : [commitText(on.git)]),
    `${startedAt.slice(0, 19).replace('T', ' ')} UTC`,
    isRunning ? `after ${length}` : `took ${length}`,
    `${on.cpuModel}, ${plural(on.cores, 'core')}, ${formatBytes(on.memoryBytes)}`,
  ];
  return markup`<header class="page"><h1><span>Windtunnel</span> ${id}</h1>
<ul class="facts">${facts.map((fact) => markup`<li>${fact}</li>`)}</ul></header>`;
}

/** Shows the navigation bar. `ofScenarios` has a link for each scenario, or for each section if there is only one scenario. */
export function navigation({ microbenchmarks }: Run, ofScenarios: readonly Stop[]): Markup {
  const stops: Stop[] = [
    ['verdicts', 'Overview'],
    ...ofScenarios,
    ...(microbenchmarks.length > 0 ? [['microbenchmarks', 'Microbenchmarks'] as const] : []),
    ['run', 'Run'],
  ];
  return markup`<nav aria-label="Parts of this report">${stopList(stops)}</nav>`;
}

export function stopList(stops: readonly Stop[]): Markup {
  return markup`<ul class="stops">${stops.map(([target, name]) => markup`<li><a href="${`#${target}`}">${name}</a></li>`)}</ul>`;
}

/** Shows the run's outcome and each scenario's verdicts. `running` is undefined after the run has ended. */
export function verdictBoard(run: Run, running: RunningState | undefined): Markup {
  const { scenarios } = run;
  const judged = running?.isUnderWay === true ? scenarios.length - 1 : scenarios.length;
  const isOne = scenarios.length === 1;
  return markup`<section id="verdicts" aria-labelledby="verdicts-title"><h2 id="verdicts-title" class="unseen">Verdicts</h2>
<div class="${isOne ? 'board one' : 'board'}">${running === undefined ? outcome(run) : runningBoard(running)}
${scenarios.map((scenario, at) => markup`<article class="verdicts">${!isOne && inShort(scenario, at)}${at < judged ? verdictList(scenario, at) : UNDER_WAY}${overloadNote(scenario)}</article>`)}</div></section>`;
}

const UNDER_WAY = markup`<p class="note while-running">in progress: the verdicts come when its load has ended and its responses have been checked</p>`;

function outcome(run: Run): Markup {
  const { exit, status, scenarios } = run;
  // If there is only one scenario, leave out the reasons why it is invalid. The scenario's section already starts with them.
  const { reasons } = outcomeOf(run, scenarios.length === 1 ? 'invalid' : undefined);
  return outcomeBanner(runOutcome(run), [
    blockParts([reasonList(reasons), ...coverageBlocks(run.questions)]),
    run.unfinished === true && markup`<p>Unfinished: the run was killed, or is still running. This is what it had measured.</p>`,
    status === 'interrupted' &&
      exit.code !== EXIT.interrupted &&
      markup`<p>Interrupted: this is what had been measured until then.</p>`,
  ]);
}

/** Name, figures and first finding of one scenario among several. */
function inShort(scenario: ScenarioResult, at: number): Markup {
  const whole = leadingFigures(scenario);
  const [finding] = scenario.diagnosis?.findings ?? [];
  return markup`<div><h3><a href="${`#${scenarioId(at)}`}">${scenario.name}</a></h3>
<ul class="brief">${KEY_FIGURES.map(({ name, text }) => markup`<li><span class="note">${name}</span> <strong>${text(whole)}</strong></li>`)}</ul>
${finding !== undefined && markup`<p>${phraseMarkup(toHeadline(finding).text)}</p>`}</div>`;
}

/** Whether the verdict belongs at the top of the page. Verdicts that are 'unchecked' or 'partial' do not. */
function isAsked({ mood }: ShownVerdict): boolean {
  return mood !== 'faint';
}

function verdictList(scenario: ScenarioResult, at: number): Markup {
  const asked = verdictsOf(scenario).filter(isAsked);
  return definitionList(verdictTable(asked, `#${anchorOf(at, 'violation')}`));
}

/** The verdicts that the top of the page leaves out, with the reason why each was not decided. */
export function unaskedPart(scenario: ScenarioResult): Part {
  const open = verdictsOf(scenario).filter((verdict) => !isAsked(verdict));
  if (open.length === 0) return undefined;
  return markup`<section class="part"><h3>Other verdicts</h3>${definitionList(verdictTable(open))}</section>`;
}
