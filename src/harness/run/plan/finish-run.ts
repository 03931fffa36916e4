// Ends a measured run: saves its files, shows its summary and decides its exit code.

import { systemClock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { EXIT } from '../../../runtime/exit-code.ts';
import { shortPath } from '../../../runtime/folders.ts';
import { formatCount } from '../../../runtime/numbers.ts';
import { withTimeout } from '../../../runtime/wait.ts';
import type { RequestLog } from '../../load/statistics/files/request-log.ts';
import { screen } from '../../report/formats/screen.ts';
import { text } from '../../report/formats/text.ts';
import type { Run } from '../../result/schema.ts';
import { attemptWrite } from '../display/attempt-write.ts';
import type { RunDisplay } from '../display/display.ts';
import { isPrinted, makeReport, type Report, type ResultPaths } from '../display/make-report.ts';
import type { OutsideTools } from './outside-tools.ts';
import type { RunRecord } from './run-record.ts';
import { withUnsavedFile } from '../../verdict/run-questions.ts';

const SAVE_PATIENCE_MS = 5_000;
const NOT_SAVED = 'the result, a report or the log of requests could not be written';

export interface RunOutputs {
  readonly record: RunRecord;
  readonly requests: RequestLog | undefined;
  readonly reports: readonly Report[];
  readonly tools: OutsideTools;
  readonly display: RunDisplay;
  /** Whether a k6 script has written to standard output. A job may parse that text. */
  readonly isStdoutTaken: boolean;
}

export interface FinishedRun {
  readonly exitCode: number;
  /** Whether the HTML page was written. */
  readonly hasPage: boolean;
}

interface SavedFiles {
  readonly isComplete: boolean;
  readonly hasPage: boolean;
}

export async function finishRun(run: Run, outputs: RunOutputs): Promise<FinishedRun> {
  const { record, tools, display } = outputs;
  const paths = { resultPath: shortPath(record.path), page: shortPath(record.page) };
  const asked = outputs.reports.find((report) => [text, screen].includes(report.reporter) && isPrinted(report));
  const reports = outputs.reports.filter((report) => report !== asked);
  const stream = outputs.isStdoutTaken || reports.some(isPrinted) ? 'stderr' : 'stdout';
  const saving = saveAll(run, { ...outputs, reports }, paths);
  // The summary must have the final exit code, but it must not wait for a disk that is stalled.
  const early = await withTimeout(systemClock, SAVE_PATIENCE_MS, saving, () => undefined);
  await display.summarise(withSaveFailure(run, early), paths, asked, stream);
  for (const line of tools.end(systemClock.wallTime(), stream === 'stderr')) display.printLine(line, stream);
  const saved = await saving;
  const { exit } = withSaveFailure(run, saved);
  if (early === undefined && exit !== run.exit) display.warn(`${NOT_SAVED}, so the exit code is ${exit.code}`);
  return { exitCode: exit.code, hasPage: saved.hasPage };
}

async function saveAll(run: Run, { record, requests, reports, display }: RunOutputs, paths: ResultPaths): Promise<SavedFiles> {
  const { hasResult, hasPage } = await record.save(run, display.warn);
  let isComplete = (requests === undefined || closeRequests(requests, display)) && hasResult;
  for (const report of reports) {
    const write = () => makeReport(report, run, paths);
    if (!(await attemptWrite(`--reporter ${report.reporter.name}`, write, display.warn))) isComplete = false;
  }
  return { isComplete, hasPage };
}

/** Makes a run that passed fail if one of its files was not written. */
function withSaveFailure(run: Run, saved: SavedFiles | undefined): Run {
  return saved?.isComplete === false && run.exit.code === EXIT.passed ? withUnsavedFile(run, NOT_SAVED) : run;
}

/** Closes the request log, and returns whether it was written completely. */
function closeRequests(requests: RequestLog, display: RunDisplay): boolean {
  try {
    requests.close();
    const iterations = requests.iterations === 0 ? '' : ` and ${formatCount(requests.iterations)} iterations`;
    display.printLine(`${requests.path} has ${formatCount(requests.count)} requests${iterations}`, 'stderr');
    return true;
  } catch (error) {
    display.warn(errorMessage(error));
    return false;
  }
}
