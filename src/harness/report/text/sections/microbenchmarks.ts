// The times and counts of a run's microbenchmarks.

import { medianOf } from '../../../../runtime/median.ts';
import {
  formatBytes,
  formatCount,
  formatNanoseconds,
  formatRate,
  formatShare,
  instructionsText,
} from '../../../../runtime/numbers.ts';
import { type Microbenchmark, isCountOnly } from '../../../result/parts/microbenchmarks.ts';
import { rankGroups } from '../../../compare/figures/rank-benchmarks.ts';
import { perOperation } from '../../../result/documents/comparison.ts';
import type { Run } from '../../../result/schema.ts';
import { explainSpread, explainUnsettled, findShownTime, formatTime, hasQuietTimes } from '../figures/benchmark-spread.ts';
import {
  type Block,
  type Column,
  GAP,
  type Paragraph,
  type Row,
  type Section,
  type Table,
  numberColumn,
  paragraph,
  section,
  selectColumns,
  textColumn,
} from '../layout/block.ts';
import { RANK } from '../layout/fit-screen.ts';
import { quote, quoteSentence, series } from '../layout/phrase.ts';
import { groupTable } from './benchmark-groups.ts';
import { sizedTable, summariseSized } from './sized-benchmarks.ts';

const MAX_KEPT_ROWS = 16;

const MAX_MARKDOWN_BENCHMARKS = 500;

/** Suites begin with a benchmark of such a name to show the cost without the code under test. */
const BASELINE = /\/(bare-|promise-all-)|-direct$/;

const BRIEF_HEADS = new Set(['benchmark', 'time', 'median', '±', 'ops/s']);
const NO_WORK = 'no work: a call takes as long as one that does nothing. Perhaps it was optimised away: return its result.';

export function listTimed({ microbenchmarks }: Run): Microbenchmark[] {
  return microbenchmarks.filter((each) => !isCountOnly(each) && each.sized === undefined);
}

/** Returns a table with one row for each of `timed`, and its notes. */
export function timeSection(timed: readonly Microbenchmark[]): Section {
  return section('microbenchmarks', timed.length === 0 ? [] : [timeTable(timed), ...listNotes(timed)], { titleIn: 'rule' });
}

export function countSection(run: Run): Section {
  return section('counts per operation', [countTable(run)], { titleIn: 'rule' });
}

/** The screen shows one benchmark from each suite, and Markdown has all of them in folded tables. */
export function briefMicrobenchmarks(run: Run): Block[] {
  const timed = listTimed(run);
  const measured = timed.filter(({ nanoseconds }) => nanoseconds !== undefined);
  const shown = [...Map.groupBy(measured, ({ id }) => id.split('/')[0]).values()].flatMap(
    (suite) => suite.find(({ id }) => !BASELINE.test(id)) ?? suite.slice(0, 1),
  );
  const subtitle = ` ${formatCount(shown.length)} of ${formatCount(measured.length)}, one from each suite`;
  const sized = summariseSized(run);
  const shortening = { rank: RANK.figure, fixedRows: 1, keep: MAX_KEPT_ROWS, more: () => 'and more on the page' };
  return [
    GAP,
    { ...section('microbenchmarks', [{ ...briefTable(shown), shortening }], { subtitle }), only: 'terminal' },
    ...(sized === '' ? [] : [paragraph(quoteSentence(sized), { indent: 4, tone: 'faint', only: 'terminal' })]),
    foldForMarkdown('Microbenchmarks', briefTable(timed)),
    foldForMarkdown('Groups, the fastest first', groupTable(timed), rankGroups(timed).length),
    foldForMarkdown('Benchmarks at their limits', sizedTable(run)),
    foldForMarkdown('Counted benchmarks', countTable(run)),
  ];
}

function briefTable(timed: readonly Microbenchmark[]): Table {
  const [caption = explainSpread(timed)] = explainUnsettled(timed);
  return { ...selectColumns(timeTable(timed), ({ head }) => BRIEF_HEADS.has(head)), caption };
}

function foldForMarkdown(title: string, whole: Table, count = whole.rows.length): Table {
  const rows = whole.rows.map((row) => ({ ...row, foldedUnder: `${title}: ${formatCount(count)}` }));
  return { ...whole, rows, only: 'markdown', maxMarkdownRows: MAX_MARKDOWN_BENCHMARKS };
}

function timeTable(timed: readonly Microbenchmark[]): Table {
  const isCounted = timed.some(({ instructions }) => instructions !== undefined);
  const columns: Column[] = [
    textColumn('benchmark'),
    ...[hasQuietTimes(timed) ? 'time' : 'median', '±'].map(numberColumn),
    ...[...(hasQuietTimes(timed) ? ['median'] : []), 'min', 'p75', 'p99', 'max'].map((head): Column => ({
      ...numberColumn(head),
      only: 'page',
    })),
    ...['ops/s', 'samples', 'heap/op', ...(isCounted ? ['instructions/op'] : [])].map(numberColumn),
  ];
  return { kind: 'table', indent: 4, columns, rows: timed.map((each) => ({ cells: listCells(each).slice(0, columns.length) })) };
}

function listCells(benchmark: Microbenchmark): Row['cells'] {
  const { id, status, nanoseconds: times, quietTimes, samples, heapBytesPerOperation, instructions } = benchmark;
  const shown = findShownTime(benchmark);
  if (status === 'idle') return [quote(id), { text: 'no work', tone: 'faint' }];
  if (status === 'failed' || times === undefined || shown === undefined)
    return [
      { text: quote(id), tone: 'bad', mark: { symbol: '✗', tone: 'bad' } },
      { text: 'failed', tone: 'bad' },
    ];
  return [
    quote(id),
    { text: formatTime(shown), tone: 'strong' },
    shown.spread === undefined ? '–' : formatShare(shown.spread),
    ...[...(quietTimes ? [times.median] : []), times.min, times.p75, times.p99, times.max].map((ns) =>
      ns === undefined ? '–' : formatNanoseconds(ns),
    ),
    formatRate(1e9 / shown.nanoseconds),
    formatCount(samples),
    heapBytesPerOperation === undefined ? '–' : formatBytes(heapBytesPerOperation),
    instructions === undefined ? '–' : instructionsText(medianOf(instructions)),
  ];
}

function listNotes(timed: readonly Microbenchmark[]): Paragraph[] {
  const uncounted = [...Map.groupBy(timed, ({ notCounted }) => notCounted)].flatMap(([why, same]) =>
    why === undefined ? [] : `not counted: ${same.map(({ id }) => id).join(', ')}: ${why}`,
  );
  const failures = timed.filter(({ status }) => status === 'failed');
  return [
    ...uncounted.map((text) => paragraph(quote(text), { tone: 'doubtful' })),
    ...failures.map(({ id, error = 'no reason given' }) => paragraph(quote(`${id}: ${error}`), { indent: 4, tone: 'bad' })),
    paragraph(explainSpread(timed), { tone: 'faint' }),
    ...explainUnsettled(timed).map((text) => paragraph(quoteSentence(text), { tone: 'doubtful' })),
    paragraph(timed.some(({ status }) => status === 'idle') ? NO_WORK : '', { tone: 'faint' }),
  ];
}

function countTable({ microbenchmarks }: Run): Table {
  const rows = microbenchmarks
    .filter(isCountOnly)
    .map((each) => ({ cells: [quote(each.id), series(listCounts(each).map(quote))] }));
  return { kind: 'table', asList: 'wrap', columns: [textColumn('benchmark'), textColumn('per operation')], rows };
}

/** Lists a benchmark's counts for one operation, such as '5.1 virtual ms' and '3 syncs'. */
function listCounts({ counts }: Microbenchmark): string[] {
  if (counts === undefined) return [];
  const { operations, tolerances } = counts;
  return Object.entries(counts.counted).map(
    ([name, counted]) => `${perOperation({ counted, operations }, tolerances?.[name])} ${name}`,
  );
}
