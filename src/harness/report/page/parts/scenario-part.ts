// A scenario on the page. Its first screen has the figures, and then the findings or the table of requests.

import { reasonsOf } from '../../text/verdict/reasons.ts';
import { operationNoun, subjectNoun } from '../../text/figures/figure-row.ts';
import { asRequests } from '../../text/figures/request-view.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { StatementTexts } from '../calls/statement-texts.ts';
import { callsPart } from '../calls/calls-part.ts';
import { anchorOf, scenarioId, type Stop } from '../html/anchors.ts';
import type { ChartData } from '../client/chart-data.ts';
import { findingsPart, hasTrouble, openQuestionPart } from './findings-part.ts';
import { ownMetricsPart } from './flow-parts.ts';
import { headlinePart } from './headline-part.ts';
import { byteCharts } from '../charts/traffic-charts.ts';
import { heatMapPart } from '../charts/heat-map.ts';
import { keyFigures } from './key-figures.ts';
import { type Markup, markup, type Part, isEmpty } from '../html/markup.ts';
import { memberMetricsPart } from './member-metrics-part.ts';
import { operationsPart } from '../charts/operation-charts.ts';
import { stopList, unaskedPart } from './overview.ts';
import { profilePart } from './profile-part.ts';
import { resourcePart } from './resource-part.ts';
import { failedRequestPart, nameRequestPart, requestPart, TITLES } from './request-part.ts';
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
import { pathPart, type ShownTraces, shownTraces, tracePart } from '../traces/trace-part.ts';
import { violationPart } from './violation-part.ts';
import { ledgerPart } from '../calls/ledger-part.ts';
import { growthPart } from '../calls/growth-part.ts';
import { blockParts, sectionPart } from '../html/page-renderer.ts';
import { checkSection } from '../../text/sections/checks.ts';
import { describeSetting, totalSection } from '../../text/sections/totals.ts';
import { costSection } from '../../text/sections/costs.ts';
import { diskSection } from '../../text/sections/disks.ts';
import { errorSection } from '../../text/sections/errors.ts';
import { faultSection } from '../../text/sections/faults.ts';
import { generatorSection } from '../../text/sections/generator.ts';
import { latencyPart } from './latency-part.ts';
import { loadsTable } from '../../text/figures/loads-table.ts';
import { logSection } from '../../text/sections/logs.ts';
import { memberAlarms, scenarioAlarms } from '../../text/sections/alarms.ts';
import { networkSection } from '../../text/sections/network.ts';
import { maxRateCharts } from '../charts/max-rate-charts.ts';
import { maxRateSection } from '../../text/sections/max-rate.ts';
import { saturationSection } from '../../text/sections/saturation.ts';
import { section } from '../../text/layout/block.ts';
import { thresholdSection } from '../../text/sections/thresholds.ts';
import { withNames } from '../html/phrase-markup.ts';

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
    ['errors', 'Errors', [failedRequestPart(scenario), sectionPart(errorSection(scenario))]],
    ['faults', 'Faults', !isUnderWay && sectionPart(faultSection(scenario))],
    ['costs', 'Costs', sectionPart(costSection(scenario))],
    ['logs', 'Logs', sectionPart(logSection(scenario), { link })],
    ['resources', 'Resources', resourcePart(scenario, context)],
    ['profile', 'Profiles', profilePart(scenario, link, context.number)],
    ['saturation', 'Saturation', kneePart(scenario, context)],
    ['thresholds', 'Thresholds', sectionPart(thresholdSection(scenario))],
    ['checks', 'Checks', sectionPart(checkSection(scenario), { link })],
    ['metrics', 'Own metrics', ownMetricsPart(scenario)],
    ['network', 'Network', networkPart(scenario, context)],
    ['operations', subjectNoun(scenario) === 'request' ? 'By request' : 'By operation', operationsPart(scenario, context)],
    ['iterations', TITLES[operationNoun(scenario)], iterationPart(scenario, context, traces.kept)],
    ['latency', 'Latency', [heatMapSection(requests, context), latencyPart(scenario), percentilePart(requests, context)]],
    ['members', 'Service metrics', memberMetricsPart(scenario, context)],
    ['disks', 'Disks', sectionPart(diskSection(scenario), { charts: drawn(fsyncCharts(scenario, context.group), context) })],
    ['traces', 'Traces', tracePart(scenario, link, context.traces, traces)],
    ['instrument', 'Load generator', !isUnderWay && instrumentPart(scenario, context)],
    [
      'totals',
      'Totals',
      [
        sectionPart(totalSection(scenario)),
        blockParts([describeSetting(scenario)]),
        sectionPart(section('loads', [loadsTable(scenario)])),
        !isUnderWay && unaskedPart(scenario),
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
  // The answer of a search comes before the figures of its last try.
  const search = card('max-rate', maxRatePart(scenario, context));
  if (search !== undefined) tableSections.unshift(['max-rate', 'Highest rate', search]);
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
${blockParts(memberAlarms(scenario))}
${!isUnderWay && blockParts(scenarioAlarms(scenario))}
${search}${keyFigures(scenario)}
${isTableFirst ? [table, lead] : [lead, table]}
${!isStoryFirst && card('story', story)}
${cards}</section>`;
  return { html, stops };
}

/** Shows the effect of the faults, and which requests failed or were slow. */
function storyPart(scenario: ScenarioResult): Part {
  // A run without trouble needs no sentence that the cause of its slowest requests is unknown.
  const reasons = reasonsOf(scenario, hasTrouble(scenario) ? [] : ['unexplained slowness']);
  const phases = scenario.faults.length > 0 && headlinePart(scenario);
  if (reasons.length === 0 && isEmpty(phases)) return undefined;
  return markup`<h3>What happened</h3><ul class="story">${reasons.map((sentence) => markup`<li>${withNames(sentence)}</li>`)}</ul>${phases}`;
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

function networkPart(scenario: ScenarioResult, context: ScenarioContext): Part {
  if (scenario.network?.some((load) => load.bytesSent + load.bytesReceived + load.connections > 0) !== true) return undefined;
  const charts = drawn(byteCharts(scenario, pointsOf(scenario, context.mostPoints), context.group), context, 'bytes a second');
  return sectionPart(networkSection(scenario), { charts });
}

function maxRatePart(scenario: ScenarioResult, context: ScenarioContext): Part {
  const { maxRate } = scenario;
  return maxRate && sectionPart(maxRateSection(scenario), { charts: drawn(maxRateCharts(maxRate), context) });
}

function kneePart(scenario: ScenarioResult, context: ScenarioContext): Part {
  const { saturation } = scenario;
  return saturation && sectionPart(saturationSection(scenario), { charts: drawn(saturationCharts(saturation), context) });
}

function instrumentPart(scenario: ScenarioResult, context: ScenarioContext): Part {
  if (scenario.totals.started === 0) return undefined;
  const charts = drawn(instrumentCharts(scenario, pointsOf(scenario, context.mostPoints), context.group), context);
  return sectionPart({ ...generatorSection(scenario), subtitle: 'whether Windtunnel itself sent the load on time' }, { charts });
}

function repeatPart({ configuration }: ScenarioResult, again: string): Markup {
  return markup`<section class="part"><h3>Repeat</h3>
<p><code>${again}</code> <span class="note">repeats the run with the same arrivals, operations, keys and fault targets</span></p>
<details><summary>Configuration as it ran</summary><pre tabindex="0" role="region" aria-label="Configuration">${JSON.stringify(configuration, null, 2)}</pre></details></section>`;
}
