// comparison.html: shows each ratio as a bar, to the right if HEAD takes more.

import { byEffect } from '../report/comparison-text.ts';
import { quantityText, ratioText, sideText, speedText, verdictCounts } from '../report/comparison-words.ts';
import { plainDeep } from '../report/text.ts';
import type { Comparison, Measurement } from '../result/comparison.ts';
import { renderDocument } from './document.ts';
import { type Markup, markup } from './markup.ts';
import { dataTable, figures, numberColumns } from './tables.ts';

const WIDTH = 240;
const HEIGHT = 14;

/** Factor for a bar of full length. Larger factors are cut. */
const WIDEST_FACTOR = 4;

/** Text from results cannot become markup or script. */
export function renderComparisonPage(originals: readonly Comparison[]): string {
  const body = markup`<header class="page"><h1><span>Windtunnel</span> Comparison</h1></header>
<main id="comparison">${originals.map((each) => section(plainDeep(each)))}</main>`.text;
  return renderDocument(
    { title: 'Comparison · Windtunnel', body, data: { groups: [], charts: [], heatMaps: [] } },
    { skipTo: { id: 'comparison', name: 'the comparison' } },
  );
}

function section(comparison: Comparison): Markup {
  const { base, head, measurements, differences, exit } = comparison;
  const columns = [{ head: '' }, ...numberColumns(['base', 'head', 'ratio', 'corrected']), { head: 'less · more' }, { head: '' }];
  const rows = byEffect(measurements).map((each) => ({
    cells: [
      `${each.name} ${each.metric}`,
      quantityText(each, each.base?.value),
      quantityText(each, each.head?.value),
      ratioText(each.ratio),
      ratioText(each.corrected),
      bar(each),
      each.reason === undefined ? each.verdict : `${each.verdict}: ${each.reason}`,
    ],
  }));
  return markup`<section><h2>${sideText(head)}</h2>
${figures([
  ['Compared with', sideText(base)],
  ['Times', verdictCounts(measurements).join(', ') || 'none in both'],
  ['Gated', exit.reasons.join('; ') || 'nothing got worse'],
  ...differences.map(({ what, base: one, head: other, matters }) => [what, `${one}, and ${other} (matters ${matters})`] as const),
])}
<p class="note">${speedText(comparison) ?? ''} ${comparison.onTimes}</p>
${dataTable('Times, the largest effect first', columns, rows)}</section>`;
}

/** The scale is logarithmic, so half and twice are equally far from the middle. */
function bar({ ratio, corrected }: Measurement): Markup {
  const logarithm = Math.log(corrected ?? ratio ?? 1) / Math.log(WIDEST_FACTOR);
  const length = (Math.min(1, Math.abs(logarithm)) * WIDTH) / 2;
  const from = logarithm < 0 ? WIDTH / 2 - length : WIDTH / 2;
  return markup`<svg width="${WIDTH}" height="${HEIGHT}" role="img" aria-label="${ratioText(corrected ?? ratio)}"><rect x="${from.toFixed(1)}" y="2" width="${length.toFixed(1)}" height="${HEIGHT - 4}" fill="currentColor" opacity="0.6"/><line x1="${WIDTH / 2}" y1="0" x2="${WIDTH / 2}" y2="${HEIGHT}" stroke="currentColor"/></svg>`;
}
