// Shared by `bench`, `run` and `micro`: measures, prints and saves everything, sets the exit code.

import { basename } from 'node:path';
import { systemClock } from '../runtime/clock.ts';
import { errorMessage } from '../runtime/error-message.ts';
import { whereBenchmarksAre } from '../harness/benchmarks/micro/discover.ts';
import { OwnTime } from '../harness/benchmarks/micro/own-time.ts';
import { MachineSpeed } from '../harness/benchmarks/micro/yardstick.ts';
import { hideSecrets } from '../runtime/secrets.ts';
import { measureProject } from '../harness/benchmarks/micro/project.ts';
import type { MicroOptions } from '../harness/benchmarks/micro/runner.ts';
import { type ListenAddress, type MetricsServer, serveMetrics } from '../harness/observe/metrics/metrics-server.ts';
import { formatCount } from '../runtime/numbers.ts';
import { createProgress } from '../harness/report/text/progress.ts';
import { EXIT } from '../runtime/exit-code.ts';
import { withTimeout } from '../runtime/wait.ts';
import { screen } from '../harness/report/formats/screen.ts';
import { text } from '../harness/report/formats/text.ts';
import type { Microbenchmark, Phase, Run, ScenarioResult } from '../harness/result/schema.ts';
import type { AgentsOptions, AgentsSource } from '../harness/load/generators/agents/agents.ts';
import { fileLimitProblems, fitToFileLimit } from '../harness/load/generators/file-limit.ts';
import { measureObserverCost } from '../harness/gate/observer-cost/observer-cost.ts';
import { RequestLog } from '../harness/load/statistics/request-log.ts';
import { runScenario } from '../harness/run/run.ts';
import { failedResult } from '../harness/run/scenario-result.ts';
import type { TraceOptions } from '../harness/run/run-traces.ts';
import { ScenarioError } from '../harness/options/options.ts';
import type { ValidScenario } from '../harness/scenario/valid-scenario.ts';
import { codeProblems } from '../harness/run/error-codes.ts';
import { checkDestination } from '../telemetry/destination-check.ts';
import { findJaegerPage } from '../telemetry/jaeger-page.ts';
import { canaryEnvironment } from './canaries.ts';
import { UsageError } from './command.ts';
import { CompilerPause } from './compiler-pause.ts';
import { enterNamespaces } from './enter-namespaces.ts';
import { countMicrobenchmarks } from './count-microbenchmarks.ts';
import { shortPath } from './folders.ts';
import { catchInterrupts } from './interrupt.ts';
import { addJobSummary } from './job-summary.ts';
import { LiveUi } from './live-ui.ts';
import { OutsideTools, wantedTools } from './outside-tools.ts';
import { isPrinted, makeReport, prepareFiles, type Report } from './reports.ts';
import { attempt, RunRecord } from './run-record.ts';
import { wantsColour } from './terminal.ts';

/** Delay of a scenario's first save. There is nothing to save until its first second has ended. */
const FIRST_SAVE_MS = 1_200;

/** Labels of the phases that the progress line shows. During a fault, the line shows the fault's name. */
const PHASE_WORDS: Partial<Record<Phase, string>> = { warmup: 'warm-up', recovery: 'recovery' };

export interface Plan {
  readonly profile?: string;
  readonly seed: number;
  readonly scenarios: readonly ValidScenario[];
  /** Microbenchmark options. If absent, no microbenchmarks run. */
  readonly micro?: {
    readonly timeBudgetMs: number;
    readonly filter?: string;
    /** Globs of benchmark files in the working directory. Default: see `suiteFiles`. */
    readonly patterns?: readonly string[] | undefined;
    /** Whether to count each benchmark's CPU instructions, in addition to timing it. */
    readonly instructions?: boolean;
  };
  /** Number of rounds for measuring the cost of tracing. If absent, that cost is not measured. */
  readonly observerRounds?: number;
  readonly traces?: TraceOptions | undefined;
  /** Whether to take CPU profiles of the members. */
  readonly profiles?: boolean;
  /** The parent of all result folders. */
  readonly results: string;
  /** Reports to make at the end, in addition to the summary and the HTML page. */
  readonly reports: readonly Report[];
  /** Agents that generate the load. If absent, this machine generates it. */
  readonly agents?: AgentsSource | undefined;
  /** Path of the request log. If absent, requests are not logged. */
  readonly requests?: string | undefined;
  /** Address at which the harness serves its own metrics. If absent, they are not served. */
  readonly metricsAddress?: ListenAddress | undefined;
  /**
   * URL of a Prometheus or collector to push metrics to. If absent, the metrics go to `windtunnel stack` if the stack is running.
   */
  readonly pushTo?: string | undefined;
  /** Port of the live page; 0 picks a free one. If absent, there is no live page. */
  readonly uiPort?: number | undefined;
  /** Prints every step and the whole summary. Default: one screen. */
  readonly isVerbose?: boolean | undefined;
  /** The command line to record in the result. Default: the arguments of this process. */
  readonly command?: readonly string[];
}

/**
 * Runs a plan and resolves with the exit code. Writes results/<UTC>-<commit>/run.json, its page and the reports, and prints
 * the summary.
 * @throws ScenarioError before anything runs, if a threshold could never fail or the limit on open files is too low;
 * ConfigurationError if a scenario cannot have the namespaces that it needs; UsageError if a report cannot be written;
 * TraceDestinationError if the trace destination is unreachable; LivePageError or MetricsServerError if the page or the metrics
 * cannot be served; RequestLogError if requests cannot be written
 */
export async function measure(given: Plan): Promise<number> {
  const notes: string[] = [];
  const fitted = given.scenarios.map((scenario) => fitToFileLimit(scenario, (note) => notes.push(note)));
  const plan = given.agents === undefined ? { ...given, scenarios: fitted } : given;
  const problems = (await Promise.all(plan.scenarios.map(codeProblems))).flat();
  if (plan.agents === undefined) problems.push(...plan.scenarios.flatMap((scenario) => fileLimitProblems(scenario)));
  if (problems.length > 0) throw new ScenarioError(problems);
  const wanted = await wantedTools(plan.pushTo, plan.scenarios.length > 0);
  const relay = await enterNamespaces({ ...plan, outside: wanted.addresses });
  await prepareFiles(plan.reports);
  const tools = await OutsideTools.connect(wanted);
  const traces = tools.tracesOf(await readyForTraces(plan.traces), plan.scenarios);
  const ui = plan.uiPort === undefined ? undefined : await LiveUi.open(plan.uiPort, relay?.listen);
  await using cleanup = new AsyncDisposableStack();
  const metrics = plan.metricsAddress && (await serveMetrics(plan.metricsAddress, relay?.listen));
  if (metrics) cleanup.defer(() => metrics.close());
  const requests = plan.requests === undefined ? undefined : new RequestLog(plan.requests);
  const record = await RunRecord.create(plan, systemClock);
  const stream = process.stderr;
  const progress = createProgress({ stream, clock: systemClock, colour: wantsColour(stream), isVerbose: plan.isVerbose });
  let isOver = false;
  using interruption = catchInterrupts(() => {
    if (!isOver && (record.underWay !== undefined || !record.isEmpty)) record.saveUnfinished();
    progress.note('interrupted: stopping, and keeping what has been measured (press Ctrl-C again to exit at once)');
  });
  const { signal } = interruption;
  if (plan.agents === undefined) for (const note of notes) progress.note(note);
  if (metrics) progress.note(`the harness's own metrics: ${metrics.url}`);
  for (const line of tools.begin(basename(record.folder), systemClock.wallTime())) progress.note(line);
  if (ui !== undefined) {
    ui.show((underWay) => record.soFar('interrupted', underWay));
    progress.note(`live page: ${ui.address}`);
  }
  try {
    await measureParts({ ...plan, traces }, record, { metrics, tools, signal, requests, progress, ui });
  } catch (error) {
    await record.abandon();
    ui?.close();
    throw error;
  } finally {
    progress.end();
    isOver = true;
  }
  const run = record.soFar(signal.aborted ? 'interrupted' : 'complete');
  const context = { resultPath: shortPath(record.path), page: shortPath(record.page) };
  const asked = plan.reports.find((report) => [text, screen].includes(report.reporter) && isPrinted(report));
  const reports = plan.reports.filter((report) => report !== asked);
  const summary = asked ?? { reporter: plan.isVerbose === true ? text : screen };
  const out = reports.some(isPrinted) ? process.stderr : process.stdout;
  const saving = saveAll(run, record, requests, reports, context);
  // The summary must have the final exit code, but it must not wait for a disk that is stalled.
  const early = await withTimeout(systemClock, SAVE_PATIENCE_MS, saving, () => undefined);
  await makeReport(summary, withSaveFailure(run, early), context, out);
  for (const line of tools.end(systemClock.wallTime(), out === process.stderr)) out.write(`${line}\n`);
  const saved = await saving;
  const { exit } = withSaveFailure(run, saved);
  if (early === undefined && exit !== run.exit)
    process.stderr.write(`windtunnel: ${NOT_SAVED}, so the exit code is ${exit.code}\n`);
  await addJobSummary(run);
  interruption[Symbol.dispose]();
  await ui?.finish(run, saved.hasPage ? shortPath(record.page) : undefined);
  return exit.code;
}

const SAVE_PATIENCE_MS = 5_000;
const NOT_SAVED = 'the result, a report or the log of requests could not be written';

interface SavedFiles {
  readonly isComplete: boolean;
  readonly hasPage: boolean;
}

async function saveAll(
  run: Run,
  record: RunRecord,
  requests: RequestLog | undefined,
  reports: Plan['reports'],
  context: Parameters<typeof makeReport>[2],
): Promise<SavedFiles> {
  const { hasResult, hasPage } = await record.save(run);
  let isComplete = (requests === undefined || closeRequests(requests)) && hasResult;
  for (const report of reports)
    if (!(await attempt(`--reporter ${report.reporter.name}`, () => makeReport(report, run, context)))) isComplete = false;
  return { isComplete, hasPage };
}

/** Makes a run that passed fail if one of its files was not written. */
function withSaveFailure(run: Run, saved: SavedFiles | undefined): Run {
  return saved?.isComplete === false && run.exit.code === EXIT.passed
    ? { ...run, exit: { code: EXIT.error, reasons: [NOT_SAVED] } }
    : run;
}

/** Closes the request log, and returns whether it was written completely. */
function closeRequests(requests: RequestLog): boolean {
  try {
    requests.close();
    process.stderr.write(`${requests.path} has ${formatCount(requests.count)} requests\n`);
    return true;
  } catch (error) {
    process.stderr.write(`windtunnel: ${errorMessage(error)}\n`);
    return false;
  }
}

/**
 * Measures the plan's parts in order. Saves the unfinished run after each part, so that the results so far survive if this
 * process is killed.
 */
async function measureParts(plan: Plan, record: RunRecord, surroundings: Surroundings): Promise<void> {
  const { signal, progress, ui } = surroundings;
  using ownTime = new OwnTime(systemClock);
  using machine = new MachineSpeed(ownTime.now);
  record.yardstick = await machine.summary();
  if (plan.micro) {
    record.microbenchmarks = await runMicro(
      plan.micro,
      plan.scenarios.length === 0,
      { now: ownTime.now, speedNow: () => machine.now(), watchThread: ownTime.watch },
      {
        progress,
        ui,
        onResult: (result) => {
          record.microbenchmarks = [...record.microbenchmarks, result];
          record.saveIfDue();
        },
      },
      signal,
    );
    record.yardstick = await machine.summary();
    record.saveUnfinished();
    if (plan.micro.instructions === true)
      record.microbenchmarks = await countMicrobenchmarks(record.microbenchmarks, plan.micro, signal, (step) =>
        progress.step(step),
      );
  }
  if (plan.observerRounds !== undefined) {
    const costs = measureObserverCost({
      rounds: plan.observerRounds,
      seed: plan.seed,
      clock: systemClock,
      signal,
      onStep: (step) => {
        progress.note(step);
        ui?.step(step);
      },
    });
    for await (const cost of costs) {
      record.observerCost = cost;
      record.saveUnfinished();
    }
  }
  await using agents = await plan.agents?.({ signal, onStep: (step) => progress.note(step) }).catch((error: unknown) => {
    if (!signal.aborted) throw error;
    return undefined;
  });
  for (const scenario of plan.scenarios) {
    if (signal.aborted) break;
    record.scenarios.push(await runOne(scenario, { ...plan, agents }, record, surroundings));
    record.underWay = undefined;
    ui?.scenarioEnded();
    record.saveUnfinished();
    await surroundings.tools.scenarioEnded();
  }
}

/**
 * Checks that the trace destination is reachable, and adds the URL of the page that shows its traces, if there is one.
 * @throws TraceDestinationError
 */
async function readyForTraces(traces: TraceOptions | undefined): Promise<TraceOptions | undefined> {
  if (traces?.destination === undefined) return traces;
  await checkDestination(traces.destination);
  return { ...traces, page: traces.page ?? (await findJaegerPage(traces.destination)) };
}

/** Shows progress to the user. */
interface Show {
  readonly progress: ReturnType<typeof createProgress>;
  readonly ui: LiveUi | undefined;
}

async function runMicro(
  micro: NonNullable<Plan['micro']>,
  /** Whether the run measures only microbenchmarks. */
  isAlone: boolean,
  instruments: Pick<MicroOptions, 'now' | 'speedNow' | 'watchThread'>,
  { progress, ui, onResult }: Show & { readonly onResult: (result: Microbenchmark) => void },
  signal: AbortSignal,
): Promise<Microbenchmark[]> {
  const { results, skipped, suites } = await measureProject(process.cwd(), {
    patterns: micro.patterns,
    timeBudgetMs: micro.timeBudgetMs,
    ...(micro.filter !== undefined && { filter: micro.filter }),
    signal,
    ...instruments,
    onProgress: ({ id, suiteIndex, suiteCount, benchmarkIndex, benchmarkCount, result }) => {
      if (result !== undefined) {
        onResult(result);
        return;
      }
      const step = `microbenchmark ${id} (suite ${suiteIndex + 1} of ${suiteCount}, ${benchmarkIndex + 1} of ${benchmarkCount})`;
      progress.step(step, (suiteIndex + benchmarkIndex / benchmarkCount) / suiteCount);
      ui?.microbenchmark(step);
    },
  });
  for (const { file, reason } of skipped) progress.note(hideSecrets(`not run: ${file}: ${reason}`));
  if (signal.aborted || results.length > 0) return results;
  if (micro.filter !== undefined && suites.length > 0)
    throw new UsageError(`no microbenchmark matches '${micro.filter}'; the suites are ${suites.join(', ')}`);
  if (isAlone) throw new UsageError(await whereBenchmarksAre(process.cwd(), { patterns: micro.patterns }));
  return results;
}

interface Surroundings extends Show {
  readonly metrics: MetricsServer | undefined;
  readonly tools: OutsideTools;
  readonly requests: RequestLog | undefined;
  readonly signal: AbortSignal;
}

async function runOne(
  scenario: ValidScenario,
  plan: Omit<Plan, 'agents'> & { readonly agents: AgentsOptions | undefined },
  record: RunRecord,
  { progress, ui, metrics, tools, requests, signal }: Surroundings,
): Promise<ScenarioResult> {
  const startedWallMs = systemClock.wallTime();
  let loading = false;
  using compiler = new CompilerPause();
  try {
    return await runScenario(scenario, {
      folder: record.folder,
      seed: plan.seed,
      clock: systemClock,
      signal,
      environment: canaryEnvironment,
      traces: plan.traces,
      profiles: plan.profiles,
      agents: plan.agents,
      requests,
      onScrape: (target, scrape) => tools.scraped(scenario.name, target, scrape),
      onMetrics: (source) => {
        if (metrics) metrics.source = source;
      },
      onStep: (step) => {
        if (loading) {
          compiler.end();
          progress.end();
          record.saveUnfinished();
        }
        loading = step === 'load';
        if (loading && plan.agents === undefined) compiler.begin(scenario);
        if (loading) progress.begin(scenario.name, scenario.totalDurationMs);
        else progress.step(`${scenario.name}: ${step}`);
        ui?.step(`${scenario.name}: ${step}`);
      },
      onProgress: (known) => {
        const { elapsedMs, phase, fault, snapshot } = known;
        compiler.observe(elapsedMs);
        // Flush, so that readers of the log see new requests soon and a killed run loses only the last ones.
        requests?.flush();
        record.underWay = known.soFar;
        if (elapsedMs >= FIRST_SAVE_MS) record.saveIfDue();
        ui?.progress(scenario, known);
        progress.update({
          elapsedMs,
          second: snapshot.second,
          failed: snapshot.failed,
          dropped: plan.isVerbose === true || snapshot.dropped > 0 ? snapshot.dropped : undefined,
          phase: plan.isVerbose === true ? phase : PHASE_WORDS[phase],
          ...(fault !== undefined && { fault }),
          awaited: known.awaited,
        });
      },
    });
  } catch (error) {
    // Return a failed result instead of throwing, so that earlier results are kept and later scenarios still run.
    progress.end();
    const reason = errorMessage(error);
    const measured = record.underWay?.();
    return measured
      ? { ...measured, status: 'failed', statusReason: reason }
      : failedResult(scenario, plan.seed, startedWallMs, reason);
  }
}
