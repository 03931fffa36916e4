// The top of the page: the outcome of the run, and each scenario's verdicts.

import { formatDuration } from '../../../../runtime/duration.ts';
import { EXIT } from '../../../../runtime/exit-code.ts';
import { formatBytes, plural } from '../../../../runtime/numbers.ts';
import { outcomeOf } from '../../text/verdict/outcome.ts';
import { type ShownVerdict, verdictsOf } from '../../text/verdict/verdict-lines.ts';
import type { Run, ScenarioResult } from '../../../result/schema.ts';
import { anchorOf, scenarioId, type Stop } from '../html/anchors.ts';
import { KEY_FIGURES, leadingFigures } from './key-figures.ts';
import { type RunningState, runningBoard } from './live-part.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { overloadNote } from './overload-note.ts';
import { describeCoverage } from '../../../verdict/questions.ts';
import { commitText } from '../../text/blocks/run.ts';
import { withNames } from '../html/phrase-markup.ts';

/** Shows the run's id, commit, time and machine. `isRunning` says whether the run is still in progress. */
export function pageHeader({ id, profile, startedAt, finishedAt, environment: on }: Run, isRunning: boolean): Markup {
  const facts = [
    ...(profile === undefined ? [] : [`profile ${profile}`]),
    ...(on.git === undefined ? [] : [commitText(on.git)]),
    `${startedAt.slice(0, 19).replace('T', ' ')} UTC`,
    `${isRunning ? 'running for' : 'took'} ${formatDuration(Math.max(0, Date.parse(finishedAt) - Date.parse(startedAt)))}`,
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

const UNDER_WAY = markup`<p class="note">in progress: the verdicts come when its load has ended and its responses have been checked</p>`;

function outcome(run: Run): Markup {
  const { exit, status, scenarios } = run;
  // If there is only one scenario, leave out the reasons why it is invalid. The scenario's section already starts with them.
  const { passed, words, reasons } = outcomeOf(run, scenarios.length === 1 ? 'invalid' : undefined);
  return outcomeBanner(passed ? 'good' : 'bad', words, exit.code, [
    reasonList(reasons),
    run.questions !== undefined && markup`<p class="note">${describeCoverage(run.questions)}</p>`,
    run.unfinished === true && markup`<p>Unfinished: the run was killed, or is still running. This is what it had measured.</p>`,
    status === 'interrupted' &&
      exit.code !== EXIT.interrupted &&
      markup`<p>Interrupted: this is what had been measured until then.</p>`,
  ]);
}

/** Number of reasons that are shown unfolded. Further ones are folded, so that the figures stay on the first screen. */
const MAX_REASONS = 3;

function reasonList(reasons: readonly string[]): Part {
  const list = (some: readonly string[]): Markup =>
    markup`<ul>${some.map((reason) => markup`<li>${withNames(reason)}</li>`)}</ul>`;
  const more = reasons.slice(MAX_REASONS);
  return [
    reasons.length > 0 && list(reasons.slice(0, MAX_REASONS)),
    more.length > 0 && markup`<details><summary class="note">${more.length} more</summary>${list(more)}</details>`,
  ];
}

const SYMBOLS = { good: '✓', bad: '✗', doubtful: '!' } as const;

export function outcomeBanner(mood: keyof typeof SYMBOLS, words: string, exitCode: number, below: Part): Markup {
  return markup`<div class="outcome ${mood}"><p><strong><span class="seal">${SYMBOLS[mood]}</span> ${words}</strong> <span class="note whole">exit code ${exitCode}</span></p>
${below}</div>`;
}

/** Name, figures and first finding of one scenario among several. */
function inShort(scenario: ScenarioResult, at: number): Markup {
  const whole = leadingFigures(scenario);
  const [finding] = scenario.diagnosis?.findings ?? [];
  return markup`<div><h3><a href="${`#${scenarioId(at)}`}">${scenario.name}</a></h3>
<ul class="brief">${KEY_FIGURES.map(({ name, text }) => markup`<li><span class="note">${name}</span> <strong>${text(whole)}</strong></li>`)}</ul>
${finding !== undefined && markup`<p>${finding.headline ?? withNames(finding.sentence)}</p>`}</div>`;
}

/** Whether the verdict belongs at the top of the page. Verdicts that are 'unchecked' or 'partial' do not. */
function isAsked({ mood }: ShownVerdict): boolean {
  return mood !== 'faint';
}

function verdictList(scenario: ScenarioResult, at: number): Markup {
  const asked = verdictsOf(scenario).filter(isAsked);
  return markup`<dl class="answers">${asked.map((verdict) => verdictCell(verdict, at))}</dl>`;
}

/** The verdicts that the top of the page leaves out, with the reason why each was not decided. */
export function unaskedPart(scenario: ScenarioResult, at: number): Part {
  const open = verdictsOf(scenario).filter((verdict) => !isAsked(verdict));
  if (open.length === 0) return undefined;
  return markup`<section class="part"><h3>Not judged</h3><dl class="answers">${open.map((verdict) => verdictCell(verdict, at))}</dl></section>`;
}

/** Shows one verdict with its explanation. The verdict `violated` links to the drawing of the violation. */
function verdictCell({ question, verdict, symbol, mood, words }: ShownVerdict, at: number): Markup {
  const shown = verdict === 'violated' ? markup`<a href="${`#${anchorOf(at, 'violation')}`}">${verdict}</a>` : verdict;
  return markup`<div class="${mood}"><dt>${question}</dt><dd><strong><span aria-hidden="true">${symbol}</span> ${shown}</strong> <span class="note">${withNames(words)}</span></dd></div>`;
}
