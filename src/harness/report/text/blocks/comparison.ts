// The blocks of a comparison of two results.

import { formatBytes, plural } from '../../../../runtime/numbers.ts';
import type { Allocation, Comparison } from '../../../result/documents/comparison.ts';
import { COUNT_TOPIC } from '../../../compare/recorded/comparison-questions.ts';
import { REQUEST_TOPIC } from '../../../compare/recorded/request-questions.ts';
import type { Question } from '../../../result/parts/questions.ts';
import { describeComparisonCoverage } from '../comparison/comparison-coverage.ts';
import { describeGaps, listFailures, listRemedies, outcomeBlock } from '../comparison/answers.ts';
import {
  byEffect,
  causePhrases,
  correctnessTexts,
  countsText,
  effectOf,
  isIncomparable,
  looksMuchSlower,
  nameRow,
  noteOnTime,
  openingOf,
  quantityText,
  ratioIntervalText,
  ratioText,
  sideText,
  speedText,
  verdictCounts,
} from '../comparison/comparison-format.ts';
import { type Change, changeSentence, changesTable } from '../comparison/change.ts';
import { comparisonChanges, describeCount, findLeadingChange } from '../comparison/comparison-changes.ts';
import { profilePhrases } from '../comparison/profile-format.ts';
import { plainDeep } from '../layout/text.ts';
import { type Block, GAP, numberColumn, paragraph, type Table, textColumn } from '../layout/block.ts';
import { countsTable } from './counts.ts';
import { type Phrase, phrase, quote, series } from '../layout/phrase.ts';
import type { RecordedTimeRow } from '../../../result/documents/recorded-rows.ts';

/** Allocated bytes that differ by less than this share count as unchanged. */
const ALLOCATION_NOISE = 0.05;

/** Width in characters that a table of times needs besides its labels, if the table shows the confidence interval. */
const NUMBERS_WIDTH = 58;

/** Maximum number of names in the lists 'only in BASE' and 'only in HEAD', unless `all` is set. */
const MAX_MISSING = 20;

/** Maximum number of undecided times to list, and the smallest effect that a time must have to be listed. */
const MAX_UNCLEAR = 10;
const MIN_UNCLEAR_EFFECT = Math.log(1.25);

const TONES = { slower: 'bad', faster: 'good', same: 'faint', undecided: 'faint' } as const;

/** Returns the report of a comparison. With `all`, it also lists the times and counts that did not change. */
export function comparisonBlocks(original: Comparison, { all }: { readonly all: boolean }): Block[] {
  const comparison = plainDeep(original);
  const changes = comparisonChanges(comparison);
  const counts = comparison.counts.map(describeCount);
  const beyond = comparison.counts.some(({ tolerance }) => tolerance) ? ' beyond their tolerance' : '';
  const largest = findLeadingChange(listFailures(comparison.questions).length > 0 ? [] : changes, counts);
  const ofRequests = changes.filter(({ quantity, isFolded }) => quantity !== undefined && (all || !isFolded));
  const ofCluster = changes.filter(({ isCost, isFolded }) => isCost === true && (all || !isFolded));
  const ofSurvey = changes.filter(({ row, isFolded }) => row?.type === 'survey' && (all || !isFolded));
  const foldedUnder = plural(changes.filter(({ isFolded }) => isFolded).length, 'other figure');
  return [
    GAP,
    { kind: 'sides', base: sideText(comparison.base), head: sideText(comparison.head) },
    GAP,
    ...summary(comparison, largest, ofRequests),
    { ...changesTable('compare', changes, foldedUnder, largest), only: 'markdown' },
    { ...changesTable("the cluster's costs", ofCluster, ''), only: 'terminal' },
    { ...changesTable('failures and counts of requests', ofRequests, ''), only: 'terminal' },
    { ...changesTable('survey: one request alone', ofSurvey, ''), only: 'terminal' },
    ...times(comparison.measurements, all).map((block) => ({ ...block, only: 'terminal' as const })),
    {
      ...countsTable(comparison.counts, all),
      caption: `these counts do not vary between runs, so any increase${beyond} is a regression`,
    },
    ...allocations(comparison.allocations),
    GAP,
    namesOnlyIn('BASE', comparison.onlyInBase, all),
    namesOnlyIn('HEAD', comparison.onlyInHead, all),
    paragraph(describeComparisonCoverage([comparison]), { place: 'footer' }),
  ];
}

function summary(comparison: Comparison, largest: Change | undefined, ofRequests: readonly Change[]): Block[] {
  const { measurements, survey = [], counts, questions, onTimes } = comparison;
  const hasRisen = counts.some(({ verdict }) => verdict === 'more');
  const explained = ofRequests.filter((each) => each !== largest && each.direction === 'worse' && each.causes !== undefined);
  const { ofCounts = [], others = [] } = Object.groupBy(listFailures(questions), ({ topic }) =>
    topic === COUNT_TOPIC ? 'ofCounts' : 'others',
  );
  // A sentence that names the queries says more than the reason does, and Markdown has the table of changes.
  const isExplained = ({ topic, figure }: Question): boolean =>
    topic === REQUEST_TOPIC && explained.some(({ quantity }) => quantity === figure);
  const reasons = [
    ...others.filter((each) => !isExplained(each)).map(({ reason }) => quote(reason)),
    ...describeGaps(questions),
    ...listRemedies(questions),
  ];
  const toItems = (texts: readonly Phrase[]) => texts.map((text) => ({ text }));
  return [
    outcomeBlock(openingOf([comparison])),
    paragraph(largest === undefined ? '' : changeSentence(largest), {
      place: 'title',
      indent: 4,
      only: hasRisen ? 'markdown' : undefined,
    }),
    {
      kind: 'list',
      marker: '-',
      only: 'terminal',
      items: toItems([...ofCounts.map(({ reason }) => reason), ...explained.map(changeSentence)]),
    },
    { kind: 'list', marker: '-', items: toItems([...reasons, ...causePhrases(comparison), ...profilePhrases(comparison)]) },
    ...correctnessTexts(comparison).map((text) => paragraph(quote(text))),
    paragraph(`times: ${verdictCounts(measurements).join(', ') || 'no times in both'}`, { only: 'terminal' }),
    paragraph(survey.length === 0 ? '' : `times of single requests in the survey: ${verdictCounts(survey).join(', ')}`, {
      only: 'terminal',
    }),
    paragraph(counts.length === 0 ? '' : countsText(counts), { only: 'terminal', tone: hasRisen ? 'bad' : undefined }),
    paragraph(speedText([comparison]) ?? '', { place: 'footer', tone: 'faint' }),
    ...environments(comparison),
    paragraph(onTimes, { place: 'footer', tone: 'faint' }),
  ];
}

/** Lists differences between the environments, the most important first. */
function environments({ differences }: Comparison): Block[] {
  return (['much', 'some', 'little'] as const).flatMap((weight) => {
    const texts = differences
      .filter(({ matters }) => matters === weight)
      .map(({ what, base, head }) => `${what} ${base}, and ${head}`);
    const sentence = phrase`another environment, which matters ${weight}: ${quote(texts.join('; '))}`;
    return texts.length === 0 ? [] : [paragraph(sentence, { tone: weight === 'little' ? 'faint' : 'doubtful' })];
  });
}

function times(measurements: readonly RecordedTimeRow[], all: boolean): Block[] {
  const isChange = ({ verdict }: RecordedTimeRow): boolean => verdict === 'slower' || verdict === 'faster';
  const isAlone = new Set(measurements.map(({ experiment }) => experiment)).size === 1;
  const changed = timesTable('changed', byEffect(measurements.filter(isChange)), isAlone);
  const others = measurements.filter((each) => !isChange(each));
  return [changed, ...(all ? allOtherTimes(others, isAlone) : largestOtherTimes(others, isAlone))];
}

/** Returns a table for the microbenchmarks, and one for each scenario. */
function allOtherTimes(others: readonly RecordedTimeRow[], isAlone: boolean): Block[] {
  const microbenchmarks = others.filter(({ kind }) => kind !== 'scenario');
  const scenarios = Map.groupBy(
    others.filter(({ kind }) => kind === 'scenario'),
    ({ experiment }) => experiment,
  );
  return [
    timesTable('microbenchmarks', microbenchmarks, isAlone),
    ...[...scenarios].map(([name, own]) => timesTable(quote(name), own, isAlone)),
  ];
}

function largestOtherTimes(others: readonly RecordedTimeRow[], isAlone: boolean): Block[] {
  const unclear = others.filter((each) =>
    isIncomparable(each) ? looksMuchSlower(each) : each.verdict === 'undecided' && effectOf(each) > MIN_UNCLEAR_EFFECT,
  );
  const largest = byEffect(unclear).slice(0, MAX_UNCLEAR);
  const incomparable = others.filter((each) => isIncomparable(each) && !largest.includes(each)).length;
  const unchanged = others.length - largest.length - incomparable;
  const hidden = [
    ...(unchanged === 0 ? [] : [`${plural(unchanged, 'other time')} without a clear change`]),
    ...(incomparable === 0 ? [] : [plural(incomparable, 'undecided time')]),
  ];
  const rows = largest.map((each) => ({ ...each, reason: noteOnTime(each) }));
  return [
    timesTable('the largest of the undecided differences', rows, isAlone),
    GAP,
    paragraph(hidden.length === 0 ? '' : `${hidden.join(', and ')}: --all lists them`, { tone: 'faint' }),
  ];
}

function timesTable(title: Phrase, measurements: readonly RecordedTimeRow[], isAlone: boolean): Table {
  const nameTime = (row: RecordedTimeRow): string => `${nameRow(row, isAlone)} ${row.figure}`.trim();
  const longestLabel = Math.max(0, ...measurements.map((each) => nameTime(each).length));
  return {
    kind: 'table',
    title,
    keepsNames: true,
    columns: [
      textColumn(),
      ...['BASE', 'HEAD', 'ratio'].map(numberColumn),
      { ...numberColumn('interval'), minScreenWidth: longestLabel + NUMBERS_WIDTH },
      textColumn(),
    ],
    rows: measurements.map((each) => ({
      cells: [
        quote(nameTime(each)),
        quantityText(each, each.base?.value),
        quantityText(each, each.head?.value),
        ratioText(each.ratio),
        ratioIntervalText(each.ratioInterval),
        { text: each.verdict, tone: isIncomparable(each) ? 'doubtful' : TONES[each.verdict] },
      ],
      note: { name: nameTime(each), text: each.reason },
    })),
    nameRows(names) {
      if (names.length > 1 && names.length === measurements.length) return 'all of them';
      return names.length > 3 ? `${names.length} of them` : names.join(', ');
    },
  };
}

/** The terminal lists only allocations that changed. Markdown lists all, in a folded table. */
function allocations(all: readonly Allocation[]): Block[] {
  const changed = all.filter(({ base, head }) => Math.abs(head - base) > Math.max(8, ALLOCATION_NOISE * base));
  const caption = `where it differs by more than 5 %, ${changed.length} of ${all.length}; this varies between runs of the same code, so it never fails the command`;
  return [
    { ...allocationsTable(changed), only: 'terminal', caption },
    { ...allocationsTable(all), only: 'markdown' },
  ];
}

function allocationsTable(shown: readonly Allocation[]): Table {
  return {
    kind: 'table',
    title: 'allocated per operation',
    keepsNames: true,
    columns: [textColumn(), ...['BASE', 'HEAD', 'ratio'].map(numberColumn)],
    rows: shown.map(({ benchmark, base, head }) => ({
      cells: [quote(benchmark), formatBytes(base), formatBytes(head), base === 0 ? '–' : ratioText(head / base)],
      foldedUnder: 'Allocated per operation (only reported)',
    })),
  };
}

function namesOnlyIn(side: 'BASE' | 'HEAD', names: readonly string[], all: boolean): Block {
  const shown = all ? names : names.slice(0, MAX_MISSING);
  const more = shown.length < names.length ? [`and ${names.length - shown.length} more`] : [];
  return paragraph(series([...shown.map(quote), ...more]), { label: `only in ${side}`, tone: 'doubtful' });
}
