// Renders a comparison for the terminal.

import { type Comparison, type Measurement, perOperation } from '../../result/comparison.ts';
import {
  causeTexts,
  correctnessTexts,
  countsText,
  openingOf,
  quantityText,
  ratioIntervalText,
  ratioText,
  sideText,
  speedText,
  verdictCounts,
} from './comparison-words.ts';
import { formatBytes } from '../../../runtime/numbers.ts';
import { rule } from './scenario-sections.ts';
import { type Cell, hang, joinSections, layoutOf, plainDeep, type Style, table, type TextOptions, wrap } from './text.ts';

/** Smaller differences in allocated bytes are noise and not shown. */
const ALLOCATION_SCATTER = 0.05;

/** Columns for the numbers. If the longest label does not fit beside them, drops the interval. */
const NUMBERS_WIDTH = 69;

/** Maximum number of names to list that only one side has. The JSON has them all. */
const MAX_MISSING = 20;

/** Maximum number of inconclusive results to list. Only large differences qualify. */
const MAX_UNCLEAR = 10;
const CLOSELY = Math.log(1.25);

const MOODS = { slower: 'bad', faster: 'good', same: 'faint', inconclusive: 'faint', incomparable: 'doubtful' } as const;

export interface ComparisonTextOptions extends TextOptions {
  /** Whether to list times without a clear change. Default: false, which only counts them. */
  readonly all?: boolean;
}

/** Ends in a newline. Text from results cannot contain terminal escapes. */
export function renderComparison(original: Comparison, options: ComparisonTextOptions): string {
  const comparison = plainDeep(original);
  const { style, width } = layoutOf(options);
  const changed = byEffect(comparison.measurements.filter(isChange));
  const unclear = byEffect(comparison.measurements.filter(({ verdict }) => verdict === 'inconclusive'));
  const largest = options.all === true ? [] : unclear.filter((each) => effectOf(each) > CLOSELY).slice(0, MAX_UNCLEAR);
  const rest = comparison.measurements.filter((each) => !isChange(each) && !largest.includes(each));
  return joinSections([
    heading(comparison, style, width),
    summary(comparison, style, width),
    times('changed', changed, style, width),
    times('the largest of the other differences, none of them clear', largest, style, width),
    ...(options.all === true ? unchanged(rest, style, width) : [hint(rest, style)]),
    counts(comparison, options.all === true, style, width),
    allocations(comparison, style, width),
    missing(comparison, style, width),
  ]);
}

/** Whether the change is clear. Everything else is folded away. */
export const isChange = ({ verdict }: Measurement): boolean => verdict === 'slower' || verdict === 'faster';

/** Sorts by size of the effect, in either direction. */
export function byEffect(measurements: readonly Measurement[]): Measurement[] {
  return measurements.toSorted((a, b) => effectOf(b) - effectOf(a));
}

function effectOf({ corrected, ratio = 1 }: Measurement): number {
  return Math.abs(Math.log(corrected ?? ratio));
}

function unchanged(measurements: readonly Measurement[], style: Style, width: number): string[][] {
  const scenarios = [...new Set(measurements.filter(isOfScenario).map(({ name }) => name))];
  const of = (name: string | undefined) =>
    measurements.filter((each) => (name === undefined ? !isOfScenario(each) : isOfScenario(each) && each.name === name));
  return [undefined, ...scenarios].map((name) => times(name ?? 'microbenchmarks', of(name), style, width));
}

function hint(measurements: readonly Measurement[], style: Style): string[] {
  const { length } = measurements;
  return length === 0 ? [] : [style.faint(`  ${length} other times without a clear change: --all lists them`)];
}

const isOfScenario = ({ kind }: Measurement) => kind === 'scenario';

function heading({ base, head }: Comparison, style: Style, width: number): string[] {
  return [...hang('BASE  ', sideText(base), width).map(style.strong), ...hang('HEAD  ', sideText(head), width).map(style.strong)];
}

/** Lists differences between the environments, the most important first. */
function machines({ differences }: Comparison, style: Style, width: number): string[] {
  const weights = ['much', 'some', 'little'] as const;
  return weights.flatMap((weight) => {
    const these = differences.filter(({ matters }) => matters === weight);
    const paint = weight === 'little' ? style.faint : style.doubtful;
    const texts = these.map(({ what, base, head }) => `${what} ${base}, and ${head}`);
    return these.length === 0
      ? []
      : hang('  ', `another environment, which matters ${weight}: ${texts.join('; ')}`, width).map(paint);
  });
}

function times(title: string, measurements: readonly Measurement[], style: Style, width: number): string[] {
  if (measurements.length === 0) return [];
  const hasRoom = Math.max(...measurements.map((each) => labelOf(each).length)) + NUMBERS_WIDTH <= width;
  const isCorrected = measurements.some(({ corrected }) => corrected !== undefined);
  const columns = ['', 'BASE', 'HEAD', 'ratio', ...(isCorrected ? ['corrected'] : []), ...(hasRoom ? ['interval'] : []), ''];
  const heads = columns.map((text) => ({ text, paint: style.faint }));
  const rows = measurements.map((each): (Cell | string)[] => [
    labelOf(each),
    quantityText(each, each.base?.value),
    quantityText(each, each.head?.value),
    ratioText(each.ratio),
    ...(isCorrected ? [ratioText(each.corrected)] : []),
    ...(hasRoom ? [ratioIntervalText(each.ratioInterval)] : []),
    { text: each.verdict, paint: style[MOODS[each.verdict]] },
  ]);
  return [
    rule(title, style, width),
    ...table([heads, ...rows], { align: `lrrr${isCorrected ? 'r' : ''}${hasRoom ? 'r' : ''}l`, indent: 2, width }),
    ...reasons(measurements, style, width),
  ];
}

function labelOf({ kind, name, metric }: Measurement): string {
  if (kind === 'scenario') return `${name} ${metric}`;
  return metric === 'median' ? name : `${name} ${metric}`;
}

function reasons(measurements: readonly Measurement[], style: Style, width: number): string[] {
  return [...Map.groupBy(measurements, ({ reason }) => reason)].flatMap(([reason, same]) => {
    if (reason === undefined) return [];
    const labels = same.map(labelOf);
    const whose =
      labels.length === measurements.length ? 'all' : labels.length > 3 ? `${labels.length} of them` : labels.join(', ');
    return hang('  ', `${whose}: ${reason}`, width).map(style.faint);
  });
}

function counts({ counts }: Comparison, isWhole: boolean, style: Style, width: number): string[] {
  const lines = countsTable(counts, isWhole, style, width);
  return lines.length === 0
    ? []
    : [...lines, `  ${style.faint('deterministic, compared exactly: one that rose is a regression')}`];
}

/** @param isWhole whether to list the counts that stayed the same, too */
export function countsTable(counts: Comparison['counts'], isWhole: boolean, style: Style, width: number): string[] {
  const all = isWhole ? counts : counts.filter(({ verdict }) => verdict !== 'same');
  if (all.length === 0) return [];
  const heads = ['', 'BASE', 'HEAD', ''].map((text) => ({ text, paint: style.faint }));
  const paints = { more: style.bad, fewer: style.good, same: style.faint, undecided: style.doubtful };
  const rows = all.map(({ benchmark, count, base, head, verdict }): (Cell | string)[] => [
    `${benchmark} ${count}`,
    perOperation(base),
    perOperation(head),
    { text: verdict, paint: paints[verdict] },
  ]);
  const reasons = [...Map.groupBy(all, ({ reason }) => reason)].flatMap(([reason, of]) =>
    reason === undefined
      ? []
      : hang('  ', `${of.map(({ benchmark }) => benchmark).join(', ')}: ${reason}`, width).map(style.faint),
  );
  return [
    rule('counts per operation', style, width),
    ...table([heads, ...rows], { align: 'lrrl', indent: 2, width }),
    ...reasons,
  ];
}

function allocations({ allocations: all }: Comparison, style: Style, width: number): string[] {
  const changed = all.filter(({ base, head }) => Math.abs(head - base) > Math.max(8, ALLOCATION_SCATTER * base));
  if (changed.length === 0) return [];
  const heads = ['', 'BASE', 'HEAD', 'ratio'].map((text) => ({ text, paint: style.faint }));
  const rows = changed.map(({ benchmark, base, head }) => [
    benchmark,
    formatBytes(base),
    formatBytes(head),
    base === 0 ? '–' : ratioText(head / base),
  ]);
  return [
    rule('allocated per operation', style, width),
    ...table([heads, ...rows], { align: 'lrrr', indent: 2, width }),
    ...hang(
      '  ',
      `where it differs by more than 5 %, ${changed.length} of ${all.length}; measured, and of the same code not the same twice: reported, never gated`,
      width,
    ).map(style.faint),
  ];
}

function missing({ onlyInBase, onlyInHead }: Comparison, style: Style, width: number): string[] {
  const list = (names: readonly string[]) => {
    const more = names.length - MAX_MISSING;
    return more > 0 ? [...names.slice(0, MAX_MISSING), `and ${more} more`] : names;
  };
  return [
    ...(onlyInBase.length === 0 ? [] : hang('only in BASE  ', list(onlyInBase), width)),
    ...(onlyInHead.length === 0 ? [] : hang('only in HEAD  ', list(onlyInHead), width)),
  ].map(style.doubtful);
}

function summary(comparison: Comparison, style: Style, width: number): string[] {
  const { measurements, counts: all, exit, onTimes } = comparison;
  const speed = speedText(comparison);
  const words = measurements.length === 0 ? ['no times in both'] : verdictCounts(measurements);
  const opening = openingOf(comparison);
  const hasRisen = all.some(({ verdict }) => verdict === 'more');
  return [
    `  ${style[opening.mood](`${opening.symbol} ${opening.words}`)} ${style.faint(`(exit code ${exit.code})`)}`,
    ...exit.reasons.flatMap((reason) => hang('    - ', reason, width)),
    ...causeTexts(comparison).flatMap((text) => hang('    - ', text, width)),
    ...correctnessTexts(comparison).flatMap((text) => hang('  ', text, width)),
    ...wrap(`times: ${words.join(', ')}`, width - 2).map((line) => `  ${line}`),
    `  ${hasRisen ? style.bad(countsText(all)) : countsText(all)}`,
    ...(speed === undefined ? [] : hang('  ', speed, width).map(style.faint)),
    ...machines(comparison, style, width),
    ...hang('  ', onTimes, width).map(style.faint),
  ];
}
