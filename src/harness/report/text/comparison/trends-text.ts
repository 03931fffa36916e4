// Renders the trends of all results for the terminal.

import { known } from '../../../../runtime/assert.ts';
import { plural, formatPercent } from '../../../../runtime/numbers.ts';
import { type Trend, trendName, type Trends } from '../../../result/documents/trends.ts';
import { describeCoverage } from '../../../verdict/questions.ts';
import { series as joinItems } from '../layout/phrase.ts';
import { describeGaps, listRemedies } from './answers.ts';
import { bisectBlocks } from './bisect-hints.ts';
import { bar } from '../layout/bars.ts';
import { stepText } from './comparison-format.ts';
import { findLatestJump, trendsOutcome } from './trend-changes.ts';
import {
  type Block,
  GAP,
  type MarkedCell,
  numberColumn,
  paragraph,
  type Row,
  section,
  sentenceList,
  separate,
  textColumn,
} from '../layout/block.ts';
import { renderForTerminal } from '../layout/terminal-renderer.ts';
import type { TextOptions } from '../layout/text.ts';
import { orderWarning, scalingNote, trendValueText } from './trend-format.ts';

/** Maximum number of points in a sparkline. Shows the latest. */
const MAX_BARS = 24;
const CHANGE = '┊';
/** Maximum number of listed changes of a machine. Shows the latest. */
const MAX_MACHINE_CHANGES = 5;
const ROUNDING = 1e-9;

/** Returns text that ends in a newline. Text from results cannot contain terminal escapes. */
export function renderTrends(trends: Trends, options: TextOptions): string {
  const refusals = trends.refused.map(({ reason }) => reason);
  const blocks = separate([
    ...trends.machines.map((_, machine) => machineBlocks(trends, machine)),
    section('not read', [{ ...sentenceList('-', refusals), tone: 'doubtful' }], { titleIn: 'rule' }),
    explainTrends(trends).map((text) => paragraph(text, { tone: 'faint' })),
    bisectBlocks(trends),
    outcomeBlocks(trends),
  ]);
  return renderForTerminal([GAP, ...blocks], options);
}

/** Returns only the outcome of --since. Empty without that flag. */
export function renderSince(trends: Trends, options: TextOptions): string {
  return trends.since === undefined ? '' : renderForTerminal([GAP, ...outcomeBlocks(trends)], options);
}

function outcomeBlocks(trends: Trends): Block[] {
  const { since, series, questions, notes = [] } = trends;
  const { symbol, mood, words, exitCode } = trendsOutcome(trends);
  const hint = since === undefined ? ' Only --since judges changes.' : '';
  const regressions = (since?.regressions ?? []).map(({ series: index, change }) =>
    describeChange(series[index] as Trend, change),
  );
  const remarks = [...describeGaps(questions), ...listRemedies(questions), ...notes];
  return [
    paragraph(`${symbol} ${words} (exit code ${exitCode})`, { tone: mood }),
    ...regressions.map((text) => paragraph(text, { indent: 4 })),
    { kind: 'list', marker: '-', items: remarks.map((text) => ({ text })) },
    paragraph(`${describeCoverage(questions)}${hint}`),
  ];
}

function machineBlocks({ machines, results, series: all }: Trends, machine: number): Block[] {
  const series = all.filter((each) => each.machine === machine);
  if (series.length === 0) return [];
  const counted = new Set(series.flatMap(({ exact, points }) => (exact === true ? points.map(({ id }) => id) : [])));
  const own = results.filter((each) => each.machine === machine || counted.has(each.id));
  const title = `${plural(own.length, 'result')} ${counted.size > 0 ? 'with counted instructions' : 'of one machine'}`;
  const facts = Object.entries(machines[machine] ?? {}).map(([what, value]) => `${what} ${value}`);
  const range = own.length === 1 ? own[0]?.id : `${own[0]?.id} to ${own.at(-1)?.id}`;
  const columns = [textColumn(), textColumn(), numberColumn('latest'), numberColumn('band'), textColumn()];
  const changes = series.flatMap((each) => (each.changes ?? []).map((_, change) => describeChange(each, change)));
  const blocks: Block[] = [
    paragraph(joinItems(facts), { tone: 'faint' }),
    paragraph(range ?? '', { tone: 'faint' }),
    { kind: 'table', keepsNames: true, columns, rows: series.map(trendRow) },
    ...changes.map((text) => paragraph(text, { indent: 4, tone: 'doubtful' })),
    ...listMachineChanges(series).map((text) => paragraph(text, { indent: 4, tone: 'faint' })),
  ];
  return [section(title, blocks, { titleIn: 'rule' })];
}

function trendRow(trend: Trend): Row {
  const { unit, metric, points, band } = trend;
  const format = (value: number): string => trendValueText(unit, value, metric);
  const bandText = band === undefined ? '–' : `${format(band.low)} to ${format(band.high)}`;
  return { cells: [trendName(trend), barsOf(trend), format(points.at(-1)?.value ?? 0), bandText, standing(trend)] };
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

function standing(trend: Trend): MarkedCell {
  const { points, band, changes, exact } = trend;
  const [jump] = findLatestJump(trend);
  if (jump !== undefined) return { text: jump.word, tone: 'bad' };
  if (exact === true) return changes?.length === 0 ? { text: 'same', tone: 'faint' } : { text: 'changed', tone: 'doubtful' };
  const latest = points.at(-1)?.value ?? 0;
  if (changes !== undefined && changes.length > 0) return { text: 'changed?', tone: 'doubtful' };
  if (band === undefined) return { text: 'too few', tone: 'faint' };
  // Allow a small tolerance, because converting to logarithms and back causes rounding errors.
  const isOutside = latest < band.low * (1 - ROUNDING) || latest > band.high * (1 + ROUNDING);
  return isOutside ? { text: 'outside', tone: 'doubtful' } : { text: 'within', tone: 'faint' };
}

function describeChange(trend: Trend, index: number): string {
  const change = known(trend.changes?.[index], 'the series has this change');
  const { id = '', commit, machineChanges } = trend.points[change.at] ?? {};
  const where = commit === undefined ? id : `${id} (commit ${commit.slice(0, 7)})`;
  const also = machineChanges === undefined ? '' : `; the machine changed at the same time: ${machineChanges.join(', ')}`;
  return `${trendName(trend)}: ${stepText(trend, change, where)}${also}`;
}

function listMachineChanges(series: readonly Trend[]): string[] {
  const points = series.flatMap((each) => each.points);
  const texts = points.flatMap(({ id, machineChanges }) =>
    machineChanges ? [`from ${id} on: ${machineChanges.join(', ')}`] : [],
  );
  return [...new Set(texts)].slice(-MAX_MACHINE_CHANGES);
}

/** Explains how reliable the marks for changes in the sparklines are. */
function explainTrends(trends: Trends): string[] {
  const { series: all, falseRate, leastPoints } = trends;
  const series = all.filter(({ exact }) => exact !== true);
  const looked = series.filter(({ changes }) => changes !== undefined).length;
  const changed = series.filter(({ changes = [] }) => changes.length > 0).length;
  const least = `${leastPoints} points or more`;
  const found =
    looked === 0
      ? `No figure has the ${least} that are needed to detect a change.`
      : `Changes are suspected in ${changed} of the ${looked} series with ${least}. Among series without a real change, at most ${formatPercent(falseRate)} show one (here ${Number((looked * falseRate).toFixed(2))} by chance); a machine that was busy for a while causes more false alarms.`;
  const band = 'The band is the median of the points since the last change, plus or minus three robust standard deviations.';
  return [orderWarning(trends), scalingNote(trends), found, band].filter((text) => text !== undefined);
}
