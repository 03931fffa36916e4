// The top of the page: the outcome of the run, and each scenario's verdicts.

import { formatDuration } from '../../runtime/duration.ts';
import { EXIT } from '../../runtime/exit-code.ts';
import { formatBytes } from '../report/numbers.ts';
import { outcomeOf } from '../report/outcome.ts';
import { reasonsOf } from '../report/reasons.ts';
import { commitText } from '../report/summary.ts';
import { type ShownVerdict, verdictsOf } from '../report/verdict-lines.ts';
import type { Run, ScenarioResult } from '../result/schema.ts';
import { headlinePart } from './headline-part.ts';
import { type RunningState, runningBoard } from './live-part.ts';
import { type Markup, markup } from './markup.ts';

/** @param isRunning whether the run is still in progress */
export function pageHeader({ id, profile, startedAt, finishedAt, environment: on }: Run, isRunning: boolean): Markup {
  const facts = [
    ...(profile === undefined ? [] : [`profile ${profile}`]),
    ...(on.git === undefined ? [] : [commitText(on.git)]),
    `${startedAt.slice(0, 19).replace('T', ' ')} UTC`,
    `${isRunning ? 'running for' : 'took'} ${formatDuration(Math.max(0, Date.parse(finishedAt) - Date.parse(startedAt)))}`,
    `${on.cpuModel}, ${on.cores} ${on.cores === 1 ? 'core' : 'cores'}, ${formatBytes(on.memoryBytes)}`,
    `node ${on.nodeVersion}`,
  ];
  return markup`<header class="page"><h1><span>Windtunnel</span> ${id}</h1>
<ul class="facts">${facts.map((fact) => markup`<li>${fact}</li>`)}</ul></header>`;
}

export function navigation({ scenarios, microbenchmarks }: Run): Markup {
  const links = [
    ['verdicts', 'Verdicts'],
    ...scenarios.map(({ name }, at) => [scenarioId(at), name] as const),
    ...(microbenchmarks.length > 0 ? [['microbenchmarks', 'Microbenchmarks'] as const] : []),
    ['run', 'Run'],
  ] as const;
  return markup`<nav aria-label="Parts of this report"><ul>${links.map(([target, name]) => markup`<li><a href="${`#${target}`}">${name}</a></li>`)}</ul></nav>`;
}

/** Uses the number, because scenarios may have equal names. */
export function scenarioId(at: number): string {
  return `scenario-${at + 1}`;
}

export function checksId(at: number): string {
  return `${scenarioId(at)}-checks`;
}

/** @param running absent after the run has ended */
export function verdictBoard(run: Run, running: RunningState | undefined): Markup {
  const { scenarios } = run;
  const judged = running?.isUnderWay === true ? scenarios.length - 1 : scenarios.length;
  return markup`<section id="verdicts" aria-labelledby="verdicts-title"><h2 id="verdicts-title" class="unseen">Verdicts</h2>
${running === undefined ? outcome(run) : runningBoard(running)}
${scenarios.map((scenario, at) => (at < judged ? verdictRow(scenario, at) : rowUnderWay(scenario, at)))}</section>`;
}

function outcome(run: Run): Markup {
  const { passed, words, reasons } = outcomeOf(run);
  const { exit, status } = run;
  return markup`<div class="outcome ${passed ? 'good' : 'bad'}"><p><strong>${passed ? '✓' : '✗'} ${words}</strong> <span class="note whole">exit code ${exit.code}</span></p>
${reasons.length > 0 && markup`<ul>${reasons.map((reason) => markup`<li>${reason}</li>`)}</ul>`}
${run.unfinished === true && markup`<p>Unfinished: the run was killed, or still goes on. This is what it had measured.</p>`}
${status === 'interrupted' && exit.code !== EXIT.interrupted && markup`<p>Interrupted: this is what had been measured until then.</p>`}</div>`;
}

function rowUnderWay(scenario: ScenarioResult, at: number): Markup {
  return markup`<article class="verdicts"><h3><a href="${`#${scenarioId(at)}`}">${scenario.name}</a></h3>
<div class="numbers">${headlinePart(scenario)}</div>
<p class="note">under way: the verdicts come when its load has ended and its answers have been checked</p></article>`;
}

function verdictRow(scenario: ScenarioResult, at: number): Markup {
  const reasons = reasonsOf(scenario);
  return markup`<article class="verdicts"><h3><a href="${`#${scenarioId(at)}`}">${scenario.name}</a></h3>
<div class="numbers">${reasons.length > 0 && markup`<ul>${reasons.map((sentence) => markup`<li>${sentence}</li>`)}</ul>`}
${headlinePart(scenario)}</div>
<dl>${verdictsOf(scenario).map((verdict) => verdictCell(verdict, at))}</dl></article>`;
}

/** Links a violation to its explanation. */
function verdictCell({ question, verdict, symbol, mood, words }: ShownVerdict, at: number): Markup {
  const shown = verdict === 'violated' ? markup`<a href="${`#${checksId(at)}`}">${verdict}</a>` : verdict;
  return markup`<div class="${mood}"><dt>${question}</dt><dd><strong><span aria-hidden="true">${symbol}</span> ${shown}</strong><span class="note">${words}</span></dd></div>`;
}
