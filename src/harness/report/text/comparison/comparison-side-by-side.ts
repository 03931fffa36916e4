// Makes one report of several comparisons with the same BASE: one verdict, and one table with a column for each side.

import { plural } from '../../../../runtime/numbers.ts';
import { COUNT_TOPIC } from '../../../compare/recorded/comparison-questions.ts';
import { CLOSELY } from '../../../compare/recorded/judge.ts';
import type { Comparison } from '../../../result/documents/comparison.ts';
import type { Question } from '../../../result/parts/questions.ts';
import { describeComparisonCoverage } from './comparison-coverage.ts';
import { type Block, GAP, type MarkedCell, numberColumn, paragraph, type Table, textColumn } from '../layout/block.ts';
import { type Phrase, phrase, plainText, quote } from '../layout/phrase.ts';
import { plainDeep } from '../layout/text.ts';
import { describeGaps, listFailures, listRemedies, outcomeBlock } from './answers.ts';
import { byImportance, type Change, CHANGE_MARKS, changeSentence } from './change.ts';
import { comparisonChanges, describeCount, findLeadingChange } from './comparison-changes.ts';
import {
  causePhrases,
  correctnessTexts,
  isIncomparable,
  openingOf,
  ratioText,
  sideText,
  speedText,
} from './comparison-format.ts';
import { profilePhrases } from './profile-format.ts';

interface ColumnChange extends Change {
  /** The index of its comparison. */
  readonly column: number;
}

/** With `all`, the table also has the rows that did not change. */
export function sideBySideBlocks(originals: readonly Comparison[], { all }: { readonly all: boolean }): Block[] {
  const comparisons = originals.map((each) => plainDeep(each));
  const labels = labelSides(comparisons);
  const table = sideBySideTable(comparisons);
  const rows = table.rows.filter(({ foldedUnder }) => all || foldedUnder === undefined);
  const hidden = table.rows.length - rows.length;
  return [
    GAP,
    ...listSides(comparisons).map((side, at) => paragraph(phrase`${labels[at] ?? ''}: ${quote(sideText(side))}`)),
    GAP,
    outcomeBlock(openingOf(comparisons)),
    paragraph(describeLead(comparisons) ?? '', { place: 'title', indent: 4 }),
    { kind: 'list', marker: '-', items: listReasons(comparisons).map((text) => ({ text })) },
    { ...table, rows },
    paragraph(hidden === 0 ? '' : `${plural(hidden, 'other figure')}: --all lists them`, { tone: 'faint' }),
    GAP,
    ...listCaveats(comparisons).map((text) => paragraph(text, { place: 'footer', tone: 'faint' })),
    paragraph(describeComparisonCoverage(comparisons), { place: 'footer' }),
  ];
}

function listSides(comparisons: readonly Comparison[]): Comparison['base'][] {
  return comparisons.flatMap(({ base, head }, at) => (at === 0 ? [base, head] : [head]));
}

/** Names BASE and each HEAD. Several are named by their commits, if those tell them apart. */
export function labelSides(comparisons: readonly Comparison[]): string[] {
  if (comparisons.length === 1) return ['base', 'head'];
  const commits = listSides(comparisons).map(({ commit = '' }) => /^[0-9a-f]{7}/.exec(commit)?.[0] ?? '');
  const isDistinct = !commits.includes('') && new Set(commits).size === commits.length;
  return isDistinct ? commits : commits.map((_, at) => (at === 0 ? 'base' : `head ${at}`));
}

function mergeQuestions(comparisons: readonly Comparison[]): Question[] {
  return comparisons.flatMap(({ questions = [] }) => questions);
}

function listChanges(comparisons: readonly Comparison[]): [changes: ColumnChange[], counts: ColumnChange[]] {
  const collect = (list: (comparison: Comparison) => Change[]): ColumnChange[] =>
    comparisons.flatMap((each, column) => list(each).map((change) => ({ ...change, column })));
  return [collect((each) => comparisonChanges(each, comparisons)), collect(({ counts }) => counts.map(describeCount))];
}

export function describeLead(comparisons: readonly Comparison[]): Phrase | undefined {
  const lead = findLeadingChange(...listChanges(comparisons));
  if (lead === undefined || comparisons.length === 1) return lead && changeSentence(lead);
  return phrase`${labelSides(comparisons)[lead.column + 1] ?? ''}: ${changeSentence(lead)}`;
}

export function sideBySideTable(comparisons: readonly Comparison[]): Table {
  const labels = labelSides(comparisons);
  // Each HEAD may be compared with another run of BASE. That makes two rows, so that each ratio is that of its own figures.
  const keyOf = ({ name, figure, base }: Change): string => JSON.stringify([name, figure, base.value]);
  const groups = [...Map.groupBy(byImportance(listChanges(comparisons).flat()), keyOf).values()];
  const isShown = ({ isFolded, quantity, ratio = 1 }: Change): boolean =>
    !isFolded || (quantity === undefined && Math.max(ratio, 1 / ratio) > CLOSELY);
  return {
    kind: 'table',
    title: 'changes',
    caption: `the worst first, with ratios to ${labels[0]}`,
    keepsNames: true,
    columns: [textColumn(), ...labels.map(numberColumn)],
    rows: groups.map((own) => {
      const { name, figure, base } = own[0] as ColumnChange;
      const heads = comparisons.map((_, at) => toCell(own.find(({ column }) => column === at)));
      return {
        cells: [quote(`${name} ${figure}`.trim()), base.text, ...heads],
        foldedUnder: own.some(isShown) ? undefined : 'Other figures',
      };
    }),
  };
}

function toCell(change: Change | undefined): MarkedCell {
  if (change === undefined) return { text: '–' };
  const { head, ratio, quantity, direction, row } = change;
  const size = ratio === undefined || quantity === 'failures' ? '' : ` (${ratioText(ratio)})`;
  if (isIncomparable(row)) return { text: `${head.text} (undecided)`, tone: 'faint' };
  return { text: head.text + size, ...(direction !== 'open' && direction !== 'none' && CHANGE_MARKS[direction]) };
}

/** Lists the reasons and warnings that no row shows. */
export function listReasons(comparisons: readonly Comparison[]): Phrase[] {
  // The table of a single comparison has verdicts and causes, for which that of several has no room.
  const isSingle = comparisons.length === 1;
  const [changes, counts] = listChanges(comparisons);
  const lead = findLeadingChange(changes, counts);
  const explained = changes.filter((each) => !isSingle && each !== lead && each.direction === 'worse' && each.causes);
  return [
    ...sayOnce(comparisons, ({ questions }) => [
      ...listFailures(questions)
        .filter(({ topic }) => !isSingle || topic !== COUNT_TOPIC)
        .map(({ reason }) => quote(reason)),
      ...describeGaps(questions),
    ]),
    ...listRemedies(mergeQuestions(comparisons)),
    ...sayOnce(comparisons, (each, at) => [
      ...explained.filter(({ column }) => column === at).map(changeSentence),
      ...correctnessTexts(each).map(quote),
      ...causePhrases(each),
      ...profilePhrases(each),
    ]),
  ];
}

export function listCaveats(comparisons: readonly Comparison[]): Phrase[] {
  const listNames = (label: string, names: readonly string[]): Phrase[] =>
    names.length === 0 ? [] : [phrase`${label}: ${quote(names.join(', '))}.`];
  const speed = speedText(comparisons, labelSides(comparisons));
  return [
    ...sayOnce(comparisons, ({ onlyInBase, onlyInHead, differences }) => [
      ...listNames('Only in the base', onlyInBase),
      ...listNames('Not in the base', onlyInHead),
      ...differences.map(
        ({ what, base, head, matters }) =>
          phrase`Another environment, which matters ${matters}: ${quote(`${what} ${base}, and ${head}`)}.`,
      ),
    ]),
    ...(speed === undefined ? [] : [speed]),
    ...new Set(comparisons.map(({ onTimes }) => onTimes)),
  ];
}

/** Merges the sentences of all comparisons. With several, each sentence begins with the sides that it is about. */
function sayOnce(comparisons: readonly Comparison[], list: (comparison: Comparison, at: number) => Phrase[]): Phrase[] {
  const labels = labelSides(comparisons);
  const all = comparisons.flatMap((each, at) => list(each, at).map((text) => ({ text, label: labels[at + 1] })));
  return [...Map.groupBy(all, ({ text }) => plainText(text)).values()].map((same) => {
    const text = same[0]?.text ?? '';
    return comparisons.length === 1 ? text : phrase`${same.map(({ label }) => label).join(', ')}: ${text}`;
  });
}
