// The blocks of a run's short report, which the screen and Markdown show.

import { dirname } from 'node:path';
import { formatCount, formatRate, plural } from '../../../../runtime/numbers.ts';
import { fit } from '../../../../runtime/plain-text.ts';
import { isCountOnly } from '../../../result/parts/microbenchmarks.ts';
import type { Microbenchmark, Run, ScenarioResult } from '../../../result/schema.ts';
import { fixedLines, RANK, type ScreenPart } from '../layout/fit-screen.ts';
import { commandLine } from '../verdict/next-steps.ts';
import { outcomeOf } from '../verdict/outcome.ts';
import { slowestLink, tracePlaces } from '../causes/path-table.ts';
import { commitText } from '../summary.ts';
import { plainDeep, type Style } from '../layout/text.ts';
import { afterBench, benchLegend } from './bench.ts';
import { type Block, drawing, GAP, type List, numberColumn, OPTIONAL_GAP, paragraph, textColumn } from '../layout/block.ts';
import { countedBenchmarksTable } from './counts.ts';
import { phrase, quote } from '../layout/phrase.ts';
import { scenarioBlocks } from './scenario.ts';
import { coverageBlocks } from './coverage.ts';
import { formatMedian, formatSpread } from '../figures/benchmark-spread.ts';

/** The files of a run, as shown to the user. */
export interface RunFiles {
  /** Path of run.json. */
  readonly path: string;
  /** Path of the result's page, if there is one. */
  readonly page?: string;
}

const MAX_REASON_LINES = 4;
const MAX_KEPT_ROWS = 16;
const MAX_MARKDOWN_BENCHMARKS = 500;

/**
 * Returns the short report of a run. Only the terminal shows the paths in `files`, because a reader of Markdown is on another
 * machine.
 */
export function runBlocks(original: Run, files?: RunFiles): Block[] {
  const run = plainDeep(original);
  const { path = '', page } = plainDeep(files) ?? {};
  const isBench = run.command[0] === 'bench';
  return [
    ...microbenchmarks(run.microbenchmarks.filter((each) => !isCountOnly(each))),
    countedBenchmarksTable(run.microbenchmarks.filter(isCountOnly)),
    ...(isBench ? [drawing((style, width) => [benchLegend(run, style, width)])] : []),
    ...run.scenarios.flatMap((scenario) => [GAP, ...scenarioBlocks(scenario, dirname(path))]),
    GAP,
    ...verdict(run),
    OPTIONAL_GAP,
    drawing((style) => [places(run, path, page, style), ...(isBench ? [afterBench(run, style)] : [])]),
    footer(run),
  ];
}

/** Lists the microbenchmarks. The screen shows one from each suite, and Markdown has all of them in a folded table. */
function microbenchmarks(all: readonly Microbenchmark[]): Block[] {
  if (all.length === 0) return [];
  const times = all.map((each) => (each.repeatMedians ? `${formatMedian(each)} (${describeSpread(each)})` : formatMedian(each)));
  const rows = all.map(({ id, status, nanoseconds, operationsPerSecond = 0 }, at) => ({
    cells:
      nanoseconds === undefined
        ? [quote(id), status === 'idle' ? 'no work' : 'failed', '']
        : [quote(id), times[at] ?? '', formatRate(operationsPerSecond)],
    foldedUnder: `Microbenchmarks: ${formatCount(all.length)}`,
  }));
  const columns = [textColumn('benchmark'), numberColumn('median'), numberColumn('ops/s')];
  return [
    drawing((style, width) => firstOfEachSuite(all, style, width)),
    { kind: 'table', only: 'markdown', columns, rows, maxMarkdownRows: MAX_MARKDOWN_BENCHMARKS },
  ];
}

function describeSpread(benchmark: Microbenchmark): string {
  return `${formatSpread(benchmark)}${benchmark.unsettled ? `; did not settle: ${benchmark.unsettled}` : ''}`;
}

/** Suites begin with a benchmark of such a name to show the cost without the code under test. */
const BASELINE = /\/(bare-|promise-all-)|-direct$/;

/** Lists one measured benchmark of each suite. The reasons for the exit code name the failed ones. */
function firstOfEachSuite(all: readonly Microbenchmark[], style: Style, width: number): ScreenPart[] {
  const measured = all.filter(({ nanoseconds }) => nanoseconds !== undefined);
  const shown = [...Map.groupBy(measured, ({ id }) => id.split('/')[0]).values()].flatMap(
    (suite) => suite.find(({ id }) => !BASELINE.test(id)) ?? suite.slice(0, 1),
  );
  const idWidth = Math.max(0, ...shown.map(({ id }) => id.length));
  const timeWidth = Math.max(0, ...shown.map((each) => formatMedian(each).length));
  const rows = shown.map(
    (each) => `    ${each.id.padEnd(idWidth)}  ${formatMedian(each).padStart(timeWidth)}  ${describeSpread(each)}`,
  );
  const words = `${formatCount(shown.length)} of ${formatCount(measured.length)}, one from each suite: median and spread`;
  return [
    fixedLines(['', `  ${style.strong('microbenchmarks')}  ${style.faint(words)}`]),
    {
      rank: RANK.figure,
      items: rows.map((row) => [fit(row, width)]),
      keep: MAX_KEPT_ROWS,
      more: () => style.faint('    and more on the page'),
    },
  ];
}

function verdict(run: Run): Block[] {
  const { passed, words, reasons } = outcomeOf(run);
  const marks = passed
    ? ({ symbol: '✓', tone: 'good', emoji: '✅' } as const)
    : ({ symbol: '✗', tone: 'bad', emoji: '❌' } as const);
  return [
    { kind: 'outcome', ...marks, words, exitCode: run.exit.code },
    // On the screen, the missed thresholds are right above the verdict, so leave them out of the verdict's reasons.
    { ...reasonList(outcomeOf(run, 'threshold').reasons), only: 'terminal' },
    { ...reasonList(reasons), only: 'markdown' },
    ...coverageBlocks(run.questions),
  ];
}

function reasonList(reasons: readonly string[]): List {
  return {
    kind: 'list',
    marker: '-',
    place: 'top',
    items: reasons.map((reason) => ({ text: quote(reason) })),
    maxLines: MAX_REASON_LINES,
    shortening: { rank: RANK.verdict, keep: 1, more: (count) => `and ${formatCount(count)} more` },
  };
}

/** Lists where to find the result, its page and its traces. The lines are not wrapped, so that they can be copied. */
function places({ scenarios }: Run, path: string, page: string | undefined, style: Style): ScreenPart {
  const traced = scenarios.flatMap(({ traces }) => traces ?? []);
  const link = slowestLink({ page: traced[0]?.page, list: traced.flatMap(({ list }) => list) });
  const rows = [
    page === undefined ? ['result', path] : ['page', page],
    ...[...new Set(traced.flatMap(tracePlaces))].map((where) => ['traces', where]),
    ...(link === undefined ? [] : [['trace', link]]),
    ...scenarios
      .flatMap(callsLink)
      .filter((each) => each !== link)
      .slice(0, 1)
      .map((each) => ['calls', each]),
    ['more', commandLine(['report', dirname(path)])],
  ];
  return fixedLines(rows.map(([label = '', text]) => `  ${style.faint(label.padEnd('result'.length))}  ${text}`));
}

/** Links to the trace with the most calls, because the slowest request may have overlapped others, and then shows none. */
function callsLink({ traces }: ScenarioResult): string[] {
  return traces?.page === undefined || traces.withMostCalls === undefined
    ? []
    : [traces.page.replace('{traceId}', traces.withMostCalls)];
}

/** Tells a reader of Markdown which run this was. */
function footer({ id, exit, environment: { git, cores } }: Run): Block {
  const commit = git === undefined ? '' : phrase` · ${quote(commitText(git))}`;
  const text = phrase`exit code ${String(exit.code)} · ${quote(id)}${commit} · ${plural(cores, 'core')}`;
  return paragraph(text, { only: 'markdown', place: 'footer' });
}
