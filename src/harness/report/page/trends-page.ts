// history.html: plots each series over the results, with its levels and noise band.

import { medianOf } from '../../../runtime/median.ts';
import { formatPercent } from '../../../runtime/numbers.ts';
import { findJump } from '../../compare/trends/jump.ts';
import { judgeStep } from '../../compare/trends/regressions.ts';
import { describeCoverage } from '../../verdict/questions.ts';
import { describeGaps, listRemedies, outcomeBlock } from '../text/comparison/answers.ts';
import { stepText } from '../text/comparison/comparison-format.ts';
import { findLatestJump, trendChanges, trendsOutcome } from '../text/comparison/trend-changes.ts';
import { plainDeep } from '../text/layout/text.ts';
import { orderWarning, scalingNote, trendValueText } from '../text/comparison/trend-format.ts';
import { type Trend, trendName, type TrendPoint, type Trends } from '../../result/documents/trends.ts';
import { quote } from '../text/layout/phrase.ts';
import { ChartPlaces } from './charts/chart-places.ts';
import type { ChartData } from './client/chart-data.ts';
import { renderDocument } from './html/document.ts';
import { type Markup, markup, type Part } from './html/markup.ts';
import { dataTable, figures, numberColumns } from './html/tables.ts';
import { changeSummary } from './parts/change-parts.ts';

/** Maximum number of plots, because each takes milliseconds to draw. The table has all series. */
const MAX_CHARTS = 60;
const HEIGHT = 180;
/** An edge of the band is drawn up to this multiple of the highest point. A higher one would press all points onto the axis. */
const MAX_BAND_FACTOR = 2;
/** Maximum number of changes of the machine that a caption lists. The chart marks all of them. */
const MAX_MACHINE_CHANGES = 5;

export interface TrendLinks {
  /** The name of the page's folder. */
  readonly folder: string;
  /** The path of each result's own page, relative to that folder, by the result's id. */
  readonly pages: ReadonlyMap<string, string>;
}

type NamePoint = (point: Pick<TrendPoint, 'id'>) => string;

/** Text from results cannot become markup or script. */
export function renderTrendsPage(original: Trends, links?: TrendLinks): string {
  const trends = plainDeep(original);
  const nameOf = nameResults(trends);
  const charts = new ChartPlaces();
  const warning = orderWarning(trends);
  const { steps = [], steady = [] } = Object.groupBy(byInterest(trends.series).slice(0, MAX_CHARTS), (each) =>
    listSteps(each).length > 0 ? 'steps' : 'steady',
  );
  const changes = trendChanges(trends);
  const reasons = [...describeGaps(trends.questions), ...listRemedies(trends.questions), ...(trends.notes ?? []).map(quote)];
  const facts = [
    ['first', trends.results[0]?.id ?? '–'],
    ['latest', trends.results.at(-1)?.id ?? '–'],
  ] as const;
  const body = markup`<header class="page"><h1><span>Windtunnel</span> History</h1>
<ul class="facts"><li>${trends.results.length} results</li><li>${trends.series.length} series</li></ul></header>
<main id="history">${changeSummary({ outcome: outcomeBlock(trendsOutcome(trends)), changes, reasons, facts, sides: ['before', 'after'] })}
<noscript><p class="alarm">The charts need scripts, which this browser does not run. The tables are here.</p></noscript>
${steps.length > 0 && markup`<section><h2>Series that changed</h2>${steps.map((each) => charts.add(chartOf(each, nameOf), captionOf(each, nameOf)))}</section>`}
<section><h2>How to read it</h2><p class="note">The points are the results in the order of their commits, and a click on one opens its page. A level is a stretch of results without a change, and the dashed line is its median. The thin lines show the noise around the last level: three robust standard deviations. A permutation test finds the suspected changes. Among series without a real change, at most ${formatPercent(trends.falseRate)} show one. A machine that was busy for a while causes more false alarms. Series of fewer than ${trends.leastPoints} points are too short for that test. ${scalingNote(trends)}</p>
${warning !== undefined && markup`<p class="note">${warning}</p>`}</section>
${trends.machines.map((_, machine) => machinePart(trends, machine, { steps, steady, charts, nameOf }))}
${resultsPart(trends, nameOf, links)}
${refusedPart(trends)}
<section><p>${describeCoverage(trends.questions)}</p></section></main>`.text;
  return renderDocument(
    { title: 'History · Windtunnel', body, data: { ...charts.data, folder: links?.folder } },
    { skipTo: { id: 'history', name: 'the history' } },
  );
}

/**
 * Sorts the series for plotting: first those with possible changes, then the longest. A series with a single point is left out.
 */
function byInterest(series: readonly Trend[]): Trend[] {
  const rank = (each: Trend): number => {
    const isWorse = findLatestJump(each).length > 0 || each.changes?.some((_, change) => judgeStep(each, change) === 'slower');
    return isWorse === true ? 2 : Number(listSteps(each).length > 0);
  };
  const ranked = series.filter(({ points }) => points.length > 1).map((trend) => ({ trend, rank: rank(trend) }));
  return ranked.sort((a, b) => b.rank - a.rank || b.trend.points.length - a.trend.points.length).map(({ trend }) => trend);
}

/** Returns the index of the first point of each new level. */
function listSteps(trend: Trend): number[] {
  const tested = (trend.changes ?? []).map(({ at }) => at);
  const jump = findJump(trend);
  return jump === undefined ? tested : [...tested, jump.at];
}

interface Plots {
  /** The series with a step, whose plots stand at the top of the page. */
  readonly steps: readonly Trend[];
  readonly steady: readonly Trend[];
  readonly charts: ChartPlaces;
  readonly nameOf: NamePoint;
}

function machinePart(trends: Trends, machine: number, { steps, steady, charts, nameOf }: Plots): Part {
  const series = trends.series.filter((each) => each.machine === machine);
  if (series.length === 0) return undefined;
  const unplotted = series.filter((each) => !steps.includes(each) && !steady.includes(each)).length;
  return markup`<section><h2>Machine ${machine + 1}</h2>
${figures(Object.entries(trends.machines[machine] ?? {}))}
${series.filter((each) => steady.includes(each)).map((each) => charts.add(chartOf(each, nameOf), captionOf(each, nameOf)))}
${unplotted > 0 && markup`<p class="note">${unplotted} of its series are not plotted, because they are single points or the page has ${MAX_CHARTS} plots already: select series with --metric.</p>`}
${tableOf(series, nameOf)}</section>`;
}

function resultsPart({ results }: Trends, nameOf: NamePoint, links: TrendLinks | undefined): Markup {
  const rows = results.toReversed().map((result) => {
    const page = links?.pages.get(result.id);
    const href = page?.split('/').map(encodeURIComponent).join('/');
    return {
      cells: [
        nameOf(result),
        href === undefined ? result.id : markup`<a href="${href}" data-point="${nameOf(result)}">${result.id}</a>`,
      ],
    };
  });
  return markup`<section id="results"><h2>Results <span class="note">the latest first</span></h2>${dataTable('Results', [{ head: 'point' }, { head: 'result' }], rows)}</section>`;
}

function changesText(trend: Trend, nameOf: NamePoint): string | undefined {
  const { points, changes = [] } = trend;
  const tested = changes.map((change) => stepText(trend, change, nameOf(points[change.at] as TrendPoint)));
  const recent = findLatestJump(trend).map(({ word, base, head, note }) => `${word}: ${base.text} to ${head.text}, and ${note}`);
  return [...tested, ...recent].join('; ') || undefined;
}

function captionOf(trend: Trend, nameOf: NamePoint): string | undefined {
  const marks = trend.points.flatMap((point) =>
    point.machineChanges === undefined ? [] : [`${nameOf(point)}: ${point.machineChanges.join(', ')}`],
  );
  return [changesText(trend, nameOf) ?? [], marks.slice(-MAX_MACHINE_CHANGES)].flat().join('; ') || undefined;
}

function chartOf(trend: Trend, nameOf: NamePoint): ChartData {
  const { unit, points, changes = [] } = trend;
  const steps = listSteps(trend);
  // The band of a level that ends with a further step says nothing.
  const band = steps.length > changes.length ? undefined : trend.band;
  const highest = MAX_BAND_FACTOR * Math.max(...points.map(({ value }) => value));
  const ends = [0, ...steps, points.length];
  const levels = ends.slice(1).map((end, stretch) => {
    const values = points.slice(ends[stretch], end).map(({ value }) => value);
    return medianOf(values);
  });
  const levelAt = (at: number) => levels[ends.findLastIndex((begin) => begin <= at)] ?? null;
  const lastLevel = (value: number) => points.map((_, at) => (at >= (ends.at(-2) ?? 0) && value <= highest ? value : null));
  const marks = points.map(({ value, machineChanges }) => (machineChanges === undefined ? null : value));
  const edge = { colour: 'offered', style: 'thin' } as const;
  return {
    title: `${trendName(trend)}${unit === 'percent' ? ', in percent' : ''}`,
    x: 'result',
    names: points.map(nameOf),
    unit: unit === 'percent' || unit === 'factor' ? 'value' : unit,
    scale: 'linear',
    height: HEIGHT,
    at: points.map((_, at) => at + 1),
    series: [
      { label: 'measured', colour: 'p50', style: 'line', values: points.map(({ value }) => value) },
      { label: 'level', colour: 'p99', style: 'dashed', values: points.map((_, at) => levelAt(at)) },
      ...(steps.length > 0
        ? [
            {
              label: 'step',
              colour: 'bad',
              style: 'points',
              values: points.map(({ value }, at) => (steps.includes(at) ? value : null)),
            } as const,
          ]
        : []),
      ...(marks.some((mark) => mark !== null)
        ? [{ label: 'machine changed', colour: 'max', style: 'points', values: marks } as const]
        : []),
      ...(band === undefined
        ? []
        : [
            { label: 'band from', ...edge, values: lastLevel(band.low) },
            { label: 'to', ...edge, values: lastLevel(band.high) },
          ]),
    ],
  };
}

function tableOf(series: readonly Trend[], nameOf: NamePoint): Markup {
  const columns = [{ head: 'series' }, ...numberColumns(['points', 'latest', 'band from', 'to']), { head: 'suspected changes' }];
  const rows = series.map((each) => {
    const { points, unit, band } = each;
    const shown = (value: number | undefined) => (value === undefined ? '–' : trendValueText(unit, value, each.metric));
    return {
      cells: [
        trendName(each),
        points.length,
        shown(points.at(-1)?.value),
        shown(band?.low),
        shown(band?.high),
        changesText(each, nameOf) ?? '–',
      ],
    };
  });
  return dataTable('Series', columns, rows, { wrapsRows: true });
}

function refusedPart({ refused }: Trends): Part {
  if (refused.length === 0) return undefined;
  return markup`<section><h2>Not read</h2><ul>${refused.map(({ reason }) => markup`<li>${reason}</li>`)}</ul></section>`;
}

/** Names results by date and commit, such as '2026-01-07 abcdef0'. Those that share such a name get their time too. */
function nameResults({ results }: Trends): NamePoint {
  const describe = ({ id, commit }: Trends['results'][number]): string =>
    commit === undefined ? id : `${commit.slice(0, 7)}${id.includes('-dirty') ? ' with changes' : ''}`;
  const names = new Map<string, string>();
  for (const [short, alike] of Map.groupBy(results, (each) => `${each.startedAt.slice(0, 10)} ${describe(each)}`))
    for (const each of alike)
      names.set(each.id, alike.length === 1 ? short : `${each.startedAt.slice(0, 19).replace('T', ' ')} ${describe(each)}`);
  return ({ id }) => names.get(id) ?? id;
}
