// Runs the passes of a scenario. The survey reads calls on one fresh system. The timed pass then measures another, undisturbed.

import { join } from 'node:path';
import { createCleanup, discardFolder } from '../../runtime/clean-up.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { onlyCallsExposed, onlyCallsScraped } from '../observe/metrics/call-metrics.ts';
import { questionKey } from '../result/parts/questions.ts';
import type { SurveyResult } from '../result/parts/survey.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { toSurveyScenario, toTimedScenario } from '../scenario/passes.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import { factsOf, systemKind } from '../systems/registry.ts';
import { planQuestions } from '../verdict/planned-questions.ts';
import { describeSurveyPass, SURVEY_FOLDER } from './observers/survey-pass.ts';
import { runWithOwnSettings } from './profilers/keep-settings.ts';
import { HiddenSettingError } from './profilers/profiler-guard.ts';
import { surveyWithRetry } from './profilers/retry-survey.ts';
import { type RunScenarioOptions, withRouteTable } from './run-options.ts';
import { runScenario } from './run.ts';
import { failedResult } from './scenario-result.ts';
import type { GrowthOptions } from './growth-pass.ts';
import { formatDuration } from '../../runtime/duration.ts';
import { withOverrides } from '../scenario/validate.ts';
import { reasonsFor } from '../verdict/decide.ts';
import { OutsideNeededError } from './outside/confine.ts';
import { observeSurvey } from './outside/confined-survey.ts';
import { blameForDeaths, judgeGivenUpSurvey, withPassFailures } from './pass-failures.ts';

/** Chooses the size of a generated load from the survey. */
export interface LoadFit {
  readonly surveyTimeoutMs: number;
  /** Returns the scenario of the timed pass, and a line that explains a change. */
  resize(scenario: ValidScenario, survey: SurveyResult): { readonly scenario: ValidScenario; readonly note?: string | undefined };
}

export interface PassOptions extends RunScenarioOptions {
  /** Runs the pass that measures times. Default `runScenario`. */
  readonly runTimed?: typeof runScenario | undefined;
  readonly fit?: LoadFit | undefined;
  readonly growth?: GrowthOptions | undefined;
  /** Gets the scenario that `fit` has chosen. */
  readonly onResize?: (scenario: ValidScenario, note: string | undefined) => void;
  /** Gets the survey's record as soon as it is known, if the survey has a system of its own. */
  readonly onSurvey: (survey: SurveyResult) => void;
}

/** Runs the passes that the scenario's option `passes` names, and the growth experiment. Rejects like `runScenario`. */
export async function runPasses(scenario: ValidScenario, { growth, ...given }: PassOptions): Promise<ScenarioResult> {
  const options = withRouteTable(scenario, given);
  if (factsOf(scenario.system).hasTests) return (await import('./suite/run-suite.ts')).runSuite(scenario, options);
  const run = (): Promise<ScenarioResult> => runWithOwnSettings(scenario, options, (guarded) => runOwnPasses(scenario, guarded));
  if (growth === undefined) return run();
  await using cleanup = createCleanup();
  cleanup.use(await systemKind(scenario.system).shareBuilds?.(scenario.system));
  const { runWithGrowth } = await import('./growth-pass.ts');
  return await runWithGrowth(scenario, growth, options, run);
}

async function runOwnPasses(scenario: ValidScenario, given: PassOptions): Promise<ScenarioResult> {
  const { onSurvey, startedSystem, fit: _fit, onResize: _onResize, runTimed = runScenario, ...options } = given;
  const { passes = 'combined' } = scenario;
  if (passes === 'combined') return runTimed(scenario, options);
  if (passes === 'timed') return withLeftOut(scenario, toTimedScenario(scenario), (timed) => runTimed(timed, options));
  if (passes === 'survey')
    return withLeftOut(scenario, toSurveyScenario(scenario, given.fit?.surveyTimeoutMs), (short) =>
      runSurveyAlone(short, options, given),
    );
  return runBothPasses(scenario, options, { onSurvey, startedSystem }, given).catch((error: unknown) =>
    runWithoutSurvey(error, () => runTimed({ ...scenario, passes: 'combined' }, options), options),
  );
}

/** Runs a part of the scenario, and lists the questions that this leaves out. */
async function withLeftOut(
  scenario: ValidScenario,
  played: ValidScenario,
  run: (played: ValidScenario) => Promise<ScenarioResult>,
): Promise<ScenarioResult> {
  const asked = new Set(planQuestions(played).map(questionKey));
  const leftOut = planQuestions(scenario).filter((each) => !asked.has(questionKey(each)));
  return { ...(await run(played)), ...(leftOut.length > 0 && { leftOut }) };
}

/** Runs the user's own load, if `error` says that the survey was given up. */
async function runWithoutSurvey(
  error: unknown,
  runLoad: () => Promise<ScenarioResult>,
  { onStep }: RunScenarioOptions,
): Promise<ScenarioResult> {
  if (!(error instanceof OutsideNeededError)) throw error;
  onStep(`the survey is given up, because ${error.message}`, 'starting');
  return withPassFailures({ ...(await runLoad()), outside: error.outside }, judgeGivenUpSurvey(error));
}

/** The short load decides this run. If it has failed while servers were blocked, it runs again, and may then reach them. */
async function runSurveyAlone(short: ValidScenario, options: RunScenarioOptions, given: PassOptions): Promise<ScenarioResult> {
  const { onSurvey, startedSystem } = given;
  const { print: _print, agents: _agents, ...silent } = options;
  const runLoad = async (): Promise<ScenarioResult> => {
    await discardFolder(join(options.folder, short.name));
    return runScenario(short, silent);
  };
  try {
    const { result } = await surveyWithRetry(short.name, { ...silent, startedSystem, onSurvey }, (each) =>
      observeSurvey(short, { ...each, ...fitShortLoad(short, { ...given, ...each }) }),
    );
    const { survey, outside, casualties = [] } = result;
    if (outside === undefined || reasonsFor(result).length === 0 || options.signal.aborted) return result;
    return withPassFailures({ ...(await runLoad()), survey, outside }, blameForDeaths('survey', casualties));
  } catch (error) {
    return runWithoutSurvey(error, runLoad, options);
  }
}

/** Returns the options that give the survey's short load the rate that the timed pass would have had. */
function fitShortLoad(
  short: ValidScenario,
  { fit, onSurvey, onResize }: PassOptions,
): Pick<RunScenarioOptions, 'onSurvey' | 'resizeLoads'> {
  let survey: SurveyResult | undefined;
  const findRate = ({ loads }: ValidScenario): number => Number(Object.values(loads)[0]?.['rate'] ?? 0);
  return {
    onSurvey(record) {
      survey = record;
      onSurvey(record);
    },
    resizeLoads() {
      const fitted = survey && fit?.resize(short, survey).scenario;
      if (fitted === undefined || findRate(fitted) >= findRate(short)) return undefined;
      const timeoutMs = Math.max(short.operationTimeoutMs, fitted.operationTimeoutMs);
      const resized = withOverrides(fitted, { durationMs: short.totalDurationMs, timeoutMs });
      onResize?.(
        resized,
        `The system is too slow for the usual rate, so the load starts one iteration every ${formatDuration(1_000 / findRate(fitted))}. --rate overrides this.`,
      );
      return resized;
    },
  };
}

async function runBothPasses(
  scenario: ValidScenario,
  options: RunScenarioOptions,
  ofSurvey: Pick<PassOptions, 'onSurvey' | 'startedSystem'>,
  { fit, onResize, runTimed = runScenario }: Pick<PassOptions, 'fit' | 'onResize' | 'runTimed'>,
): Promise<ScenarioResult> {
  const { seed, clock, signal } = options;
  const startedWallMs = clock.wallTime();
  const { result, evidence } = await surveyWithRetry(scenario.name, { ...toSurveyOptions(options), ...ofSurvey }, (each) =>
    observeSurvey(toSurveyScenario(scenario, fit?.surveyTimeoutMs), each),
  );
  const surveyed = { result, calls: evidence.calls };
  const { scenario: fitted = scenario, note } = (result.survey && fit?.resize(scenario, result.survey)) ?? {};
  onResize?.(fitted, note);
  const timed = toTimedScenario(fitted, result.ledger);
  const withoutTimes = (reason: string): ScenarioResult => ({
    ...failedResult(timed, seed, startedWallMs, reason),
    ...describeSurveyPass(surveyed),
  });
  if (signal.aborted) return { ...withoutTimes('interrupted by the user'), status: 'interrupted' };
  let hasLoadBegun = false;
  const onProgress: RunScenarioOptions['onProgress'] = (progress) => {
    hasLoadBegun = true;
    options.onProgress({ ...progress, soFar: () => ({ ...progress.soFar(), ...describeSurveyPass(surveyed) }) });
  };
  return await runTimed(timed, { ...options, onProgress, surveyed }).catch((error: unknown) => {
    // The caller makes the result of a load that has begun from its progress.
    if (hasLoadBegun || error instanceof HiddenSettingError) throw error;
    return withoutTimes(errorMessage(error));
  });
}

/** Returns the options of the survey, from which only the calls reach the outside tools. */
function toSurveyOptions(options: RunScenarioOptions): RunScenarioOptions {
  const { seed, clock, signal, folder, environment, onNote, onStep, onScrape, onMetrics } = options;
  return {
    seed,
    drawStream: 'survey',
    clock,
    signal,
    folder: join(folder, SURVEY_FOLDER),
    ...(environment && { environment }),
    routeTable: options.routeTable,
    profilerGuard: options.profilerGuard,
    onNote,
    onProgress: () => {},
    onStep: (text, stage) => {
      const step = stage === 'loading' ? 'running the load briefly, to find waits for locks and connections' : text;
      onStep(stage === 'surveying' ? step : `survey: ${step}`, 'surveying');
    },
    onScrape: (target, scrape) => {
      const ofCalls = onlyCallsScraped(scrape);
      if (ofCalls !== undefined) onScrape?.(target, ofCalls);
    },
    onMetrics: (source) => onMetrics?.(onlyCallsExposed(source)),
  };
}
