// The blocks of a run's short report, which the screen and Markdown show.

import { dirname } from 'node:path';
import { formatCount, plural } from '../../../../runtime/numbers.ts';
import type { Run, ScenarioResult } from '../../../result/schema.ts';
import { fixedLines, RANK, type ScreenPart } from '../layout/fit-screen.ts';
import { commandLine } from '../verdict/next-steps.ts';
import { outcomeOf } from '../verdict/outcome.ts';
import { tracePageOf } from '../../../result/parts/traces.ts';
import { slowestLink, tracePlaces } from '../causes/path-table.ts';
import { plainDeep, type Style } from '../layout/text.ts';
import { afterBench, benchLegend } from './bench.ts';
import { type Block, drawing, type List, OPTIONAL_GAP, paragraph, type Outcome } from '../layout/block.ts';
import { phrase, quote, quoteSentence } from '../layout/phrase.ts';
import { scenarioBlocks } from './scenario.ts';
import { coverageBlocks } from './coverage.ts';
import { briefMicrobenchmarks } from '../sections/microbenchmarks.ts';
import { joinScenarios } from './shared-caveats.ts';

/** The files of a run, as shown to the user. */
export interface RunFiles {
  /** Path of run.json. */
  readonly path: string;
  /** Path of the result's page, if there is one. */
  readonly page?: string;
}

const MAX_REASON_LINES = 4;
/** The page folds further reasons, so that the figures stay on its first screen. */
const MAX_UNFOLDED_REASONS = 3;

/**
 * Returns the short report of a run. Only the terminal shows the paths in `files`, because a reader of Markdown is on another
 * machine.
 */
export function runBlocks(original: Run, files?: RunFiles): Block[] {
  const run = plainDeep(original);
  const { path = '', page } = plainDeep(files) ?? {};
  const isBench = run.command[0] === 'bench';
  return [
    ...briefMicrobenchmarks(run),
    ...(isBench ? [drawing((style, width) => [benchLegend(run, style, width)])] : []),
    ...joinScenarios(run.scenarios.map((scenario) => scenarioBlocks(scenario, dirname(path)))),
    ...verdict(run),
    OPTIONAL_GAP,
    drawing((style) => [places(run, path, page, style), ...(isBench ? [afterBench(run, style)] : [])]),
    footer(run),
  ];
}

export function runOutcome(run: Run): Outcome {
  const { passed, words } = outcomeOf(run);
  const marks = passed
    ? ({ symbol: '✓', tone: 'good', emoji: '✅' } as const)
    : ({ symbol: '✗', tone: 'bad', emoji: '❌' } as const);
  return { kind: 'outcome', ...marks, words, exitCode: run.exit.code };
}

function verdict(run: Run): Block[] {
  return [
    runOutcome(run),
    // On the screen, the missed thresholds are right above the verdict, so leave them out of the verdict's reasons.
    { ...reasonList(outcomeOf(run, 'threshold').reasons), only: 'terminal' },
    { ...reasonList(outcomeOf(run).reasons), only: 'markdown' },
    ...coverageBlocks(run.questions),
  ];
}

export function reasonList(reasons: readonly string[]): List {
  return {
    kind: 'list',
    marker: '-',
    place: 'top',
    items: reasons.map((reason) => ({ text: quoteSentence(reason) })),
    maxUnfolded: MAX_UNFOLDED_REASONS,
    maxLines: MAX_REASON_LINES,
    shortening: { rank: RANK.verdict, keep: 1, more: (count) => `and ${formatCount(count)} more` },
  };
}

/** Lists where to find the result, its page and its traces. The lines are not wrapped, so that they can be copied. */
function places({ scenarios }: Run, path: string, page: string | undefined, style: Style): ScreenPart {
  const traced = scenarios.flatMap(({ traces }) => traces ?? []);
  const viewable = traced.filter((traces) => tracePageOf(traces) !== undefined);
  const link = slowestLink({ page: viewable[0]?.page, list: viewable.flatMap(({ list }) => list) });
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
  if (traces?.withMostCalls === undefined) return [];
  const page = tracePageOf(traces);
  return page === undefined ? [] : [page.replace('{traceId}', traces.withMostCalls)];
}

/** Tells a reader of Markdown which run this was. */
function footer({ id, exit, environment: { git, cores } }: Run): Block {
  const commit = git === undefined ? '' : phrase` · ${quote(commitText(git))}`;
  const text = phrase`exit code ${String(exit.code)} · ${quote(id)}${commit} · ${plural(cores, 'core')}`;
  return paragraph(text, { only: 'markdown', place: 'footer' });
}

/** Describes a commit, such as 'commit eb14d2c on main with changes'. */
export function commitText({ commit, branch, dirty }: { commit: string; branch?: string | undefined; dirty: boolean }): string {
  const where = branch === undefined ? '' : ` on ${branch}`;
  return `commit ${commit.slice(0, 7)}${where}${dirty ? ' with changes' : ''}`;
}
