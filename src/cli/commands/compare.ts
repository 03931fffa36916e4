// `windtunnel compare BASE HEAD`: shows recorded results side by side.

import { join, resolve } from 'node:path';
import { systemClock } from '../../runtime/clock.ts';
import { type ComparedSide, pairScenarios } from '../../harness/compare/recorded/choose-results.ts';
import { compareRuns } from '../../harness/compare/recorded/compare.ts';
import { compareRecordings } from '../../harness/compare/recorded/recordings.ts';
import type { ComparisonScope } from '../../harness/compare/recorded/scope.ts';
import { readRecorded, type Recording } from '../../harness/benchmarks/formats/recording.ts';
import { renderComparisonPage } from '../../harness/report/page/comparison-page.ts';
import { writePageFile } from '../../harness/report/page/write-page.ts';
import { renderComparisonMarkdown } from '../../harness/report/formats/comparison-markdown.ts';
import { renderComparison } from '../../harness/report/text/comparison/comparison-text.ts';
import type { Comparison } from '../../harness/result/documents/comparison.ts';
import { findRuns, type FoundRuns } from '../../harness/result/storage/find.ts';
import type { Run } from '../../harness/result/schema.ts';
import { judgeQuestions } from '../../harness/verdict/questions.ts';
import { choice, type CommandDefinition, flag, type OptionSpecs, text, list } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { resultsFolder, shortPath } from '../../runtime/folders.ts';
import { readEach, SKIP_OPTION, unifyIds } from '../recorded-results.ts';
import { asksForResilience, compareMatrices, RESILIENCE_OPTION } from '../compare-resilience.ts';
import { wantsColour, widthOf } from '../../runtime/terminal.ts';
import { toComparisonDocument } from '../../harness/result/documents/comparison-document.ts';

const COMPARISON_PAGE = 'comparison.html';
const FORMATS = ['text', 'json', 'markdown'] as const;

const OPTIONS = {
  format: {
    placeholder: 'FORMAT',
    description: `one of ${FORMATS.join(', ')}; markdown is for a comment on a pull request`,
    defaultText: 'text',
  },
  all: { short: 'a', description: 'list what did not change, too' },
  filter: { placeholder: 'PATTERN', description: 'only scenarios and benchmarks whose name contains this text' },
  skip: SKIP_OPTION,
  html: {
    placeholder: 'PATH',
    valueIfMatches: /\.html?$/i,
    description: 'write an HTML page that overlays the results',
    defaultText: 'comparison.html beside the results',
  },
  resilience: RESILIENCE_OPTION,
  results: { placeholder: 'DIR', description: 'folder with the results', defaultText: 'results' },
} satisfies OptionSpecs;

export const compare: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  notes: `BASE and HEAD are each a path, a commit or ref (all its results), 'latest' or 'baseline'. They may also be files of other benchmark runners,
in the formats of gate --command.

The comparison shows each route's times, failures, response bytes and calls. More failures outside faults fail it, and so do
counts beyond the gate's limits. Times do not: to fail on a slowdown, use windtunnel gate. Each ratio is HEAD's figure divided by BASE's, and its interval has at least 90 %
confidence. Every run also measures the speed of the machine, because a slower machine can look like slower code. The verdicts:
  slower, faster  the whole interval shows a change of more than 2.5 times, even after allowing for the machine's speed; 3 times if that speed is unknown or the CPUs differ
  same            the interval lies within a factor of 1.25; for a microbenchmark, after allowing for the machine's speed; in the survey, also a difference below 2 ms
  undecided       neither of these; or the loads differ, a run failed, or the figure depends on Windtunnel's proxies and only one run used them; the report names the reason
Deterministic counts (messages, bytes, fsyncs, frames per operation) are compared exactly, and so are the verdicts on correctness.

The schema of the JSON is results/comparison.schema.json. Exit codes: 95 when HEAD violates correctness, 94 when failures or a count rose,
96 when the results have nothing in common, one is unfinished, or HEAD lacks a count or a verdict on correctness; otherwise 0.
Scenarios of Windtunnel's built-in cluster may be missing from HEAD altogether, if the results share another scenario or benchmark.

Examples:
  windtunnel compare baseline latest
  windtunnel compare baseline latest --all
  windtunnel compare v1.0 v1.1 v1.2
  windtunnel compare old.txt new.txt
  windtunnel compare main HEAD --format markdown
  windtunnel compare main HEAD --resilience
  windtunnel compare results/baseline /tmp/other/run.json --format json`,
  async run(invocation) {
    const [base, ...heads] = invocation.positionals;
    if (base === undefined || heads.length === 0)
      throw new UsageError(
        `compare takes two results or more, not '${invocation.positionals.join(' ')}'. For example: npx --no-install windtunnel compare main HEAD`,
      );
    const format = choice(invocation, 'format', FORMATS, 'text');
    const root = text(invocation, 'results') ?? resultsFolder();
    const scope = { filter: text(invocation, 'filter'), skip: list(invocation, 'skip') };
    if (asksForResilience(invocation)) {
      if (scope.filter !== undefined || scope.skip.length > 0)
        throw new UsageError('--filter and --skip do not apply to results of windtunnel resilience: leave them out');
      return compareMatrices(invocation, root, format);
    }
    const found: FoundRuns[] = [];
    for (const spec of [base, ...heads]) found.push(await findRuns(spec, root, { clock: systemClock }));
    const [first, ...others] = (await readSides(found)) as [AnySide, ...AnySide[]];
    if (format === 'text' && new Set(found.map(({ paths }) => resolve(paths[0]))).size === 1)
      process.stderr.write('windtunnel: BASE and HEAD are the same result; run the other commit too\n');
    const comparisons = others.map((head) => compareAny(first, head, scope));
    const shown = comparisons.length === 1 ? (comparisons[0] as Comparison) : comparisons;
    const { code } = judgeQuestions(comparisons.flatMap(({ questions = [] }) => questions));
    const out = process.stdout;
    const html = text(invocation, 'html');
    if (html !== undefined) {
      const page = html || join(root, COMPARISON_PAGE);
      await writePageFile(page, renderComparisonPage(comparisons, listScenarios(first, others, scope)));
      out.write(`${shortPath(page)}\n`);
      return code;
    }
    const options = { colour: wantsColour(out), width: widthOf(out), all: flag(invocation, 'all') };
    const documents = comparisons.map(toComparisonDocument);
    if (format === 'json') out.write(`${JSON.stringify(documents.length === 1 ? documents[0] : documents, null, 2)}\n`);
    else if (format === 'markdown') out.write(renderComparisonMarkdown(shown));
    else out.write(renderComparison(shown, options));
    return code;
  },
};

type AnySide = ComparedSide | Recording;

/** @throws ResultError if the newest result of a side cannot be read */
async function readSides(found: readonly FoundRuns[]): Promise<AnySide[]> {
  const sides = [];
  for (const { paths, isCommit = false } of found) {
    const newest = await readRecorded(paths[0]);
    const { runs, refused } = await readEach(paths.slice(1), readRecorded);
    sides.push({ results: [newest, ...runs], unreadable: refused, isCommit });
  }
  const all = await unifyIds(sides.flatMap(({ results }) => results));
  return sides.map(({ results, ...side }) => {
    const [newest, ...older] = all.splice(0, results.length) as [Run | Recording, ...Run[]];
    return newest.schema === 'foreign' ? newest : { ...side, runs: [newest, ...older] };
  });
}

/** Returns the compared scenarios of each side, for the charts. */
function listScenarios(base: AnySide, heads: readonly AnySide[], { filter = '' }: ComparisonScope): Pick<Run, 'scenarios'>[] {
  const pairs = heads.map((head) => ('runs' in base && 'runs' in head ? pairScenarios(base, head) : []));
  return [
    { scenarios: (pairs.at(-1) ?? []).filter(({ name }) => name.includes(filter)).flatMap((each) => each.base ?? []) },
    ...pairs.map((own) => ({ scenarios: own.flatMap((each) => each.head ?? []) })),
  ];
}

/**
 * Compares two results of the same kind.
 * @throws UsageError if only one of them comes from another benchmark runner
 */
function compareAny(base: AnySide, head: AnySide, scope: ComparisonScope): Comparison {
  if ('figures' in base && 'figures' in head) return compareRecordings(base, head, scope.filter);
  if ('runs' in base && 'runs' in head) return compareRuns(base, head, scope);
  const ids = [base, head].map((side) => ('runs' in side ? side.runs[0] : side).id);
  throw new UsageError(
    `${ids.join(' and ')} cannot be compared: only one of them is a result of Windtunnel. Name two results of Windtunnel, or two files of another benchmark runner`,
  );
}
