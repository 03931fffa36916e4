// sweep.html: the tables of a sweep, each with a chart for every setting.

import type { Sweep, SweepRow, SweepTable, SweptSetting } from '../../result/documents/sweep.ts';
import { groupAlong } from '../../result/documents/sweep-groups.ts';
import { describeMethod, sweepOutcome, sweepRemarks } from '../text/blocks/sweep.ts';
import { plainDeep } from '../text/layout/text.ts';
import { describeTable } from '../text/sweep/sweep-sentences.ts';
import { nameVariant, sweepTable } from '../text/sweep/sweep-table.ts';
import { ChartPlaces } from './charts/chart-places.ts';
import { seriesStyle } from './charts/shades.ts';
import type { ChartData, ChartSeries } from './client/chart-data.ts';
import { renderDocument } from './html/document.ts';
import { markup, type Part } from './html/markup.ts';
import { phraseMarkup } from './html/phrase-markup.ts';
import { blockParts, outcomeBanner } from './html/page-renderer.ts';

const CHART_HEIGHT = 220;

/** Factors that span more than this get a logarithmic axis, so that the small ones do not all lie on zero. */
const MAX_LINEAR_SPAN = 30;

/** Text from the result cannot become markup or script. */
export function renderSweepPage(original: Sweep): string {
  const sweep = plainDeep(original);
  const charts = new ChartPlaces();
  const tables = sweep.tables.map((table) => tablePart(table, sweep, charts));
  const body =
    markup`<header class="page"><h1><span>Windtunnel</span> Sweep</h1><ul class="facts"><li>${sweep.id}</li></ul></header>
<main id="sweep"><div class="board one">${outcomeBanner(sweepOutcome(sweep), blockParts(sweepRemarks(sweep)))}</div>
${tables}</main>`.text;
  const data = { ...charts.data, folder: sweep.id };
  return renderDocument({ title: 'Sweep · Windtunnel', body, data }, { skipTo: { id: 'sweep', name: 'the tables' } });
}

function tablePart(table: SweepTable, sweep: Sweep, charts: ChartPlaces): Part {
  const { reference } = table;
  const note = reference === undefined ? '' : `factor beside ${nameVariant(sweep, reference)}`;
  const drawn = reference === undefined ? [] : sweep.settings.map((setting, at) => chartOf(table, setting, at, sweep));
  return markup`<section class="card changes"><h2>${table.name} <span class="note">${describeMethod(table).join(', ')}</span></h2>
${describeTable(table, sweep).map((sentence) => markup`<p><strong>${phraseMarkup(sentence)}</strong></p>`)}
${blockParts([sweepTable(table, sweep)], table.name, { wrapsRows: true })}</section>
${drawn.length > 0 && markup`<div class="card changes"><div class="columns">${drawn.map((chart) => charts.add(chart, note))}</div></div>`}`;
}

/** Draws a line along the values of one setting for each combination of the others. */
function chartOf({ rows }: SweepTable, { name, values }: SweptSetting, setting: number, sweep: Sweep): ChartData {
  const series = groupAlong(setting, sweep.variants).map((group, number): ChartSeries => {
    // The quick responses of a variant that fails would look like a gain.
    const points = group.map((variant): Partial<SweepRow> => (rows[variant]?.isRanked === true ? rows[variant] : {}));
    return {
      label: nameOthers(sweep, group[0] ?? 0, setting) || 'factor',
      ...seriesStyle(number),
      values: points.map(({ factor }) => factor ?? null),
      intervals: points.map(({ interval }) => interval ?? null),
    };
  });
  const factors = series.flatMap((each) => each.values.filter((factor) => factor !== null));
  const scale = Math.max(...factors) / Math.min(...factors) > MAX_LINEAR_SPAN ? 'log' : 'linear';
  const at = values.map((_, position) => position + 1);
  return { title: `By ${name}`, x: 'setting', names: values, unit: 'value', scale, height: CHART_HEIGHT, at, series };
}

function nameOthers({ settings, variants }: Sweep, variant: number, setting: number): string {
  const names = settings.map(({ name, values }, at) => `${name}=${values[variants[variant]?.choices[at] ?? 0]}`);
  return names.toSpliced(setting, 1).join(' ');
}
