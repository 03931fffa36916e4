// Runs one scenario of a plan, and passes its progress to the record, the display and the outside tools.

import { systemClock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import type { AgentsOptions } from '../../load/generators/agents/agents.ts';
import type { RequestLog } from '../../load/statistics/files/request-log.ts';
import type { MetricsServer } from '../../observe/metrics/metrics-server.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { toSurveyScenario } from '../../scenario/passes.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import type { LiveUi } from '../display/live-ui.ts';
import { canaryEnvironment } from '../process/canaries.ts';
import { CompilerPause } from '../process/compiler-pause.ts';
import { runPasses } from '../passes.ts';
import { failedResult } from '../scenario-result.ts';
import { openStageFile } from '../stage-file.ts';
import type { ProgressDisplay, RunDisplay } from '../display/display.ts';
import type { OutsideTools } from './outside-tools.ts';
import type { Plan } from './plan.ts';
import { describeTry } from '../../report/text/figures/max-rate.ts';
import type { MaxRateOptions } from '../max-rate/options.ts';
import type { RunScenarioOptions, SingleOperationPlan } from '../run-options.ts';
import type { RunRecord } from './run-record.ts';

/** Delay of a scenario's first save. There is nothing to save until its first second has ended. */
const FIRST_SAVE_MS = 1_200;

/** One round adds little more than a second to a run. The gate, which decides, takes more. */
const SINGLE_OPERATIONS: SingleOperationPlan = {
  rounds: 1,
  idleMs: 500,
  batchesMs: 450,
  maxOperations: 200,
  timeoutMs: 2_000,
  limitMs: 3_000,
};

export interface Surroundings {
  readonly progress: ProgressDisplay;
  readonly print: RunDisplay['printLine'];
  readonly ui: LiveUi | undefined;
  readonly metrics: MetricsServer | undefined;
  readonly tools: OutsideTools;
  readonly requests: RequestLog | undefined;
  readonly signal: AbortSignal;
}

export async function measureScenario(
  scenario: ValidScenario,
  plan: Omit<Plan, 'agents'> & { readonly agents: AgentsOptions | undefined },
  record: RunRecord,
  { progress, print, ui, metrics, tools, requests, signal }: Surroundings,
): Promise<ScenarioResult> {
  const startedWallMs = systemClock.wallTime();
  let shown = scenario.passes === 'survey' ? toSurveyScenario(scenario) : scenario;
  let loading = false;
  using compiler = new CompilerPause();
  using stages = openStageFile(record.folder);
  const hasAllPasses = scenario.passes !== 'timed' && scenario.passes !== 'survey';
  const name = titleScenario(scenario, plan.scenarios);
  let title = name;
  const { maxRate } = plan;
  const search = async (timed: ValidScenario, options: RunScenarioOptions, settings: MaxRateOptions): Promise<ScenarioResult> => {
    const { findMaxRate } = await import('../max-rate/find-max-rate.ts');
    const onTry = (tried: ValidScenario, label: string): void => {
      shown = tried;
      title = `${name}, ${label}`;
    };
    return findMaxRate(timed, { ...options, maxRate: settings, onTry, onTried: (tried) => progress.note(describeTry(tried)) });
  };
  try {
    return await runPasses(scenario, {
      folder: record.folder,
      runId: record.id,
      seed: plan.seed,
      clock: systemClock,
      signal,
      environment: canaryEnvironment,
      traces: plan.traces,
      profiles: plan.profiles,
      agents: plan.agents,
      startedSystem: plan.startedSystem,
      fit: plan.fit,
      keepsHeldThresholds: plan.loadSize !== undefined,
      growth: plan.growth,
      runTimed: maxRate && ((timed, options) => search(timed, options, maxRate)),
      // A hunt and a matrix read no costs, and start many runs.
      singleOperations: stages === undefined && hasAllPasses ? SINGLE_OPERATIONS : undefined,
      onResize: (fitted, note) => {
        shown = fitted;
        if (note !== undefined) progress.note(note);
      },
      // The summary shows the survey, beside the times under load.
      onSurvey() {},
      requests,
      print: (text, stream) => {
        progress.end();
        print(text, stream);
      },
      onScrape: (target, scrape) => tools.scraped(scenario.name, target, scrape),
      onMetrics: (source) => {
        if (metrics) metrics.source = source;
      },
      onStep: (step, stage) => {
        stages?.write(stage);
        if (loading) {
          compiler.end();
          progress.end();
          record.saveUnfinished();
        }
        loading = stage === 'loading';
        if (loading && plan.agents === undefined) compiler.begin(scenario);
        if (loading) progress.beginLoad({ ...shown, name: title });
        else progress.step(`${title}: ${step}`);
        ui?.step(`${scenario.name}: ${step}`);
      },
      onUtilization: (untilMs, share) => compiler.observe(untilMs, share),
      onProgress: (known) => {
        const { elapsedMs } = known;
        // Flush, so that readers of the log see new requests soon and a killed run loses only the last ones.
        requests?.flush();
        record.underWay = known.soFar;
        if (elapsedMs >= FIRST_SAVE_MS) record.saveIfDue();
        ui?.progress(shown, known);
        progress.updateLoad(known);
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

/** Names a scenario in the progress, such as 'steady (1 of 3)'. */
export function titleScenario<Named extends { readonly name: string }>(scenario: Named, all: readonly Named[]): string {
  return all.length > 1 ? `${scenario.name} (${all.indexOf(scenario) + 1} of ${all.length})` : scenario.name;
}
