// A scenario on the page, in an engineer's order: can I trust it, what happened, was it right, why?

import { formatDuration } from '../../runtime/duration.ts';
import { mostFrequentFailure } from '../report/failures.ts';
import { noSuccessWords } from '../report/loads-table.ts';
import { formatCount, formatRate } from '../report/numbers.ts';
import { loadsWithoutSuccess } from '../result/evidence.ts';
import { conditionWords } from '../report/scenario-sections.ts';
import { windowWords } from '../report/seconds.ts';
import { unsteadyLoads, warmUpWords } from '../report/steadiness.ts';
import type { KeptTrace, ScenarioResult } from '../result/schema.ts';
import type { ChartPlaces } from './chart-places.ts';
import type { ChartData } from './client/chart-data.ts';
import { checkPart, explanationPart } from './check-part.ts';
import { casualtyPart, diskPart } from './disk-part.ts';
import { faultPart } from './fault-part.ts';
import type { FileLink } from './file-link.ts';
import { heatMapPart } from './heat-map.ts';
import { type Markup, markup, type Part } from './markup.ts';
import { errorPart, instrumentTable, latencyPart, loadsPart, saturationPart, thresholdPart } from './measurement-parts.ts';
import { checksId, scenarioId } from './overview.ts';
import { roleTimeline } from './role-timeline.ts';
import {
  fsyncCharts,
  instrumentCharts,
  memberCharts,
  momentsOf,
  percentileCharts,
  pointsOf,
  saturationCharts,
  timeCharts,
} from './scenario-charts.ts';
import { figures } from './tables.ts';
import { pathPart, shownTraces, tracePart, type TraceContext } from './trace-part.ts';

export interface ScenarioContext {
  /** Index of the scenario in the run. */
  readonly number: number;
  readonly charts: ChartPlaces;
  /** Maximum number of points in a chart over time. Keeps the page of a long run small. */
  readonly mostPoints: number;
  readonly link: FileLink;
  readonly traces: TraceContext;
  /** Command that repeats the scenario. */
  readonly again: string;
  /** Whether the scenario still runs, so that nothing is judged yet. */
  readonly isUnderWay: boolean;
}

export function scenarioPart(scenario: ScenarioResult, context: ScenarioContext): Markup {
  const { name, description } = scenario;
  const id = scenarioId(context.number);
  const traces = shownTraces(scenario, context.traces);
  const charts = chartParts(scenario, context, traces.kept);
  return markup`<section id="${id}" class="scenario" aria-labelledby="${`${id}-title`}"><h2 id="${`${id}-title`}">${name}</h2>
<p class="description">${description}</p>
${casualtyPart(scenario)}
${!context.isUnderWay && alarms(scenario)}
${charts.overTime}
${!context.isUnderWay && faultPart(scenario)}
${charts.disks}
${errorPart(scenario)}
${pathPart(scenario)}
<div class="columns">${thresholdPart(scenario)}${checkPart(scenario, context.link, checksId(context.number))}</div>
${explanationPart(scenario, context.link)}
${totalsPart(scenario)}
${loadsPart(scenario)}
${charts.saturation}
${latencyPart(scenario)}
${charts.percentiles}
${charts.members}
${tracePart(scenario, context.link, context.traces, traces)}
${charts.instrument}
${repeatPart(scenario, context.again)}</section>`;
}

function alarms(scenario: ScenarioResult): Part {
  const { status, statusReason, invalid, notes = [] } = scenario;
  const unsteady = unsteadyLoads(scenario);
  return [
    loadsWithoutSuccess(scenario).map((silent) => {
      const why = mostFrequentFailure(scenario, silent.load);
      return markup`<div class="alarm" role="note"><p><strong>failed</strong> ${noSuccessWords(silent)}</p>${why !== undefined && markup`<p>${why}</p>`}</div>`;
    }),
    status !== 'complete' &&
      markup`<div class="alarm" role="note"><p><strong>${status}</strong> not all of this scenario was run</p>${statusReason !== undefined && reasonParts(statusReason)}</div>`,
    invalid.length > 0 &&
      markup`<div class="alarm" role="note"><p><strong>invalid</strong> do not use the numbers of this scenario:</p><ul>${invalid.map((reason) => markup`<li>${reason}</li>`)}</ul></div>`,
    notes.length > 0 &&
      markup`<div class="alarm doubtful" role="note"><p><strong>notes</strong> not everything could be kept:</p><ul>${notes.map((note) => markup`<li>${note}</li>`)}</ul></div>`,
    unsteady.length > 0 &&
      markup`<div class="alarm doubtful" role="note"><p><strong>not steady</strong> the baseline has a trend, so its numbers depend on when it was measured:</p><ul>${unsteady.map((sentence) => markup`<li>${sentence}</li>`)}</ul></div>`,
  ];
}

function totalsPart(scenario: ScenarioResult): Markup {
  const { totals, target, nodes, seed, durationMs, operationsLost: lost } = scenario;
  const doubtful = (count: number) => (count > 0 ? 'doubtful' : '');
  const conditions = conditionWords(totals);
  return markup`<section class="part"><h3>Totals</h3>${figures([
    ['ok per second', formatRate(totals.okPerSecond)],
    ['scheduled', formatCount(totals.scheduled)],
    ['started', formatCount(totals.started)],
    ['ok', formatCount(totals.ok)],
    ['fail', formatCount(totals.fail)],
    ['info, maybe applied', formatCount(totals.info), doubtful(totals.info)],
    ['dropped', formatCount(totals.dropped), doubtful(totals.dropped)],
    ['operations lost', lost === undefined ? undefined : formatCount(lost), lost === 0 ? '' : 'bad'],
    ['duration', formatDuration(durationMs)],
    ['warm-up', warmUpWords(scenario)],
    ['members', nodes.length === 0 ? undefined : String(nodes.length)],
    ['system', scenario.memberNetwork === 'private' ? `${target}, on a private network` : target],
    ['seed', String(seed)],
  ])}${conditions !== undefined && markup`<p class="note">${conditions}</p>`}</section>`;
}

/** Splits a sentence from the program output that may follow it. */
function reasonParts(reason: string): Markup {
  const [sentence, ...output] = reason.split('\n');
  return markup`<p>${sentence}</p>${output.length > 0 && markup`<pre tabindex="0" role="region" aria-label="Output">${output.join('\n')}</pre>`}`;
}

function chartParts(
  scenario: ScenarioResult,
  { charts, mostPoints, isUnderWay }: ScenarioContext,
  requests: readonly KeptTrace[],
): Record<'overTime' | 'disks' | 'members' | 'saturation' | 'percentiles' | 'instrument', Part> {
  const points = pointsOf(scenario, mostPoints);
  const moments = momentsOf(scenario);
  const group = charts.addGroup(moments);
  const each = points[0]?.seconds.length ?? 1;
  const drawings = timeCharts(points, group, requests);
  const hasTimes = drawings.length > 1;
  const latency = drawings.slice(0, -1).map((chart) => charts.add(chart, latencyNote(scenario, each, chart)));
  const heatMap = hasTimes && heatMapPart(scenario, charts, group, mostPoints);
  const rates = drawings.slice(-1).map((chart) => charts.add(chart, 'operations a second'));
  const timed = [latency, rates, heatMap];
  const roles = roleTimeline(scenario, moments, group);
  const { saturation } = scenario;
  const knee =
    saturation &&
    saturationPart(
      saturation,
      saturationCharts(saturation).map((chart) => charts.add(chart)),
    );
  const percentiles = percentileCharts(scenario).map((chart) => charts.add(chart, 'of what succeeded'));
  const members = memberCharts(scenario, group).map((chart) => charts.add(chart));
  const instrument = instrumentCharts(scenario, points, group).map((chart) => charts.add(chart));
  const parts = (heading: Part, content: Part) => markup`<section class="part"><h3>${heading}</h3>${content}</section>`;
  return {
    overTime: (drawings.length > 0 || roles !== undefined) && parts('Over time', [timed, roles]),
    members:
      members.length > 0 &&
      parts(
        ['Members ', markup`<span class="note">metrics that they report</span>`],
        markup`<div class="columns">${members}</div>`,
      ),
    disks: diskPart(
      scenario,
      fsyncCharts(scenario, group).map((chart) => charts.add(chart)),
    ),
    saturation: knee,
    percentiles: percentiles.length > 0 && parts('Percentiles', markup`<div class="columns">${percentiles}</div>`),
    instrument:
      !isUnderWay &&
      scenario.totals.started > 0 &&
      parts(
        ['Instrument ', markup`<span class="note">whether the load generator kept its own schedule</span>`],
        [instrumentTable(scenario.instrument), markup`<div class="columns">${instrument}</div>`],
      ),
  };
}

/** Explains which time span percentiles cover. @param each seconds per point */
function latencyNote({ timeline }: ScenarioResult, each: number, { requests = [] }: ChartData): string {
  return [
    `of what succeeded, max over ${each}s`,
    ...(['p50', 'p95', 'p99'] as const).flatMap((name) => windowWords(timeline, name) ?? []),
    ...(each === 1 ? [] : [`a point is the worst of ${each} seconds`]),
    ...(requests.length === 0 ? [] : ['a dot is a request and leads to its trace']),
  ].join(', ');
}

function repeatPart({ configuration }: ScenarioResult, again: string): Markup {
  return markup`<section class="part"><h3>Repeat</h3>
<p><code>${again}</code> <span class="note">the same arrivals, operations, keys and fault targets</span></p>
<details><summary>Configuration as it ran</summary><pre tabindex="0" role="region" aria-label="Configuration">${JSON.stringify(configuration, null, 2)}</pre></details></section>`;
}
