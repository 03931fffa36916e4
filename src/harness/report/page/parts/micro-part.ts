// Shows the median of each microbenchmark and the spread of its samples.

import { formatNanoseconds } from '../../../../runtime/numbers.ts';
import type { Microbenchmark, Run } from '../../../result/schema.ts';
import { type Markup, markup, type Part } from '../html/markup.ts';
import { blockParts, sectionPart } from '../html/page-renderer.ts';
import { groupSection } from '../../text/sections/benchmark-groups.ts';
import { countSection, listTimed, timeSection } from '../../text/sections/microbenchmarks.ts';
import { sizedSection } from '../../text/sections/sized-benchmarks.ts';

type Nanoseconds = NonNullable<Microbenchmark['nanoseconds']>;

/** Range of the spread's axis, in multiples of the median. Arrows mark values beyond it. */
const MIN_SPREAD = 0.5;
const MAX_SPREAD = 4;
const WIDTH = 240;
const HEIGHT = 18;

const MAX_UNFILTERED = 5;
const FILTER = markup`<p class="filter" data-rows="tbody > tr" data-noun="rows"><input type="search" aria-label="Filter the microbenchmarks" placeholder="Filter by name"><output class="note"></output></p>`;

export function microPart(run: Run): Part {
  if (run.microbenchmarks.length === 0) return undefined;
  const timed = listTimed(run);
  const charts = timed.map(({ id, nanoseconds }) => nanoseconds && drawing(id, nanoseconds));
  const chartColumn = { at: 3, head: `spread, ${MIN_SPREAD} to ${MAX_SPREAD} times the median`, charts };
  return markup`<section id="microbenchmarks" aria-labelledby="micro-title"><h2 id="micro-title">Microbenchmarks</h2>
${run.microbenchmarks.length > MAX_UNFILTERED && FILTER}
${blockParts(timeSection(timed).blocks, 'Microbenchmarks', { chartColumn })}
${timed.length > 0 && markup`<p class="note">A sample is the mean of a batch of operations. In the spread, the line goes from the smallest to the largest sample. The box is the median absolute deviation around the median. The ticks are p75 and p99.</p>`}
${sectionPart(groupSection(run.microbenchmarks))}${sectionPart(countSection(run))}${sectionPart(sizedSection(run))}</section>`;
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
