// `windtunnel history`: shows all recorded results as series over time.

import { existsSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { z } from 'zod';
import { listCommitsSince, readCommitGraph } from '../../harness/compare/trends/commit-graph.ts';
import { commitOf, type Recorded, trendsOf } from '../../harness/compare/trends/trends.ts';
import { readRecorded } from '../../harness/benchmarks/formats/recording.ts';
import { listGates, readGate } from '../../harness/gate/gate-files.ts';
import type { Trends } from '../../harness/result/documents/trends.ts';
import { renderTrendsPage, type TrendLinks } from '../../harness/report/page/trends-page.ts';
import { writePageFile } from '../../harness/report/page/write-page.ts';
import { judgeQuestions } from '../../harness/verdict/questions.ts';
import { renderSince, renderTrends } from '../../harness/report/text/comparison/trends-text.ts';
import { runSchema } from '../../harness/result/schema.ts';
import { ResultError } from '../../harness/result/storage/error.ts';
import { readRun } from '../../harness/result/storage/files.ts';
import { listRuns } from '../../harness/result/storage/find.ts';
import { choice, type CommandDefinition, flag, type OptionSpecs, text, list } from '../command.ts';
import { UsageError } from '../../runtime/exit-code.ts';
import { resultsFolder, shortPath } from '../../runtime/folders.ts';
import { openPage } from '../open-page.ts';
import { type LoadedResults, readEach, SKIP_OPTION, unifyIds } from '../recorded-results.ts';
import { wantsColour, widthOf } from '../../runtime/terminal.ts';

const HISTORY_PAGE = 'history.html';
/** From about this many results on, compiling their parser takes less time than it saves. */
const MANY_RUNS = 20;
const FORMATS = ['text', 'json'] as const;

const OPTIONS = {
  metric: {
    short: 'm',
    placeholder: 'M',
    description: "only series whose name contains this text: 'raft/', 'p99', 'leader-crash'",
    defaultText: 'all',
  },
  since: { placeholder: 'COMMIT', description: 'end with exit code 94 if a series changed for the worse after this commit' },
  skip: SKIP_OPTION,
  machine: {
    placeholder: 'NAME',
    description: 'treat the results that name no machine as results of this one',
    defaultText: 'machines are told apart by their hardware and software',
  },
  format: { placeholder: 'FORMAT', description: `one of ${FORMATS.join(', ')}`, defaultText: 'text' },
  html: {
    placeholder: 'PATH',
    valueIfMatches: /\.html?$/i,
    description: 'write a page with a plot of each series',
    defaultText: `${HISTORY_PAGE} beside the results`,
  },
  open: { description: 'write the page and show it in a browser' },
  results: { placeholder: 'DIR', description: 'folder with the results', defaultText: 'results' },
} satisfies OptionSpecs;

export const history: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  notes: `The command reads the saved results of runs and gates, and orders them by the ancestry of their commits in the current repository.
It shows each metric as a series of values, with a separate series for each machine, branch and configuration of a scenario.
A patch release of the kernel or of Node is marked, but starts no new series. The medians of microbenchmarks are corrected for the
machine's speed, and all other values are shown as measured.

The command finds the commits at which a metric changed with the E-divisive algorithm and a permutation test. It reports a false change
for at most 1 % of the metrics that only have noise. Detecting a change takes 10 results, of which 3 come after the change.

Only --since makes the command fail for a regression. It fails if a time, rate or size got more than 10 % worse, if a benchmark's
deterministic count rose, or if a route has far more failures, queries or calls. With fewer than 10 results, only a lasting step of ten times fails.
If a metric has enough results, but its recent runs failed or are missing, the exit code is 96.

If you name FILEs, the command reads only those. They can be Windtunnel's results, or files of other benchmark runners in any format that gate --command reads. Such a file has the date that it
states, else the one in its name (20261122T160259Z-eb14d2c.txt, 2026-11-22.txt), else that of its last change.
The schema of the JSON is results/history.schema.json.

Examples:
  windtunnel history --metric raft/
  windtunnel history --open
  windtunnel history --since v1.0
  windtunnel history nights/*.txt
  windtunnel history --metric 'steady registers' --format json`,
  async run(invocation) {
    const format = choice(invocation, 'format', FORMATS, 'text');
    const root = text(invocation, 'results') ?? resultsFolder();
    const { runs, refused } = await (invocation.positionals.length > 0 ? readNamed(invocation.positionals) : readAll(root));
    const metric = text(invocation, 'metric');
    const current = await unifyIds(runs);
    const graph = await readCommitGraph(
      process.cwd(),
      current.flatMap((run) => commitOf(run) ?? []),
    );
    const machine = text(invocation, 'machine') || undefined;
    const [ref, skip] = [text(invocation, 'since'), list(invocation, 'skip')];
    if (ref === undefined && skip.length > 0) throw new UsageError('--skip requires --since');
    const since = ref === undefined ? undefined : { ref, commits: await listCommitsSince(process.cwd(), ref) };
    const trends = trendsOf(current, { refused, graph, machine, since, skip, ...(metric !== undefined && { metric }) });
    if (trends.series.length === 0 && metric !== undefined)
      throw new UsageError(
        `none of the ${runs.length} results has a metric with '${metric}' in its name: give --metric a shorter part of the name, or leave it out to see all metrics`,
      );
    const { code } = judgeQuestions(trends.questions ?? []);
    const out = process.stdout;
    const html = text(invocation, 'html');
    if (html !== undefined || flag(invocation, 'open')) {
      const page = html || join(root, HISTORY_PAGE);
      await writePageFile(page, renderTrendsPage(trends, findPages(trends, root, page)));
      out.write(`${shortPath(page)}\n`);
      process.stderr.write(renderSince(trends, { colour: wantsColour(process.stderr), width: widthOf(process.stderr) }));
      if (flag(invocation, 'open')) await openPage(page);
      return code;
    }
    if (format === 'json') out.write(`${JSON.stringify(trends, null, 2)}\n`);
    else out.write(renderTrends(trends, { colour: wantsColour(out), width: widthOf(out) }));
    return code;
  },
};

function findPages({ results }: Trends, root: string, page: string): TrendLinks {
  const folder = resolve(dirname(page));
  const pages = new Map<string, string>();
  for (const { id } of results) {
    const own = ['report.html', 'gate.html'].map((name) => resolve(root, id, name)).find((path) => existsSync(path));
    if (own !== undefined) pages.set(id, relative(folder, own));
  }
  return { folder: basename(folder), pages };
}

/** @throws ResultError if no file can be read */
async function readNamed(paths: readonly string[]): Promise<LoadedResults> {
  const read = await readEach(paths, readRecorded);
  if (read.runs.length === 0) throw new ResultError('unreadable', read.refused.map(({ reason }) => reason).join('\n'));
  return read;
}

async function readAll(root: string): Promise<LoadedResults> {
  const [ofRuns, ofGates] = [await listRuns(root), await listGates(root)];
  if (ofRuns.length + ofGates.length === 0)
    throw new ResultError(
      'missing',
      `no results in ${root} yet: record one with npx --no-install windtunnel run, or name another folder with --results`,
    );
  const parser = ofRuns.length < MANY_RUNS ? runSchema : z.compile(runSchema);
  return readEach<Recorded>([...ofRuns, ...ofGates], (path) => (ofRuns.includes(path) ? readRun(path, parser) : readGate(path)));
}
