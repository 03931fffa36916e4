// Renders the trends of all results for the terminal.

import { known } from '../../../../runtime/assert.ts';
import { plural, formatPercent } from '../../../../runtime/numbers.ts';
import { type Trend, trendName, type Trends } from '../../../result/documents/trends.ts';
import { describeCoverage } from '../../../verdict/questions.ts';
import { plainText } from '../layout/phrase.ts';
import { describeGaps, listRemedies } from './answers.ts';
import { bar } from '../layout/bars.ts';
import { stepText } from './comparison-format.ts';
import { findLatestJump, trendsOutcome } from './trend-changes.ts';
import { nameTable } from '../layout/name-table.ts';
import { type Cell, hang, joinSections, layoutOf, plainDeep, rule, type Style, type TextOptions } from '../layout/text.ts';
import { orderWarning, scalingNote, trendValueText } from './trend-format.ts';

/** Maximum number of points in a sparkline. Shows the latest. */
const MAX_BARS = 24;
const CHANGE = '┊';
/** Maximum number of listed changes of a machine. Shows the latest. */
const MAX_MACHINE_CHANGES = 5;
const ROUNDING = 1e-9;

/** Returns text that ends in a newline. Text from results cannot contain terminal escapes. */
export function renderTrends(original: Trends, options: TextOptions): string {
  const trends = plainDeep(original);
  const { style, width } = layoutOf(options);
  return joinSections([
    ...trends.machines.map((_, machine) => ofMachine(trends, machine, style, width)),
    refusals(trends, style, width),
    howToRead(trends, style, width),
    outcomeLines(trends, style, width),
  ]);
}

/** Returns only the outcome of --since. Empty without that flag. */
export function renderSince(trends: Trends, options: TextOptions): string {
  const { style, width } = layoutOf(options);
  return trends.since === undefined ? '' : joinSections([outcomeLines(plainDeep(trends), style, width)]);
}

function outcomeLines(trends: Trends, style: Style, width: number): string[] {
  const { since, series, questions, notes = [] } = trends;
  const { symbol, mood, words, exitCode } = trendsOutcome(trends);
  const hint = since === undefined ? ' Only --since judges changes.' : '';
  return [
    ...hang(`  ${symbol} `, `${words} (exit code ${exitCode})`, width).map(style[mood]),
    ...(since?.regressions ?? []).flatMap(({ series: index, change }) => changeLines(series[index] as Trend, change, width)),
    ...[...describeGaps(questions), ...listRemedies(questions)].flatMap((text) => hang('    - ', plainText(text), width)),
    ...notes.flatMap((note) => hang('    - ', note, width)),
    ...hang('  ', `${describeCoverage(questions)}${hint}`.trim(), width),
  ];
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
    findLatestJump(each).map(({ word }) => ({ text: word, paint: style.bad }))[0] ?? standing(each, style),
  ]);
  return [
    rule(`${plural(own.length, 'result')} ${counted.size > 0 ? 'with counted instructions' : 'of one machine'}`, style, width),
    ...hang('  ', facts, width).map(style.faint),
    ...hang('  ', range ?? '', width).map(style.faint),
    ...nameTable([heads, ...rows], { align: 'llrrl', indent: 2, width }).flat(),
    ...series
      .flatMap((each) => (each.changes ?? []).flatMap((_, change) => changeLines(each, change, width)))
      .map(style.doubtful),
    ...machineChangeLines(series, width).map(style.faint),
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

function changeLines(trend: Trend, index: number, width: number): string[] {
  const change = known(trend.changes?.[index], 'the series has this change');
  const { id = '', commit, machineChanges } = trend.points[change.at] ?? {};
  const where = commit === undefined ? id : `${id} (commit ${commit.slice(0, 7)})`;
  const also = machineChanges === undefined ? '' : `; the machine changed at the same time: ${machineChanges.join(', ')}`;
  return hang('    ', `${trendName(trend)}: ${stepText(trend, change, where)}${also}`, width);
}

function machineChangeLines(series: readonly Trend[], width: number): string[] {
  const points = series.flatMap((each) => each.points);
  const texts = points.flatMap(({ id, machineChanges }) =>
    machineChanges ? [`from ${id} on: ${machineChanges.join(', ')}`] : [],
  );
  return [...new Set(texts)].slice(-MAX_MACHINE_CHANGES).flatMap((text) => hang('    ', text, width));
}

function refusals({ refused }: Trends, style: Style, width: number): string[] {
  if (refused.length === 0) return [];
  return [rule('not read', style, width), ...refused.flatMap(({ reason }) => hang('  - ', reason, width).map(style.doubtful))];
}

/** Explains how reliable the marks for changes in the sparklines are. */
function howToRead(trends: Trends, style: Style, width: number): string[] {
  const { series: all, falseRate, leastPoints } = trends;
  const series = all.filter(({ exact }) => exact !== true);
  const looked = series.filter(({ changes }) => changes !== undefined).length;
  const changed = series.filter(({ changes = [] }) => changes.length > 0).length;
  const least = `${leastPoints} points or more`;
  const found =
    looked === 0
      ? `No figure has the ${least} that are needed to detect a change.`
      : `Changes are suspected in ${changed} of the ${looked} series with ${least}. Among series without a real change, at most ${formatPercent(falseRate)} show one (here ${Number((looked * falseRate).toFixed(2))} by chance); a machine that was busy for a while causes more false alarms.`;
  return [
    ...[orderWarning(trends), scalingNote(trends)].flatMap((note) => (note === undefined ? [] : hang('  ', note, width))),
    ...hang('  ', found, width),
    ...hang(
      '  ',
      'The band is the median of the points since the last change, plus or minus three robust standard deviations.',
      width,
    ),
  ].map(style.faint);
}
