// Draws a chart with uPlot. The library precedes this code in the same script, as `uPlot`.

import type Plot from 'uplot';
import type { ChartData, ChartSeries, Shown } from './chart-data.ts';
import { drawIntervals, intervalEnds } from './intervals.ts';
import { markMoments, namesHeight, shadeMoments } from './moments.ts';
import { colourOf } from './theme.ts';
import { logRange, percentileText, positionText, tickText } from './values.ts';

/** Margins in pixels. The role timeline below has the same margins, so that times line up. */
const LEFT = 56;
const RIGHT = 20;

/** Allowed distances between the ticks of the time axis, in seconds. */
const TIME_STEPS = [0.1, 0.2, 0.5, 1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1_800, 3_600, 7_200, 14_400, 43_200, 86_400];

const RESULT_STEPS = [1, 2, 5, 10, 20, 50, 100];

/** Allowed distances between the ticks of a byte axis. They give round labels in KiB and MiB. */
const BYTE_STEPS = [0, 1, 2, 3, 4].flatMap((power) => [1, 2, 5, 10, 20, 50, 100, 200, 500].map((each) => each * 1_024 ** power));

/** Allowed distances between the ticks of an axis that counts whole things. */
const COUNT_STEPS = [1, 10, 100, 1e3, 1e4, 1e5, 1e6].flatMap((power) => [power, 2 * power, 5 * power]);

/** Diameter of the rings of a series with the style 'points', in pixels. */
const MARK_SIZE = 13;

const FONT = '11px system-ui, sans-serif';
const DASHES: Partial<Record<ChartSeries['style'], number[]>> = { dashed: [6, 4], dotted: [2, 3] };

export function createChart(element: HTMLElement, shown: Shown<ChartData>, hooks: Plot.Hooks.Arrays): Plot {
  const chart = shown.data;
  const frame = frameOf(element, chart);
  const [top, ...sides] = frame.padding;
  const options: Plot.Options = {
    ...frame,
    padding: [() => top + (chart.named === true && shown.moments !== undefined ? namesHeight(shown.moments) : 0), ...sides],
    scales: { x: chart.x === 'time' ? timeScale(shown) : xScale(chart), y: yScale(shown) },
    axes: [xAxis(chart), yAxis(chart)],
    series: [{}, ...chart.series.map((each) => seriesOf(chart, each))],
    hooks: {
      ...hooks,
      drawClear: [(plot) => shown.moments && shadeMoments(plot, shown.moments)],
      draw: [
        (plot) => shown.moments && markMoments(plot, shown.moments, chart.named === true),
        (plot) => drawIntervals(plot, shown.data),
        ...(hooks.draw ?? []),
      ],
    },
  };
  return new uPlot(options, chartNumbers(chart), element);
}

/** Returns the data in uPlot's format. */
export function chartNumbers({ at, series }: ChartData): Plot.AlignedData {
  return [at, ...series.map(({ values }) => values)] as unknown as Plot.AlignedData;
}

/** Options for charts and heat maps. The charts of one group share their cursor and mouse zoom. */
export function frameOf(element: HTMLElement, { height, group }: { height: number; group?: number }) {
  const cursor: Plot.Cursor = {
    y: false,
    drag: { x: true, y: false },
    points: { size: 7 },
    ...(group !== undefined && { sync: { key: `group-${group}` } }),
  };
  const padding: [number, number, number, number] = [8, RIGHT, 0, 0];
  return { width: Math.max(200, element.clientWidth), height, padding, legend: { show: false }, cursor };
}

export function timeScale(shown: Shown<{ readonly at: readonly number[] }>): Plot.Scale {
  // Unless zoomed in, extend the axis to the whole scenario. The data alone would not reach the ends, because each point lies in
  // the middle of its second. A reading of the resources may also lie after the end.
  return {
    time: false,
    range: (_, min, max) => {
      const { data, moments } = shown;
      const [first = 0, last = 0] = [data.at[0], data.at.at(-1)];
      return min <= first && max >= last ? [0, Math.max(moments?.endS ?? 0, last)] : [min, max];
    },
  };
}

function xScale({ x }: ChartData): Plot.Scale {
  if (x === 'rarity' || x === 'duration') return { time: false, distr: 3, log: 10, range: (_, min, max) => [min, max] };
  // Leaves room for the names of the first and last results.
  if (x === 'result' || x === 'setting') return { time: false, range: (_, min, max) => [min - 0.5, max + 0.5] };
  return { time: false };
}

function yScale(shown: Shown<ChartData>): Plot.Scale {
  const ends = intervalEnds(shown.data);
  if (shown.data.scale === 'log')
    return { distr: 3, log: 10, range: (_, min, max) => logRange(shown.data, Math.min(min, ...ends), Math.max(max, ...ends)) };
  return { range: (_, __, max) => [0, Math.max(max, ...ends, Number.MIN_VALUE) * 1.08] };
}

function axis(): Plot.Axis {
  const grid = { stroke: () => colourOf('grid'), width: 1 };
  return { stroke: () => colourOf('faint'), font: FONT, grid, ticks: { ...grid, size: 4 }, gap: 4 };
}

export function xAxis(chart: Pick<ChartData, 'x' | 'names'>): Plot.Axis {
  const { x } = chart;
  if (x === 'duration') {
    const values = (_: Plot, splits: number[]) => splits.map((at) => positionText(chart, at));
    return { ...axis(), size: 26, ...roundSplits((plot) => plot.bbox.width / 56), values };
  }
  if (x !== 'rarity') {
    const values = (_: Plot, splits: number[]) => splits.map((at) => positionText(chart, at));
    const splits: Plot.Axis.Splits = (plot, _, min, max) => chooseNamedResults(plot, chart, min, max);
    const steps = {
      time: { incrs: TIME_STEPS },
      result: { incrs: RESULT_STEPS, space: 1, splits },
      setting: { incrs: RESULT_STEPS },
      rate: {},
    };
    return { ...axis(), size: 26, space: 56, values, ...steps[x] };
  }
  return {
    ...axis(),
    size: 26,
    splits: (_, __, min, max) => [1, 2, 10, 100, 1e3, 1e4, 1e5, 1e6].filter((at) => at >= min && at <= max),
    filter: (_, splits) => splits,
    values: (_, splits) => splits.map((at) => (at === 1 ? 'min' : `p${percentileText(at)}`)),
  };
}

/** Smallest distance between two names on an axis, in pixels. */
const NAME_GAP = 24;

/** Returns the positions of the results whose names fit side by side within the chart. uPlot does not measure labels. */
function chooseNamedResults({ ctx, width }: Plot, chart: Pick<ChartData, 'x' | 'names'>, min: number, max: number): number[] {
  const pixelsPerResult = (width - LEFT - RIGHT) / (max - min);
  const chosen: number[] = [];
  let freeFrom = 0;
  ctx.save();
  ctx.font = FONT;
  for (let at = Math.ceil(min); at <= max; at++) {
    const middle = LEFT + (at - min) * pixelsPerResult;
    const half = ctx.measureText(positionText(chart, at)).width / 2;
    if (middle - half < freeFrom || middle + half > width) continue;
    chosen.push(at);
    freeFrom = middle + half + NAME_GAP;
  }
  ctx.restore();
  // If no name fits, the one in the middle loses the least.
  return chosen.length > 0 ? chosen : [Math.floor((min + max) / 2)];
}

export function yAxis(chart: Pick<ChartData, 'unit'> & Partial<Pick<ChartData, 'scale'>>): Plot.Axis {
  // On a log axis, uPlot passes null for labels without room.
  const values = (_: Plot, splits: (number | null)[]) => splits.map((y) => (y === null ? '' : tickText(chart, y)));
  return {
    ...axis(),
    size: LEFT,
    values,
    ...(chart.unit === 'bytes' && { incrs: BYTE_STEPS }),
    ...(chart.unit === 'count' && { incrs: COUNT_STEPS, space: 20 }),
    ...(chart.scale === 'log' && roundSplits((plot) => plot.bbox.height / 24)),
  };
}

/** Sets of tick positions within one decade of a logarithmic axis, from the densest to the sparsest. */
const MULTIPLES = [[1, 1.5, 2, 3, 4, 5, 7], [1, 2, 5], [1, 3], [1]];

/**
 * Limits the grid lines of a logarithmic axis to those that get a label. By default uPlot draws nine per decade.
 * @param room returns how many labels fit, times the device pixel ratio
 */
function roundSplits(room: (plot: Plot) => number): Pick<Plot.Axis, 'splits' | 'filter'> {
  return {
    filter: (_, splits) => splits,
    splits(plot, _, min, max) {
      const lowest = Math.floor(Math.log10(min));
      const powers = Array.from({ length: Math.ceil(Math.log10(max)) - lowest + 1 }, (_, at) => 10 ** (lowest + at));
      const choices = MULTIPLES.map((multiples) =>
        powers.flatMap((power) => multiples.map((each) => each * power)).filter((at) => at >= min * 0.999 && at <= max * 1.001),
      );
      return choices.find(({ length }) => length <= room(plot) / devicePixelRatio) ?? choices.at(-1) ?? [];
    },
  };
}

function seriesOf(chart: ChartData, { label, colour, style }: ChartSeries): Plot.Series {
  if (style === 'points')
    return {
      label,
      stroke: () => colourOf(colour),
      paths: () => null,
      points: { show: true, size: MARK_SIZE, width: 2, fill: 'transparent' },
    };
  const dash = DASHES[style];
  return {
    label,
    stroke: () => colourOf(colour),
    width: style === 'thin' ? 1 : chart.at.length > 300 ? 1.5 : 2,
    // Mark the measured points, because nothing was measured on the line between two rates or two results.
    points: {
      show: chart.x === 'rate' || chart.x === 'setting' || (chart.x === 'result' && style === 'line'),
      filter: pointsToShow,
    },
    ...(style === 'area' && { fill: () => `${colourOf(colour)}22` }),
    ...(dash !== undefined && { dash }),
  };
}

/** Returns the indexes of isolated points, which have a gap on both sides and so no line. Null leaves the choice to uPlot. */
function pointsToShow(plot: Plot, series: number, areShown: boolean): number[] | null {
  if (areShown) return null;
  const values = plot.data[series] ?? [];
  const isGap = (at: number) => (values[at] ?? null) === null;
  const lone = [...values.keys()].filter((at) => !isGap(at) && isGap(at - 1) && isGap(at + 1));
  return lone.length > 0 ? lone : null;
}
