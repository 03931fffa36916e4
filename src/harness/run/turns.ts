// Starts a scenario's system and generators once, and then runs its load again and again. Each such turn has a result of its own.

import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type SampleSet, selectSamples } from '../load/statistics/thresholds/threshold-samples.ts';
import type { AnyThreshold } from '../load/statistics/thresholds/threshold-verdicts.ts';
import { type GoMember, GoRequestProfiler } from '../observe/profiles/go-requests.ts';
import { pprofOrigins } from '../observe/profiles/pprof-origins.ts';
import type { PlanBook } from '../result/plans/statement-plan.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { lasting, type ValidScenario } from '../scenario/valid-scenario.ts';
import { rememberScenarioSecrets } from '../scenario/variables.ts';
import type { Survey, SurveyReading } from '../survey/survey.ts';
import { factsOf } from '../systems/registry.ts';
import { LaunchError, type RunningSystem } from '../systems/running-system.ts';
import type { Slices } from '../workloads/executors/slices.ts';
import { createRunCalls, createSender, createSurvey, meterServices } from './observers/links/create-survey.ts';
import type { ObserverSettings } from './observers/observer.ts';
import type { RunCalls } from './observers/links/run-calls.ts';
import { RunMembers } from './observers/run-members.ts';
import { startGenerators, startSystem } from './steps/launch.ts';
import { type RunScenarioOptions, withRouteTable } from './run-options.ts';
import { resultOf } from './scenario-result.ts';
import { loadAndBreak } from './steps/measurement.ts';
import { DRAIN_TIMEOUT_MS } from '../scenario/background-options.ts';
import { WorkWatch } from '../survey/effects/work-watch.ts';
import { JobSurvey } from '../survey/effects/job-survey.ts';
import { sleep } from '../../runtime/clock.ts';
import { abortable, poll } from '../../runtime/wait.ts';
import { runSetup } from './outside/confined-load.ts';

/** A service counts as idle if it uses at most this CPU time. */
const IDLE = { cpuMs: 15, withinMs: 300 };

export interface PlayedTurn {
  readonly result: ScenarioResult;
  /** Returns the samples of one of the scenario's thresholds on a distribution. */
  readonly selectSamples: (threshold: AnyThreshold) => SampleSet | undefined;
}

export interface CountingPass extends Pick<Survey, 'playRound' | 'endProfiles' | 'routeNames'> {
  /** `plans` gets those that still wait when the system is stopped. */
  read(): Promise<SurveyReading & { readonly plans?: PlanBook }>;
  /** Undefined after the first turn, because a turn may leave a backlog. */
  readonly jobs?: JobSurvey | undefined;
}

export interface PassSettings {
  /** Whether the services are profiled, which requires a start with `isSurveyed`. Default false. */
  readonly isProfiled?: boolean;
  /** See `SurveyOptions`. Default true. */
  readonly keepsThinkTime?: boolean;
  /** Default false. */
  readonly readsPlans?: boolean | undefined;
}

export interface Turns extends AsyncDisposable {
  readonly system: Pick<RunningSystem, 'network' | 'runCommand'>;
  /** Whether the latest pass has statements whose plans are read only when the system is stopped. */
  readonly hasWaitingPlans: () => boolean;
  /** Repeats the load's writes, and resolves with the number of rounds. @throws if they add nothing */
  repeatWrites(rounds: number, limitMs: number): Promise<number>;
  /** Waits until no service uses much CPU time, or the time is up. */
  awaitIdle(timeoutMs: number): Promise<void>;
  /**
   * Runs the load once more. Users keep their state, and the numbers of iterations continue.
   * @param slices if given, the turn lasts for their period, and starts operations only in its own slices
   * @throws LaunchError if a member has ended; GeneratorError if a generator has failed
   */
  play(slices?: Slices): Promise<PlayedTurn>;
  /** Begins a survey between two turns, and plays its warm-up. The caller of a profiled survey must call `endProfiles`. */
  readonly beginPass: (options?: PassSettings) => Promise<CountingPass>;
}

/**
 * Starts the system and runs `setup`. Disposing runs `teardown`, and stops the system.
 * @param scenario has the length of one turn. Its faults and checkers are not supported
 * @throws LaunchError, GeneratorError or SetupError; everything is then stopped
 */
export async function startTurns(scenario: ValidScenario, given: RunScenarioOptions): Promise<Turns> {
  const options = withRouteTable(scenario, given);
  rememberScenarioSecrets(scenario);
  const folder = join(options.folder, scenario.name);
  await mkdir(folder, { recursive: true });
  await using starting = new AsyncDisposableStack();
  const launched = await startSystem(scenario, folder, { ...options, keepsLinks: true }, starting);
  const { system, watch } = launched;
  const stopped = starting.adopt(new AbortController(), (each) => each.abort());
  const { members: planned } = factsOf(scenario.system);
  const serviceOf = (member: string): string => planned.find(({ id }) => id === member)?.service || member;
  const startCpuMeter = meterServices({ system, options }, serviceOf, stopped.signal);
  /** The links of the latest pass that reads plans, until a turn or another pass follows. */
  let planning: RunCalls | undefined;
  starting.defer(() => planning?.finishPlans(options.signal));
  const settings: ObserverSettings = options.traces ? { generatorTracing: { ...options.traces, sentContext: 'as sampled' } } : {};
  const generators = await startGenerators({ ...scenario, countCalls: true }, folder, options, launched, [], settings);
  starting.defer(() => generators.terminate());
  starting.defer(async () => {
    const { problem } = await generators.hooks.tearDown();
    if (problem !== undefined) options.onNote?.(problem);
  });
  const surveyed = { ...launched, scenario, options, generators };
  const { drainTimeout = DRAIN_TIMEOUT_MS.healthy } = scenario.backgroundWork ?? {};
  const firstLinks = createRunCalls(surveyed);
  const firstWork = new WorkWatch({ ...options, links: firstLinks, onProgress: (text) => options.onStep(text, 'surveying') });
  firstLinks.listener = firstWork;
  if (drainTimeout > 0) await firstWork.begin(true);
  await runSetup(generators, options);
  await generators.prepareUsers(options.signal, () => {});
  const cleanup = starting.move();
  let hasPlayed = false;

  async function play(slices?: Slices): Promise<PlayedTurn> {
    hasPlayed = true;
    await stopPlanning();
    const played = slices === undefined ? scenario : lasting(scenario, slices.periodMs);
    await using turn = new AsyncDisposableStack();
    const members = turn.use(new RunMembers(played, options));
    await generators.reset(slices);
    const run = await loadAndBreak({ ...launched, scenario: played, options, folder, generators, agents: [] }, [members]);
    const { measured } = run;
    turn.defer(() => rm(measured.metricsPath, { force: true }));
    if (watch.surprises.length > 0) throw new LaunchError(watch.surprises.join('; '));
    const { evidence } = await members.finish(run);
    const result = resultOf(played, {
      ...measured,
      ...evidence,
      seed: options.seed,
      members: system.members.map(({ id }) => id),
      watch,
      checks: [],
      casualties: [],
      interrupted: options.signal.aborted,
      ...(generators.failures.length > 0 && { failure: generators.failures.join('; ') }),
      historyFiles: [],
      metricsFile: '',
    });
    return {
      result: { ...result, memberResources: evidence.resources?.slice() },
      selectSamples: (threshold) => selectSamples(threshold, measured.recorder),
    };
  }

  async function stopPlanning(): Promise<void> {
    if (planning === undefined) return;
    planning.wantedPlans = 'none';
    await planning.read();
    planning = undefined;
  }

  async function beginPass({
    isProfiled = false,
    keepsThinkTime = true,
    readsPlans = false,
  }: PassSettings = {}): Promise<CountingPass> {
    const work = hasPlayed || isProfiled || drainTimeout === 0 ? undefined : firstWork;
    await work?.begin(false);
    const profiler = isProfiled ? launched.profiler : undefined;
    const goProfiler = profiler && new GoRequestProfiler(await listGoMembers(), profiler.repository, options.clock);
    const links = work ? firstLinks : createRunCalls(surveyed);
    // Both sides must play the same rounds, so neither may find out by itself whether its flows need their think time.
    const survey = createSurvey(surveyed, { links, keepsThinkTime, startCpuMeter, profiler, goProfiler });
    await stopPlanning();
    if (readsPlans) {
      planning = links;
      links.wantedPlans = 'all';
      await links.read();
    }
    await survey.warmUp();
    const readSurvey = survey.read.bind(survey);
    return Object.assign(survey, {
      read: async () => ({ ...(await readSurvey()), plans: links.plans }),
      jobs: work && new JobSurvey({ watch: work, links, sender: createSender(surveyed), limitMs: drainTimeout }),
    });
  }

  async function listGoMembers(): Promise<GoMember[]> {
    const byMember = await pprofOrigins(system, launched.metrics, options.signal);
    return [...byMember].map(([member, origins]) => ({ service: serviceOf(member), origins }));
  }

  async function repeatWrites(rounds: number, limitMs: number): Promise<number> {
    const writes = await abortable(generators.repeatWrites({ rounds, limitMs }), options.signal).finally(() =>
      generators.cancelSingle(),
    );
    if (writes.problem !== undefined) throw new Error(writes.problem);
    return writes.rounds;
  }

  async function awaitIdle(timeoutMs: number): Promise<void> {
    const { clock, signal } = options;
    await poll(clock, { intervalMs: 1, timeoutMs, signal }, async () => {
      const readCpu = startCpuMeter();
      await sleep(clock, IDLE.withinMs, signal);
      return [...readCpu().values()].every((ms) => ms <= IDLE.cpuMs);
    });
  }

  const hasWaitingPlans = (): boolean => planning?.hasWaitingPlans === true;
  return {
    system,
    hasWaitingPlans,
    repeatWrites,
    awaitIdle,
    play,
    beginPass,
    [Symbol.asyncDispose]: () => cleanup.disposeAsync(),
  };
}
