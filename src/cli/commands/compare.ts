// `windtunnel compare BASE HEAD`: shows recorded results side by side.

import { join, resolve } from 'node:path';
import { systemClock } from '../../runtime/clock.ts';
import { chooseResults } from '../../harness/benchmarks/compare/choose-results.ts';
import { compareRuns } from '../../harness/benchmarks/compare/compare.ts';
import { compareRecordings } from '../../harness/benchmarks/compare/recordings.ts';
import type { Recording } from '../../harness/benchmarks/formats/recording.ts';
import { withCurrentIds } from '../../harness/benchmarks/micro/former-ids.ts';
import { renderComparisonPage } from '../../harness/report/page/comparison-page.ts';
import { writePageFile } from '../../harness/report/page/write-page.ts';
import { renderComparisonMarkdown } from '../../harness/report/formats/comparison-markdown.ts';
import { renderComparison } from '../../harness/report/text/comparison/comparison-text.ts';
import { renderSideBySide } from '../../harness/report/text/comparison/comparison-side-by-side.ts';
import type { Comparison } from '../../harness/result/documents/comparison.ts';
import { findRuns } from '../../harness/result/storage/find.ts';
import type { Run } from '../../harness/result/schema.ts';
import { choice, type CommandDefinition, flag, type OptionSpecs, text, UsageError } from '../command.ts';
import { resultsFolder, shortPath } from '../../runtime/folders.ts';
import { asksForResilience, compareMatrices, RESILIENCE_OPTION } from '../resilience/compare.ts';
import { wantsColour, widthOf } from '../../runtime/terminal.ts';

const COMPARISON_PAGE = 'comparison.html';
const FORMATS = ['text', 'json', 'markdown'] as const;

const OPTIONS = {
  format: {
    placeholder: 'FORMAT',
    description: `one of ${FORMATS.join(', ')}; markdown is for a comment on a pull request`,
    defaultText: 'text',
  },
  all: { short: 'a', description: 'list what did not change, too' },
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
  notes: `BASE and HEAD are each a path, a commit or ref (its newest result that the other can be compared with), 'latest' or 'baseline'. They may also be files of other benchmark runners,
in the formats of gate --command.

Each request has the row of the run's page: its times, failures, response bytes and calls. None of these changes the exit code.
Times of two recordings are reported, never gated. Every run times a yardstick, a few fixed pieces of work, beside what it measures: "corrected" is
the ratio after allowing for the speed of the machine. For a scenario that may only weaken a change, and a fixed rate is not corrected. The verdicts:
  slower, faster  the whole interval of the ratio lies beyond a factor of 2.5, with and without correction; the factor is 3 without a yardstick or on another CPU
  same            the corrected interval lies within a factor of 1.25
  inconclusive    neither
  incomparable    the loads differ, or a run failed; the report names the reason
Deterministic counts (messages, bytes, fsyncs, frames per operation) are compared exactly, and so are the verdicts on correctness.

The schema of the JSON is results/comparison.schema.json. Exit codes: 0, 95 when HEAD violates correctness, 94 when a deterministic count rose.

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
      throw new UsageError(`compare takes two results or more, not '${invocation.positionals.join(' ')}'`);
    const format = choice(invocation, 'format', FORMATS, 'text');
    const root = text(invocation, 'results') ?? resultsFolder();
    if (asksForResilience(invocation)) return compareMatrices(invocation, root, format);
    const sides: [string, ...string[]][] = [];
    for (const spec of [base, ...heads]) sides.push(await findRuns(spec, root, { clock: systemClock }));
    const stored = await chooseResults(sides);
    for (const run of stored)
      if (run.schema !== 'foreign' && run.unfinished === true)
        throw new UsageError(`${run.id} is unfinished, so it cannot be compared: it was killed, or still runs`);
    if (format === 'text' && new Set(sides.map(([path]) => resolve(path))).size === 1)
      process.stderr.write('windtunnel: BASE and HEAD are the same result; run the other commit too\n');
    const all = withCurrentIds(stored, (note) => process.stderr.write(`windtunnel: ${note}\n`));
    const [first, ...others] = all as [Run | Recording, ...(Run | Recording)[]];
    const comparisons = others.map((head) => compareAny(first, head));
    const [comparison] = comparisons as [Comparison, ...Comparison[]];
    const isOne = comparisons.length === 1;
    const code = Math.max(...comparisons.map(({ exit }) => exit.code));
    const out = process.stdout;
    const html = text(invocation, 'html');
    if (html !== undefined) {
      const page = html || join(root, COMPARISON_PAGE);
      await writePageFile(
        page,
        renderComparisonPage(
          comparisons,
          all.filter((each) => each.schema !== 'foreign'),
        ),
      );
      out.write(`${shortPath(page)}\n`);
      return code;
    }
    const options = { colour: wantsColour(out), width: widthOf(out), all: flag(invocation, 'all') };
    if (format === 'json') out.write(`${JSON.stringify(isOne ? comparison : comparisons, null, 2)}\n`);
    else if (format === 'markdown') out.write(comparisons.map(renderComparisonMarkdown).join('\n'));
    else out.write(isOne ? renderComparison(comparison, options) : renderSideBySide(comparisons, options));
    return code;
  },
};

/**
 * Compares two results of the same kind.
 * @throws UsageError if only one of them comes from another benchmark runner
 */
function compareAny(base: Run | Recording, head: Run | Recording): Comparison {
  if (base.schema === 'foreign' && head.schema === 'foreign') return compareRecordings(base, head);
  if (base.schema !== 'foreign' && head.schema !== 'foreign') return compareRuns(base, head);
  throw new UsageError(`${base.id} and ${head.id} cannot be compared: only one of them is a result of Windtunnel`);
}
