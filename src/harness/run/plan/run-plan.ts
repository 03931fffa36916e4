// Carries out a whole run: enters its namespaces, opens what it needs, handles interrupts, measures and saves.

import { systemClock } from '../../../runtime/clock.ts';
import { shortPath } from '../../../runtime/folders.ts';
import { createCleanup } from '../../../runtime/clean-up.ts';
import { RequestLog } from '../../load/statistics/files/request-log.ts';
import { LiveUi } from '../display/live-ui.ts';
import { enterNamespaces } from '../process/enter-namespaces.ts';
import { catchInterrupts } from '../process/interrupt.ts';
import { checkPlan, readyForTraces } from './check-plan.ts';
import type { RunDisplay } from '../display/display.ts';
import { finishRun } from './finish-run.ts';
import { addJobSummary } from '../display/job-summary.ts';
import { prepareFiles } from '../display/make-report.ts';
import { measureParts } from './measure-parts.ts';
import { OutsideTools, wantedTools } from './outside-tools.ts';
import type { Plan } from './plan.ts';
import { RunRecord } from './run-record.ts';

/**
 * Runs a plan and resolves with the exit code. Writes results/<UTC>-<commit>/run.json, its page and the reports, and shows
 * the summary.
 * @throws ScenarioError before anything runs, if a threshold could never fail or the limit on open files is too low;
 * ConfigurationError if a scenario cannot have the namespaces that it needs; ExpectedError if a report cannot be written;
 * TraceDestinationError if the trace destination is unreachable; LivePageError or MetricsServerError if the page or the metrics
 * cannot be served; RequestLogError if requests cannot be written
 */
export async function runPlan(given: Plan, display: RunDisplay): Promise<number> {
  const { plan, notes } = await checkPlan(given);
  const wanted = await wantedTools(plan);
  const relay = await enterNamespaces({ ...plan, outside: wanted.addresses });
  await prepareFiles(plan.reports);
  const tools = await OutsideTools.connect(wanted);
  const traces = tools.tracesOf(await readyForTraces(plan.traces), plan.scenarios);
  const ui = plan.uiPort === undefined ? undefined : await LiveUi.open(plan.uiPort, relay?.listen);
  await using cleanup = createCleanup();
  const metrics =
    plan.metricsAddress &&
    (await (await import('../../observe/metrics/metrics-server.ts')).serveMetrics(plan.metricsAddress, relay?.listen));
  if (metrics) cleanup.defer(() => metrics.close());
  const requests = plan.requests === undefined ? undefined : new RequestLog(plan.requests);
  const record = await RunRecord.create(plan, systemClock);
  const progress = display.openProgress();
  let isOver = false;
  let isStdoutTaken = false;
  using interruption = catchInterrupts(() => {
    if (!isOver && (record.underWay !== undefined || !record.isEmpty)) record.saveUnfinished();
    progress.note('interrupted: stopping, and keeping what has been measured (press Ctrl-C again to exit at once)');
  });
  const { signal } = interruption;
  for (const note of notes) progress.note(note);
  if (metrics) progress.note(`the harness's own metrics: ${metrics.url}`);
  for (const line of tools.begin(record.id, systemClock.wallTime())) progress.note(line);
  if (ui !== undefined) {
    ui.show((underWay) => record.soFar('interrupted', underWay));
    progress.note(`live page: ${ui.address}`);
  }
  try {
    await measureParts({ ...plan, traces }, record, {
      metrics,
      tools,
      signal,
      requests,
      progress,
      ui,
      print: (line, stream) => {
        isStdoutTaken ||= stream === 'stdout';
        display.printLine(line, stream);
      },
    });
  } catch (error) {
    await record.abandon();
    ui?.close();
    throw error;
  } finally {
    progress.end();
    isOver = true;
  }
  const run = record.soFar(signal.aborted ? 'interrupted' : 'complete');
  const { exitCode, hasPage } = await finishRun(run, { record, requests, reports: plan.reports, tools, display, isStdoutTaken });
  plan.onResults?.(run.scenarios);
  await addJobSummary(run, display.warn);
  interruption[Symbol.dispose]();
  await ui?.finish(run, hasPage ? shortPath(record.page) : undefined);
  return exitCode;
}
