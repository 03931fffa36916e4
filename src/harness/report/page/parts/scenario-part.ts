// A scenario on the page. Its first screen has the figures, and then the findings or the table of requests.

import { formatDuration } from '../../../../runtime/duration.ts';
import { mostFrequentFailure } from '../../text/figures/failures.ts';
import { noSuccessWords } from '../../text/figures/loads-table.ts';
import { formatCount, formatRate } from '../../../../runtime/numbers.ts';
import { describeWarnings } from '../../text/verdict/reason-sentences.ts';
import { reasonsOf } from '../../text/verdict/reasons.ts';
import { boundOfLosses, loadsWithoutSuccess } from '../../../result/evidence.ts';
import { redirectedLoads } from '../../text/figures/redirects.ts';
import { conditionWords } from '../../text/scenario-sections.ts';
import { operationNoun, subjectNoun } from '../../text/figures/figure-row.ts';
import { asRequests } from '../../text/figures/request-view.ts';
import { unsteadyLoads, warmUpWords } from '../../text/figures/steadiness.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { StatementTexts } from '../calls/statement-texts.ts';
import { callsPart } from '../calls/calls-part.ts';
import { anchorOf, scenarioId, type Stop } from '../html/anchors.ts';
import type { ChartData } from '../client/chart-data.ts';
import { checkPart } from './check-part.ts';
import { memberFailurePart, diskPart } from './disk-part.ts';
import { faultPart } from './fault-part.ts';
import { findingsPart, hasTrouble, openQuestionPart, withNames } from './findings-part.ts';
import { ownMetricsPart } from './flow-parts.ts';
import { headlinePart } from './headline-part.ts';
import { heatMapPart } from '../charts/heat-map.ts';
import { keyFigures } from './key-figures.ts';
import { logPart } from './log-part.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { errorPart, instrumentTable, latencyPart, loadsPart, saturationPart, thresholdPart } from './measurement-parts.ts';
import { memberMetricsPart } from './member-metrics-part.ts';
import { operationsPart } from '../charts/operation-charts.ts';
import { stopList, unaskedPart } from './overview.ts';
import { profilePart } from './profile-part.ts';
import { resourcePart } from './resource-part.ts';
import { failedRequestPart, nameRequestPart, requestPart, TITLES } from './request-part.ts';
import { networkPart } from './network-part.ts';
import { iterationPart, timePart } from './time-part.ts';
import {
  fsyncCharts,
  instrumentCharts,
  momentsOf,
  percentileCharts,
  pointsOf,
  saturationCharts,
} from '../charts/scenario-charts.ts';
import type { ScenarioContext } from './scenario-context.ts';
import { figures } from '../html/tables.ts';
import { pathPart, type ShownTraces, shownTraces, tracePart } from '../traces/trace-part.ts';
import { violationPart } from './violation-part.ts';
import { describeLinkCost } from '../../text/figures/link-cost.ts';
import { ledgerPart } from '../calls/ledger-part.ts';
import { growthPart } from '../calls/growth-part.ts';
import { warnOfEmptyLists } from '../../text/causes/data-growth.ts';
import { describeOutsideServers } from '../../text/causes/outside-servers.ts';
import { describeConditions } from '../../text/figures/run-conditions.ts';

/** Further warnings are folded, so that the table of routes stays near the top. */
const MAX_WARNINGS = 3;

/** A scenario's HTML, and the sections that it has. */
export interface ScenarioPart {
  readonly html: Markup;
  readonly stops: readonly Stop[];
}

/** A section of the page. `name` is the end of its anchor, and `title` is shown in the navigation. */
type Section = readonly [name: string, title: string, content: Part];

/** Returns the sections that follow the first screen, in order. A section without content is left out. */
function sectionsOf(scenario: ScenarioResult, context: ScenarioContext, traces: ShownTraces): Section[] {
  const { link, isUnderWay } = context;
  const requests = asRequests(scenario);
  return [
    ['growth', 'Growth', growthPart(scenario.dataGrowth)],
    ['calls', 'Calls', callsPart(scenario)],
    ['background', 'Background work', ledgerPart(scenario, context)],
    ['paths', 'Where the time went', pathPart(scenario)],
    ['errors', 'Errors', [failedRequestPart(scenario), errorPart(scenario)]],
    ['faults', 'Faults', !isUnderWay && faultPart(scenario)],
    ['logs', 'Logs', logPart(scenario, link)],
    ['resources', 'Resources', resourcePart(scenario, context)],
    ['profile', 'Profiles', profilePart(scenario, link, context.number)],
    ['saturation', 'Saturation', kneePart(scenario, context)],
    ['thresholds', 'Thresholds', thresholdPart(scenario)],
    ['checks', 'Checks', checkPart(scenario, link)],
    ['metrics', 'Own metrics', ownMetricsPart(scenario)],
    ['network', 'Network', networkPart(scenario, context)],
    ['operations', subjectNoun(scenario) === 'request' ? 'By request' : 'By operation', operationsPart(scenario, context)],
    ['iterations', TITLES[operationNoun(scenario)], iterationPart(scenario, context, traces.kept)],
    ['latency', 'Latency', [heatMapSection(requests, context), latencyPart(scenario), percentilePart(requests, context)]],
    ['members', 'Service metrics', memberMetricsPart(scenario, context)],
    ['disks', 'Disks', diskPart(scenario, drawn(fsyncCharts(scenario, context.group), context))],
    ['traces', 'Traces', tracePart(scenario, link, context.traces, traces)],
    ['instrument', 'Load generator', !isUnderWay && instrumentPart(scenario, context)],
    [
      'totals',
      'Totals',
      [
        scenario.survey?.suite === undefined && totalsPart(scenario),
        loadsPart(scenario),
        !isUnderWay && unaskedPart(scenario, context.number),
        openQuestionPart(scenario),
        repeatPart(scenario, context.again),
      ],
    ],
  ];
}

/** Renders one scenario. If the run has several scenarios (`isAlone` is false), each gets its own list of section links. */
export function scenarioPart(scenario: ScenarioResult, given: Omit<ScenarioContext, 'group'>, isAlone: boolean): ScenarioPart {
  const context = { ...given, group: given.charts.addGroup(momentsOf(scenario)) };
  const { number, link, isUnderWay } = context;
  const id = scenarioId(number);
  const traces = shownTraces(scenario, context.traces);
  const overTime = timePart(scenario, context, traces.kept);
  const card = (name: string, content: Part): Markup | undefined =>
    isEmpty(content) ? undefined : markup`<div class="card" id="${anchorOf(number, name)}">${content}</div>`;
  const sections = sectionsOf(scenario, context, traces).filter(([, , content]) => !isEmpty(content));
  const cards = markup`${sections.map(([name, , content]) => card(name, content))}`;
  const table = card(
    'requests',
    requestPart(scenario, isUnderWay ? undefined : new StatementTexts(anchorOf(number, 'statement'))),
  );
  const tableSections: Section[] = table === undefined ? [] : [['requests', nameRequestPart(scenario), table]];
  const stops = [...tableSections, ...sections].map(([name, title]): Stop => [anchorOf(number, name), title]);
  // Look for the id in the HTML. Text from the run cannot match, because its quotation marks are escaped.
  const findings = findingsPart(scenario, number, (target) => cards.text.includes(` id="${target}"`));
  // Without a fault or a finding, the story only sums up the sections below. It then follows the table and the charts.
  const story = storyPart(scenario);
  const isStoryFirst = scenario.faults.length > 0 || !isEmpty(findings);
  const aside = [card('violation', violationPart(scenario, link)), card('findings', [findings, isStoryFirst && story])];
  const lead = markup`<div class="lead">${!isEmpty(aside) && markup`<div class="aside">${aside}</div>`}${card('time', overTime)}</div>`;
  // The rows of surveyed routes show their findings, so only a fault or a violation comes before them.
  const isTableFirst = isEmpty(aside) || (scenario.survey !== undefined && scenario.faults.length === 0 && isEmpty(aside[0]));
  const html = markup`<section id="${id}" class="scenario" aria-labelledby="${`${id}-title`}"><div class="title"><h2 id="${`${id}-title`}">${scenario.name}</h2>
<p class="description">${scenario.description}</p></div>
${!isAlone && stopList(stops)}
${memberFailurePart(scenario)}
${!isUnderWay && alarms(scenario)}
${keyFigures(scenario)}
${isTableFirst ? [table, lead] : [lead, table]}
${!isStoryFirst && card('story', story)}
${cards}</section>`;
  return { html, stops };
}

function isEmpty(content: Part): boolean {
  return markup`${content}`.text === '';
}

/** Shows the effect of the faults, and which requests failed or were slow. */
function storyPart(scenario: ScenarioResult): Part {
  // A run without trouble needs no sentence that the cause of its slowest requests is unknown.
  const reasons = reasonsOf(scenario, hasTrouble(scenario) ? [] : ['unexplained slowness']);
  const phases = scenario.faults.length > 0 && headlinePart(scenario);
  if (reasons.length === 0 && isEmpty(phases)) return undefined;
  return markup`<h3>What happened</h3><ul class="story">${reasons.map((sentence) => markup`<li>${withNames(sentence)}</li>`)}</ul>${phases}`;
}

function alarms(scenario: ScenarioResult): Part {
  const { status, statusReason, invalid } = scenario;
  const notes = [...describeOutsideServers(scenario), ...warnOfEmptyLists(scenario), ...(scenario.notes ?? [])];
  const warnings = [...describeConditions(scenario), ...describeWarnings(scenario)].map(
    (sentence) => markup`<div class="alarm doubtful" role="note"><p><strong>warning</strong> ${withNames(sentence)}</p></div>`,
  );
  const unsteady = unsteadyLoads(scenario);
  return [
    // If only the thresholds of a k6 script count, a warning below says the same.
    scenario.script?.onlyThresholds !== true &&
      loadsWithoutSuccess(scenario).map((silent) => {
        const why = mostFrequentFailure(scenario, silent.load);
        return markup`<div class="alarm" role="note"><p><strong>failed</strong> ${noSuccessWords(silent, scenario)}</p>${why !== undefined && markup`<p>${why}</p>`}</div>`;
      }),
    status !== 'complete' &&
      markup`<div class="alarm" role="note"><p><strong>${status}</strong> not all of this scenario was run</p>${statusReason !== undefined && reasonParts(statusReason)}</div>`,
    invalid.length > 0 &&
      markup`<div class="alarm" role="note"><p><strong>invalid</strong> do not use the numbers of this scenario:</p><ul>${invalid.map((reason) => markup`<li>${reason}</li>`)}</ul></div>`,
    warnings.slice(0, MAX_WARNINGS),
    warnings.length > MAX_WARNINGS &&
      markup`<details><summary class="note">${warnings.length - MAX_WARNINGS} more</summary>${warnings.slice(MAX_WARNINGS)}</details>`,
    notes.length > 0 &&
      markup`<div class="alarm doubtful" role="note"><p><strong>notes</strong> on what was not seen or kept:</p><ul>${notes.map((note) => markup`<li>${note}</li>`)}</ul></div>`,
    describeLinkCost(scenario).map(
      (sentence) => markup`<div class="alarm doubtful" role="note"><p><strong>overhead</strong> ${sentence}</p></div>`,
    ),
    redirectedLoads(scenario).map(
      (sentence) => markup`<div class="alarm doubtful" role="note"><p><strong>redirected</strong> ${sentence}</p></div>`,
    ),
    unsteady.length > 0 &&
      markup`<div class="alarm doubtful" role="note"><p><strong>not steady</strong> response times drifted, so the figures depend on the length of the run:</p><ul>${unsteady.map((sentence) => markup`<li>${sentence}</li>`)}</ul></div>`,
  ];
}

function totalsPart(scenario: ScenarioResult): Markup {
  const { totals, target, nodes, seed, durationMs, operationsLost: lost } = scenario;
  const doubtful = (count: number) => (count > 0 ? 'doubtful' : '');
  const conditions = conditionWords(totals);
  return markup`<section class="part"><h3>Totals${operationNoun(scenario) === 'iteration' && ' of iterations'}</h3>${figures([
    ['ok per second', formatRate(totals.okPerSecond)],
    ['scheduled', formatCount(totals.scheduled)],
    ['started', formatCount(totals.started)],
    ['ok', formatCount(totals.ok)],
    ['fail', formatCount(totals.fail)],
    ['info, maybe applied', formatCount(totals.info), doubtful(totals.info)],
    ['dropped', formatCount(totals.dropped), doubtful(totals.dropped)],
    [
      'operations lost',
      lost === undefined ? undefined : `${boundOfLosses(scenario.checks)}${formatCount(lost)}`,
      lost === 0 ? '' : 'bad',
    ],
    ['duration', formatDuration(durationMs)],
    ['warm-up', warmUpWords(scenario)],
    ['instances', nodes.length === 0 ? undefined : String(nodes.length)],
    ['system', scenario.memberNetwork === 'private' ? `${target}, on a private network` : target],
    ['seed', String(seed)],
  ])}${conditions !== undefined && markup`<p class="note">${conditions}</p>`}</section>`;
}

/**
 * Shows a status reason: its first line as a sentence, and any further lines, which are a program's output, as preformatted text.
 */
function reasonParts(reason: string): Markup {
  const [sentence, ...output] = reason.split('\n');
  return markup`<p>${sentence}</p>${output.length > 0 && markup`<pre tabindex="0" role="region" aria-label="Output">${output.join('\n')}</pre>`}`;
}

function drawn(all: readonly ChartData[], { charts }: ScenarioContext, note?: string): Markup[] {
  return all.map((chart) => charts.add(chart, note));
}

/** Small charts, side by side. Absent without any. */
function gallery(heading: Part, charts: readonly Markup[]): Part {
  return charts.length > 0 && markup`<section class="part"><h3>${heading}</h3><div class="columns">${charts}</div></section>`;
}

function heatMapSection(scenario: ScenarioResult, { charts, group, mostPoints }: ScenarioContext): Part {
  const map = heatMapPart(scenario, charts, group, mostPoints);
  return !isEmpty(map) && markup`<section class="part"><h3>Spread over time</h3>${map}</section>`;
}

function percentilePart(scenario: ScenarioResult, context: ScenarioContext): Part {
  return gallery('Percentiles', drawn(percentileCharts(scenario), context, 'of what succeeded'));
}

function kneePart({ saturation }: ScenarioResult, context: ScenarioContext): Part {
  return saturation && saturationPart(saturation, drawn(saturationCharts(saturation), context));
}

function instrumentPart(scenario: ScenarioResult, context: ScenarioContext): Part {
  if (scenario.totals.started === 0) return undefined;
  const charts = drawn(instrumentCharts(scenario, pointsOf(scenario, context.mostPoints), context.group), context);
  return markup`<section class="part"><h3>Load generator <span class="note">whether Windtunnel itself sent the load on time</span></h3>
${instrumentTable(scenario.instrument)}<div class="columns">${charts}</div></section>`;
}

function repeatPart({ configuration }: ScenarioResult, again: string): Markup {
  return markup`<section class="part"><h3>Repeat</h3>
<p><code>${again}</code> <span class="note">repeats the run with the same arrivals, operations, keys and fault targets</span></p>
<details><summary>Configuration as it ran</summary><pre tabindex="0" role="region" aria-label="Configuration">${JSON.stringify(configuration, null, 2)}</pre></details></section>`;
}
