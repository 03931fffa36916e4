// Renders the trends of all results for the terminal.

import { plural, formatPercent } from '../../../../runtime/numbers.ts';
import type { Trend, Trends } from '../../../result/documents/trends.ts';
import { bar } from '../layout/bars.ts';
import { stepText } from './comparison-format.ts';
import { nameTable } from '../layout/name-table.ts';
import { type Cell, hang, joinSections, layoutOf, plainDeep, rule, type Style, type TextOptions } from '../layout/text.ts';
import { trendName, trendValueText } from './trend-format.ts';

/** Maximum number of points in a sparkline. Shows the latest. */
const MAX_BARS = 24;
const CHANGE = '┊';
const ROUNDING = 1e-9;

/** Returns text that ends in a newline. Text from results cannot contain terminal escapes. */
export function renderTrends(original: Trends, options: TextOptions): string {
  const trends = plainDeep(original);
  const { style, width } = layoutOf(options);
  return joinSections([
    ...trends.machines.map((_, machine) => ofMachine(trends, machine, style, width)),
    refusals(trends, style, width),
    howToRead(trends, style, width),
  ]);
}

function ofMachine({ machines, results, series: all }: Trends, machine: number, style: Style, width: number): string[] {
  const series = all.filter((each) => each.machine === machine);
  const counted = new Set(series.flatMap(({ exact, points }) => (exact === true ? points.map(({ id }) => id) : [])));
  const own = results.filter((each) => each.machine === machine || counted.has(each.id));
  if (series.length === 0) return [];
  const facts = Object.entries(machines[machine] ?? {}).map(([what, value]) => `${what} ${value}`);
  const range = own.length === 1 ? own[0]?.id : `${own[0]?.id} to ${own.at(-1)?.id}`;
  const heads = ['', '', 'latest', 'band', ''].map((text) => ({ text, paint: style.faint }));
  const rows = series.map((each): (Cell | string)[] => [
    trendName(each),
    barsOf(each),
    trendValueText(each.unit, each.points.at(-1)?.value ?? 0, each.metric),
    each.band === undefined
      ? '–'
      : `${trendValueText(each.unit, each.band.low, each.metric)} to ${trendValueText(each.unit, each.band.high, each.metric)}`,
    standing(each, style),
  ]);
  return [
    rule(`${plural(own.length, 'result')} ${counted.size > 0 ? 'with counted instructions' : 'of one machine'}`, style, width),
    ...hang('  ', facts, width).map(style.faint),
    ...hang('  ', range ?? '', width).map(style.faint),
    ...nameTable([heads, ...rows], { align: 'llrrl', indent: 2, width }).flat(),
    ...series.flatMap((each) => changesOf(each, style, width)),
  ];
}

/**
 * Draws a sparkline, and marks changes of the level. The scale reaches from the least value to at least 1.5 times that,
 * so that noise looks small.
 */
function barsOf({ points, changes = [] }: Trend): string {
  const from = Math.max(0, points.length - MAX_BARS);
  const values = points.slice(from).map(({ value }) => value);
  const least = Math.min(...values);
  const range = Math.max(Math.max(...values) - least, least / 2) || 1;
  const isChange = (at: number) => at > 0 && changes.some((change) => change.at === from + at);
  return values.map((value, at) => `${isChange(at) ? CHANGE : ''}${bar((value - least) / range)}`).join('');
}

function standing({ points, band, changes, exact }: Trend, style: Style): Cell {
  if (exact === true)
    return changes?.length === 0 ? { text: 'same', paint: style.faint } : { text: 'changed', paint: style.doubtful };
  const latest = points.at(-1)?.value ?? 0;
  if (changes !== undefined && changes.length > 0) return { text: 'changed?', paint: style.doubtful };
  if (band === undefined) return { text: 'too few', paint: style.faint };
  // Allow a small tolerance, because converting to logarithms and back causes rounding errors.
  const isOutside = latest < band.low * (1 - ROUNDING) || latest > band.high * (1 + ROUNDING);
  return isOutside ? { text: 'outside', paint: style.doubtful } : { text: 'within', paint: style.faint };
}

function changesOf(trend: Trend, style: Style, width: number): string[] {
  return (trend.changes ?? []).flatMap(({ at, ratio, p }) => {
    const { id = '', commit } = trend.points[at] ?? {};
    const where = commit === undefined ? id : `${id} (commit ${commit.slice(0, 7)})`;
    return hang('    ', `${trendName(trend)}: ${stepText(trend, { ratio, p }, where)}`, width).map(style.doubtful);
  });
}

function refusals({ refused }: Trends, style: Style, width: number): string[] {
  if (refused.length === 0) return [];
  return [rule('not read', style, width), ...refused.flatMap(({ reason }) => hang('  - ', reason, width).map(style.doubtful))];
}

/** Explains how reliable the marks for changes in the sparklines are. */
function howToRead({ series: all, falseRate, leastPoints }: Trends, style: Style, width: number): string[] {
  const series = all.filter(({ exact }) => exact !== true);
  const looked = series.filter(({ changes }) => changes !== undefined).length;
  const changed = series.filter(({ changes = [] }) => changes.length > 0).length;
  const least = `${leastPoints} points or more`;
  const found =
    looked === 0
      ? `No series has the ${least} that it takes to look for changes.`
      : `Changes are suspected in ${changed} of the ${looked} series with ${least}. Among series without a real change, at most ${formatPercent(falseRate)} show one (here ${Number((looked * falseRate).toFixed(2))} by chance); a machine that was busy for a while causes more false alarms.`;
  return [
    ...hang('  ', found, width),
    ...hang(
      '  ',
      'The band is the median of the points since the last change, plus or minus three robust standard deviations. Information, not a gate.',
      width,
    ),
  ].map(style.faint);
}
