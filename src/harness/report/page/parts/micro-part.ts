// Shows the median of each microbenchmark and the spread of its samples.

import { formatBytes, formatCount, formatNanoseconds, formatRate, formatShare } from '../../../../runtime/numbers.ts';
import { countedText, spreadOf } from '../../text/summary.ts';
import { formatBenchmarkCounts } from '../../text/figures/benchmark-counts.ts';
import { isCountOnly } from '../../../result/parts/microbenchmarks.ts';
import type { Microbenchmark, Run } from '../../../result/schema.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { dataTable, numberColumns, type Row } from '../html/tables.ts';
import { explainSpread, explainUnsettled, formatMedian } from '../../text/figures/benchmark-spread.ts';

type Nanoseconds = NonNullable<Microbenchmark['nanoseconds']>;

/** Range of the spread's axis, in multiples of the median. Arrows mark values beyond it. */
const MIN_SPREAD = 0.5;
const MAX_SPREAD = 4;
const WIDTH = 240;
const HEIGHT = 18;

export function microPart({ microbenchmarks: all }: Run): Part {
  if (all.length === 0) return undefined;
  const isCounted = all.some(({ instructions }) => instructions !== undefined);
  const columns = [
    { head: 'benchmark' },
    ...numberColumns(['median', '±']),
    { head: `spread, ${MIN_SPREAD} to ${MAX_SPREAD} times the median` },
    ...numberColumns(['min', 'p75', 'p99', 'max', 'ops/s', 'heap/op', 'samples', ...(isCounted ? ['instructions/op'] : [])]),
  ];
  return markup`<section id="microbenchmarks" aria-labelledby="micro-title"><h2 id="micro-title">Microbenchmarks</h2>
${dataTable(
  'Microbenchmarks',
  columns,
  all.map((each) => row(each, isCounted)),
)}
<p class="note">A sample is the mean of a batch of operations. ${[explainSpread(all), ...explainUnsettled(all)].join('. ')}. In the spread, the line goes from the smallest to the largest sample. The box is the median absolute deviation around the median. The ticks are p75 and p99.</p></section>`;
}

function row(benchmark: Microbenchmark, isCounted: boolean): Row {
  const { id, status, error, nanoseconds: ns, samples, operationsPerSecond = 0, heapBytesPerOperation } = benchmark;
  if (isCountOnly(benchmark))
    return { cells: [id, 'counted'], below: markup`<p class="note">Per operation: ${formatBenchmarkCounts(benchmark)}</p>` };
  if (status === 'idle') return { cells: [id, 'no work'], below: markup`<p class="reason">${error ?? ''}</p>` };
  if (status === 'failed' || ns === undefined)
    return {
      mood: 'bad',
      cells: [id, markup`<strong class="bad">✗ failed</strong>`],
      below: markup`<p class="reason">${error ?? 'no reason given'}</p>`,
    };
  return {
    cells: [
      id,
      markup`<strong>${formatMedian(benchmark)}</strong>`,
      formatShare(spreadOf(ns)),
      drawing(id, ns),
      formatNanoseconds(ns.min),
      formatNanoseconds(ns.p75),
      ns.p99 === undefined ? '–' : formatNanoseconds(ns.p99),
      formatNanoseconds(ns.max),
      formatRate(operationsPerSecond),
      heapBytesPerOperation === undefined ? '–' : formatBytes(heapBytesPerOperation),
      formatCount(samples),
      ...(isCounted ? [countedText(benchmark)] : []),
    ],
  };
}

function drawing(id: string, { median, min, max, p75, p99, mad }: Nanoseconds): Markup {
  if (median === 0) return markup`–`;
  const x = (ns: number) => position(ns / median);
  const [low, high] = [x(median - mad), x(median + mad)];
  const middle = HEIGHT / 2;
  const tick = (ns: number, kind: string) =>
    markup`<line class="${kind}" x1="${x(ns)}" x2="${x(ns)}" y1="${middle - 5}" y2="${middle + 5}"/>`;
  return markup`<svg class="spread" viewBox="0 0 ${WIDTH} ${HEIGHT}" width="${WIDTH}" height="${HEIGHT}" role="img" aria-label="${`Spread of ${id}: ${formatNanoseconds(min)} to ${formatNanoseconds(max)}`}">
<line class="guide" x1="${x(median)}" x2="${x(median)}" y1="0" y2="${HEIGHT}"/>
<line class="range" x1="${x(min)}" x2="${x(max)}" y1="${middle}" y2="${middle}"/>
<rect class="box" x="${low}" width="${Math.max(1, high - low)}" y="${middle - 5}" height="10"/>
${tick(p75, 'tick')}${p99 !== undefined && tick(p99, 'tick')}${tick(median, 'median')}
${max / median > MAX_SPREAD && markup`<path class="beyond" d="${`M${WIDTH - 5} ${middle - 4}l5 4l-5 4z`}"/>`}
</svg>`;
}

function position(multiple: number): number {
  const within = Math.min(MAX_SPREAD, Math.max(MIN_SPREAD, multiple));
  return Math.round((Math.log(within / MIN_SPREAD) / Math.log(MAX_SPREAD / MIN_SPREAD)) * WIDTH * 10) / 10;
}
