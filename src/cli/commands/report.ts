// `windtunnel report RESULT`: shows a recorded run's summary, page or metrics.

import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { systemClock } from '../../runtime/clock.ts';
import { EXIT, UsageError } from '../../runtime/exit-code.ts';
import { html } from '../../harness/report/formats/html.ts';
import { json } from '../../harness/report/formats/json.ts';
import { openMetrics } from '../../harness/report/formats/openmetrics.ts';
import { text as summary } from '../../harness/report/formats/text.ts';
import { readRun } from '../../harness/result/storage/files.ts';
import { findRun } from '../../harness/result/storage/find.ts';
import { type CommandDefinition, flag, type Invocation, type OptionSpecs, text } from '../command.ts';
import { resultsFolder, shortPath } from '../../runtime/folders.ts';
import { openPage } from '../open-page.ts';
import { isPrinted, makeReport, prepareFiles, type Report } from '../../harness/run/display/make-report.ts';
import { REPORTER_OPTION, reportsOf } from '../reports.ts';

const OPTIONS = {
  reporter: { ...REPORTER_OPTION, defaultText: 'text' },
  html: {
    placeholder: 'PATH',
    valueIfMatches: /\.html?$/i,
    description: 'write the page',
    defaultText: `${html.defaultFile} beside the result`,
  },
  openmetrics: {
    placeholder: 'PATH',
    valueIfMatches: /\.(txt|om|prom)$/i,
    description: 'write the metrics recorded during the run, for promtool tsdb create-blocks-from openmetrics',
    defaultText: `${openMetrics.defaultFile} beside the result`,
  },
  open: { description: 'write the page and show it in a browser' },
  json: { description: 'print the result itself' },
  results: { placeholder: 'DIR', description: 'folder with the results', defaultText: 'results' },
} satisfies OptionSpecs;

type ReportInvocation = Invocation<typeof OPTIONS>;

export const report: CommandDefinition<typeof OPTIONS> = {
  options: OPTIONS,
  notes: `RESULT is a path, a commit or ref (its newest result), 'latest' (the default) or 'baseline'.
Results of gate and resilience are not among them: open the page that those commands name.

Examples:
  windtunnel report --open
  windtunnel report baseline --reporter html=baseline.html --reporter text
  windtunnel report latest --openmetrics run.txt && promtool tsdb create-blocks-from openmetrics run.txt data`,
  async run(invocation) {
    const [spec = 'latest', ...more] = invocation.positionals;
    if (more.length > 0) throw new UsageError(`report takes one result, not '${invocation.positionals.join(' ')}'`);
    const named = reportsOf(invocation);
    const resultPath = shortPath(await findRun(spec, text(invocation, 'results') ?? resultsFolder(), { clock: systemClock }));
    const run = await readRun(resultPath);
    await prepareFiles(named);
    const reports = [...named, ...shorthandsOf(invocation)];
    const page = join(dirname(resultPath), html.defaultFile);
    for (const each of reports.length > 0 ? reports : [{ reporter: summary }]) {
      const file = await makeReport(each, run, { resultPath, page: existsSync(page) ? page : undefined });
      if (file === undefined) continue;
      (reports.some(isPrinted) ? process.stderr : process.stdout).write(`${shortPath(file)}\n`);
      if (each === reports.at(-1) && flag(invocation, 'open')) await openPage(file);
    }
    return EXIT.passed;
  },
};

/** Returns the reports that --json, --openmetrics, --html and --open request. The HTML page comes last. */
function shorthandsOf(invocation: ReportInvocation): Report[] {
  const [metrics, page] = [text(invocation, 'openmetrics'), text(invocation, 'html')];
  return [
    ...(flag(invocation, 'json') ? [{ reporter: json }] : []),
    ...(metrics === undefined ? [] : [{ reporter: openMetrics, file: metrics || undefined }]),
    ...(page === undefined && !flag(invocation, 'open') ? [] : [{ reporter: html, file: page || undefined }]),
  ];
}
