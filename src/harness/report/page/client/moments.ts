// Draws time markers on charts: the warm-up and faults as shaded areas, new leaders and violations as vertical lines.

import type Plot from 'uplot';
import type { Moments } from './chart-data.ts';
import { colourOf } from './theme.ts';

/** With more leader changes than this, the changes are drawn as short marks without names. */
const MAX_LINES = 30;
const TICK = 7;

/** Width and dashes of a line, in pixels. */
type Pen = { readonly width: number; readonly dashes: readonly number[] };
const LEADER: Pen = { width: 1, dashes: [4, 3] };
const VIOLATION: Pen = { width: 2, dashes: [] };

/** Height of a row of names in pixels. */
const ROW = 15;

/** Returns the height in pixels that the markers' labels need. They are drawn above the chart, where no lines cross them. */
export function namesHeight(moments: Moments): number {
  return namesOf(moments).length * ROW;
}

/** Shades the warm-up and the faults. Call it before the series are drawn. */
export function shadeMoments(plot: Plot, { warmupEndS, faults }: Moments): void {
  shade(plot, 0, warmupEndS, colourOf('warmup'));
  for (const { fromS, toS } of faults) shade(plot, fromS, toS, colourOf('fault'));
}

/** Draws lines for new leaders and violations, and the labels if `named` is true. Call it after the series are drawn. */
export function markMoments(plot: Plot, moments: Moments, named: boolean): void {
  const { min = 0, max = 0 } = plot.scales['x'] ?? {};
  const elections = moments.leaders.filter(({ atS }) => min <= atS && atS <= max);
  // Too many lines would hide the series.
  const length = elections.length > MAX_LINES ? TICK * devicePixelRatio : plot.bbox.height;
  for (const { atS } of elections) line(plot, atS, length, colourOf('leader'), LEADER);
  for (const { atS } of moments.violations) line(plot, atS, plot.bbox.height, colourOf('bad'), VIOLATION);
  if (!named) return;
  for (const [above, names] of namesOf(moments).reverse().entries()) writeNames(plot, names, above + 1);
}

/** Returns rows of names, top first: warm-up and faults, then new leaders, then violations. */
function namesOf({ faults, leaders, violations, warmupEndS }: Moments): Name[][] {
  const warmUp = warmupEndS > 0 ? [{ fromS: 0, toS: warmupEndS, label: 'warm-up', colour: 'faint' } as const] : [];
  const ofFaults = faults.map((fault) => ({ ...fault, colour: 'fault-text' }) as const);
  const ofLeaders = leaders.map(({ atS, label }) => ({ fromS: atS, toS: atS, label, colour: 'leader' }) as const);
  const ofViolations = violations.map(({ atS, label }) => ({ fromS: atS, toS: atS, label, colour: 'bad' }) as const);
  return [[...warmUp, ...ofFaults], leaders.length > MAX_LINES ? [] : ofLeaders, ofViolations].filter((row) => row.length > 0);
}

/** Describes the active faults for readers who cannot see the shaded areas. */
export function momentText({ faults, violations, warmupEndS }: Moments, atS: number): string {
  const active = faults.filter(({ fromS, toS }) => fromS <= atS && atS <= toS).map(({ label }) => `during ${label}`);
  const wrong = violations.filter((each) => Math.abs(each.atS - atS) <= 0.5).map(({ label }) => label);
  return [...(atS < warmupEndS ? ['in the warm-up'] : []), ...active, ...wrong].join(', ');
}

function shade(plot: Plot, fromS: number, toS: number, colour: string): void {
  const { ctx, bbox } = plot;
  const left = Math.max(bbox.left, plot.valToPos(fromS, 'x', true));
  const right = Math.min(bbox.left + bbox.width, plot.valToPos(toS, 'x', true));
  if (right <= left) return;
  ctx.fillStyle = colour;
  // Even the shortest fault must be visible.
  ctx.fillRect(left, bbox.top, Math.max(1, right - left), bbox.height);
}

function line(plot: Plot, atS: number, length: number, colour: string, pen: Pen): void {
  const { ctx, bbox } = plot;
  const width = Math.max(1, Math.round(pen.width * devicePixelRatio));
  // Whole pixels avoid a blurred line.
  const x = Math.round(plot.valToPos(atS, 'x', true)) + (width % 2) / 2;
  if (x < bbox.left || x > bbox.left + bbox.width + width) return;
  ctx.save();
  ctx.strokeStyle = colour;
  ctx.lineWidth = width;
  ctx.setLineDash(pen.dashes.map((dash) => dash * devicePixelRatio));
  ctx.beginPath();
  ctx.moveTo(x, bbox.top + bbox.height - length);
  ctx.lineTo(x, bbox.top + bbox.height);
  ctx.stroke();
  ctx.restore();
}

interface Name {
  readonly fromS: number;
  readonly toS: number;
  readonly label: string;
  readonly colour: 'faint' | 'fault-text' | 'leader' | 'bad';
}

/** Draws one row of marker labels, and skips labels that would overlap. `above` is the row's number above the chart, from 1. */
function writeNames(plot: Plot, names: readonly Name[], above: number): void {
  const { ctx, bbox } = plot;
  const { min = 0, max = 0 } = plot.scales['x'] ?? {};
  const [size, end] = [11 * devicePixelRatio, bbox.left + bbox.width];
  ctx.save();
  ctx.font = `${size}px system-ui, sans-serif`;
  ctx.textBaseline = 'top';
  ctx.textAlign = 'left';
  let free = bbox.left;
  for (const { fromS, toS, label, colour } of names) {
    if (toS < min || fromS > max) continue;
    const { width } = ctx.measureText(label);
    const x = Math.min(Math.max(bbox.left, plot.valToPos(fromS, 'x', true)), end - width);
    if (x < free) continue;
    ctx.fillStyle = colourOf(colour);
    ctx.fillText(label, x, bbox.top - above * ROW * devicePixelRatio);
    free = x + width + size;
  }
  ctx.restore();
}
