// The second step of a run: applies the load and the faults on one clock, and returns what was measured.

import { createCleanup } from '../../../runtime/clean-up.ts';
import { every } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { wallOffsetMs } from '../../../runtime/wall-offset.ts';
import { findMemberFailures } from '../../faults/members/member-failures.ts';
import { subjectOf } from '../../faults/scheduling/begin-fault.ts';
import { runFaultsInTurn } from '../../faults/scheduling/in-turn.ts';
import {
  type FaultScheduleOptions,
  type FaultsOutcome,
  type PlannedFault,
  runFaults,
  type ScheduledFault,
} from '../../faults/scheduling/schedule.ts';
import type { DirectionCounters } from '../../links/rule.ts';
import { generatorProblems, instrumentOf, limitedLoads } from '../../load/generators/generator-verdict.ts';
import type { GenerateReport } from '../../load/generators/generators.ts';
import { saturationOf } from '../../load/generators/saturation.ts';
import { ScheduledWarmUp } from '../../load/generators/scheduled-warm-up.ts';
import { ResponseMedians } from '../../load/generators/steadiness.ts';
import { droppedProblems, findShortfalls, unfinishedProblems } from '../../load/statistics/arrivals/dropped-arrivals.ts';
import { type MeasuredStep, StepRecorder } from '../../load/statistics/arrivals/step-recorder.ts';
import { SubjectRecorder } from '../../load/statistics/failures/subject-recorder.ts';
import { faultFigures } from '../../load/statistics/faults/fault-figures.ts';
import { judgedBy } from '../../load/statistics/figures/operation-figures.ts';
import { LoadTimes } from '../../load/statistics/load-times.ts';
import { Recorder } from '../../load/statistics/recorder.ts';
import { NetworkRecorder } from '../../load/statistics/requests/network-recorder.ts';
import { TagFilters } from '../../load/statistics/tags/tag-filters.ts';
import { hasScriptStopped } from '../../load/statistics/thresholds/script-result.ts';
import { allThresholds, LiveThresholds } from '../../load/statistics/thresholds/threshold-verdicts.ts';
import { RequestTimeline } from '../../load/statistics/timelines/request-timeline.ts';
import { UserCounts } from '../../load/statistics/timelines/user-counts.ts';
import { defaultLimits } from '../../load/users/instrument.ts';
import { RunMetrics, withFirstScrapes } from '../../observe/metrics/run-metrics.ts';
import { findMachineLimit, MachineMeter, measureOthersShare } from '../../observe/resources/machine-meter.ts';
import { describeUnproven } from '../../result/evidence.ts';
import type { ScenarioResult, Second, SkippedFault } from '../../result/schema.ts';
import { faultsOf } from '../../scenario/nemesis.ts';
import { phaseOfOperation, PhaseTracker } from '../../scenario/phases.ts';
import { rateStepsOf } from '../../scenario/rate-steps.ts';
import { impossibleOn } from '../../scenario/system-consistency.ts';
import { isFaultMetric } from '../../scenario/thresholds.ts';
import { isChecked, isFlow, operationNames, type ValidScenario } from '../../scenario/valid-scenario.ts';
import type { NetworkControl } from '../../systems/parts.ts';
import { factsOf } from '../../systems/registry.ts';
import { SystemWatch } from '../../systems/watch.ts';
import { hasExecutor } from '../../workloads/executors/executor-kind.ts';
import { rampingArrivalRate } from '../../workloads/executors/ramping-arrival-rate.ts';
import { workloadKind } from '../../workloads/registry.ts';
import type { LoadWatch, WatchedLoad, Observer } from '../observers/observer.ts';
import type { RunScenarioOptions } from '../run-options.ts';
import type { LaunchedRun, MeasuredRun } from '../run-state.ts';
import { type Measured, provisionalResult } from '../scenario-result.ts';

const PROGRESS_EVERY_MS = 100;

/** Runs load and faults to their end. The scenario's clock starts after a first scrape. */
export async function loadAndBreak(run: LaunchedRun, observers: readonly Observer[]): Promise<MeasuredRun> {
  const metrics = await withFirstScrapes(run.metrics, run.options.clock);
  const watches: LoadWatch[] = [];
  let measurement: Measurement | undefined;
  for (const observer of observers) watches.push((await observer.watch?.(run, () => measurement?.elapsedMs ?? 0)) ?? {});
  const { clock, signal, virtualMachine } = run.options;
  const watchesMachine = run.scenario.saturation !== undefined && virtualMachine === undefined;
  const machine = watchesMachine
    ? { meter: new MachineMeter(), othersShare: await measureOthersShare(clock, signal) }
    : undefined;
  measurement = new Measurement({ ...run, metrics }, watches, machine);
  return { ...run, measured: await measurement.run() };
}

/** Tells whether the machine had CPU to spare for a rising load. `othersShare` was measured just before the load. */
interface MachineWatch {
  readonly meter: MachineMeter;
  readonly othersShare: number;
}

class Measurement {
  readonly #machine: MachineWatch | undefined;
  readonly #scenario: ValidScenario;
  readonly #options: RunScenarioOptions;
  readonly #parts: LaunchedRun;
  readonly #watches: readonly LoadWatch[];
  readonly #startedWallMs: number;
  readonly #originMs: number;
  readonly #planned: readonly PlannedFault[];
  readonly #tracker: PhaseTracker;
  readonly #warmUp: ScheduledWarmUp;
  readonly #steps: StepRecorder | undefined;
  readonly #metrics: RunMetrics;
  readonly #times: LoadTimes;
  readonly #medians = new ResponseMedians();
  readonly #network: NetworkRecorder;
  readonly #users = new UserCounts();
  /** Undefined if no load can make requests inside its operations. */
  readonly #requestTimeline: RequestTimeline | undefined;
  readonly #subjects: SubjectRecorder;
  readonly #recorder: Recorder;
  readonly #live: LiveThresholds;
  /** Aborted by a threshold with abortOnFail. */
  readonly #crossed = new AbortController();
  /** Aborted by a generator that failed, or by an error. */
  readonly #failed = new AbortController();
  /** Aborted when a run for costs has no fault left. */
  readonly #done = new AbortController();
  readonly #stop: AbortSignal;
  /** The active faults, with their labels for the progress line. */
  readonly #lasting = new Map<ScheduledFault, string>();

  constructor(parts: LaunchedRun, watches: readonly LoadWatch[], machine: MachineWatch | undefined) {
    this.#machine = machine;
    const { scenario, options } = parts;
    const { clock, signal } = options;
    this.#scenario = scenario;
    this.#options = options;
    this.#parts = parts;
    this.#watches = watches;
    this.#planned = faultsOf(scenario, options.seed);
    const tracker = new PhaseTracker(scenario);
    const phaseAt = (ms: number) => tracker.phaseAt(ms);
    this.#tracker = tracker;
    this.#warmUp = new ScheduledWarmUp(scenario, tracker);
    this.#steps = stepRecorderOf(scenario);
    this.#metrics = this.#makeMetrics();
    this.#times = new LoadTimes(scenario);
    this.#network = new NetworkRecorder(phaseAt);
    const loads = Object.entries(scenario.loads);
    const flows = new Set(loads.flatMap(([name, { workload }]) => (isFlow(workload) ? [name] : [])));
    const requests = options.requests?.listener(
      scenario.name,
      () => this.#startedWallMs,
      (load) => flows.has(load),
    );
    const mayHaveRequests = flows.size > 0 || loads.some(([, { workload }]) => isChecked(workload));
    this.#requestTimeline = mayHaveRequests ? new RequestTimeline(phaseAt) : undefined;
    this.#subjects = subjectRecorderOf(scenario, tracker);
    const listeners = [this.#steps, this.#metrics.harness, this.#medians, this.#network, this.#subjects, requests];
    this.#recorder = new Recorder(
      phaseAt,
      scenario.recoveryMs,
      [...listeners, options.listener, this.#requestTimeline, ...watches.flatMap((watch) => watch.listeners ?? [])].filter(
        (listener) => listener !== undefined,
      ),
      this.#times,
      judgedBy(scenario.thresholds),
      new TagFilters(scenario),
      scenario.script,
      options.routeTable,
    );
    const selectors = scenario.thresholds.flatMap(({ selector: { name, tags } }) =>
      isFaultMetric(name) ? [] : (tags.fault ?? []),
    );
    this.#recorder.byFault.plan(selectors, this.#planned.length);
    this.#recorder.sampledInHook(parts.generators.hooks.samples.splice(0), 0);
    this.#live = new LiveThresholds(allThresholds(scenario), this.#recorder);
    this.#stop = AbortSignal.any([signal, this.#crossed.signal, this.#failed.signal, this.#done.signal]);
    const offsetMs = wallOffsetMs(clock);
    this.#originMs = clock.now();
    this.#startedWallMs = this.#originMs + offsetMs;
    this.#stop.addEventListener('abort', () => this.#times.stopped(this.elapsedMs), { once: true });
  }

  async run(): Promise<Measured> {
    const { clock, onMetrics } = this.#options;
    const watched: WatchedLoad = {
      originMs: this.#originMs,
      startedWallMs: this.#startedWallMs,
      plannedFaults: this.#planned,
      recorder: this.#recorder,
      metrics: this.#metrics,
      phase: () => this.#tracker.phaseAt(this.elapsedMs),
    };
    // If the load throws, an error of these steps must not replace its error.
    await using ends = createCleanup();
    ends.defer(() => this.#metrics.stop());
    for (const watch of this.#watches) {
      watch.begin?.(watched);
      ends.defer(() => watch.end?.(watched));
    }
    this.#metrics.start(this.#startedWallMs);
    onMetrics?.((accept) => this.#metrics.expose(accept));
    this.#report();
    ends.defer(every(clock, PROGRESS_EVERY_MS, () => this.#report()));
    const measured = this.#measured(...(await this.#together(this.#generate(), this.#disturb(watched))));
    await ends.disposeAsync();
    return measured;
  }

  /**
   * Awaits both promises. If one promise rejects, aborts the other task and waits for it. Otherwise a fault's timer would keep
   * the process alive.
   */
  async #together<A, B>(first: Promise<A>, second: Promise<B>): Promise<[A, B]> {
    try {
      return await Promise.all([first, second]);
    } catch (error) {
      this.#failed.abort(error);
      await Promise.allSettled([first, second]);
      throw error;
    }
  }

  get elapsedMs(): number {
    return this.#options.clock.now() - this.#originMs;
  }

  #makeMetrics(): RunMetrics {
    const { system, generators, folder, metrics } = this.#parts;
    const { network } = system;
    const loads = Object.entries(this.#scenario.loads).map(([name, { workload }]) => [name, operationNames(workload)]);
    const sources = this.#watches.reduce<NonNullable<LoadWatch['metrics']>>((all, watch) => ({ ...all, ...watch.metrics }), {});
    const readNetwork = sources.readLinks ?? (network && (() => network.counters()));
    return new RunMetrics({
      loads: Object.fromEntries(loads) as Record<string, readonly string[]>,
      faults: this.#planned.map(({ fault }) => ({ kind: fault.kind, target: subjectOf(fault) })),
      phaseAt: (ms) => this.#tracker.phaseAt(ms),
      elapsedMs: () => this.elapsedMs,
      generators: () => generators.metrics,
      users: (load) => this.#users.latest(load),
      ...sources,
      readLinks: readNetwork && (() => this.#shareReading(readNetwork)),
      onScrape: (target, scrape) => {
        for (const watch of this.#watches) watch.metrics?.onScrape?.(target, scrape);
        this.#options.onScrape?.(target, scrape);
      },
      folder,
      endpoints: metrics,
      scrapesHarness: this.#options.virtualMachine === undefined || this.#scenario.recordDetails === true,
      system,
      clock: this.#options.clock,
    });
  }

  async #shareReading(read: NetworkControl['counters']): Promise<readonly DirectionCounters[]> {
    const counters = await read();
    for (const watch of this.#watches) watch.networkRead?.(counters);
    return counters;
  }

  #report(): void {
    const elapsedMs = this.elapsedMs;
    this.#machine?.meter.sample(elapsedMs);
    const snapshot = this.#recorder.snapshot();
    const phase = this.#tracker.phaseAt(elapsedMs);
    const times = { startedWallMs: this.#startedWallMs, durationMs: elapsedMs };
    this.#options.onProgress({
      elapsedMs,
      phase,
      fault: [...this.#lasting.values()].at(-1),
      awaited: this.#parts.system.awaited,
      // Like the summary, the progress line shows the rate and the times of requests.
      snapshot: { ...snapshot, second: this.#requestTimeline?.last ?? snapshot.second },
      soFar: () => ({
        ...this.#watches.reduce((all, watch) => ({ ...all, ...watch.soFar?.(times) }), {}),
        ...provisionalResult(this.#scenario, {
          seed: this.#options.seed,
          members: this.#parts.system.members.map(({ id }) => id),
          startedWallMs: this.#startedWallMs,
          recorder: this.#recorder,
          network: this.#network,
          tracker: this.#tracker,
          times: this.#times,
          watch: this.#parts.watch,
          elapsedMs,
        }),
        ...this.#traffic(),
      }),
    });
  }

  async #generate(): Promise<GenerateReport> {
    const { generators } = this.#parts;
    const tracing = this.#watches.filter((watch) => 'traced' in watch);
    const phaseAt = (ms: number) => this.#tracker.phaseAt(ms);
    const report = await generators.run({
      originMs: this.#originMs,
      recorder: this.#recorder,
      onTrace(event, trace) {
        for (const watch of tracing) watch.traced?.(event, trace, phaseOfOperation(phaseAt, event.scheduledMs, event.atMs));
      },
      onUsers: (generator, atMs, users) => this.#users.add(generator, atMs, users),
      onSecond: (second) => this.#finishSecond(second),
      onUtilization: this.#options.onUtilization,
      signal: this.#stop,
    });
    this.#requestTimeline?.finish();
    // The load has ended early, so the faults must end too.
    if (generators.failures.length > 0) this.#failed.abort(new Error('a load generator failed'));
    return report;
  }

  #finishSecond(second: Second): void {
    const untilMs = second.atMs + 1_000;
    this.#requestTimeline?.finishSecond();
    this.#warmUp.second(second, this.elapsedMs);
    // Generators have reported some ends of the next second too, so the rates must cover their time.
    const loadTimes = this.#times.during(this.#tracker.windows(Math.max(untilMs, this.#times.lastEndMs)));
    // In the last, incomplete second, the users have already left.
    if (second.atMs === 0 || untilMs <= this.elapsedMs)
      this.#recorder.countedUsers(this.#users.inSecond(second.atMs / 1_000), second.atMs);
    if (this.#live.crossed(untilMs, loadTimes, () => this.#figures(untilMs)).length > 0 || hasScriptStopped(this.#recorder))
      this.#crossed.abort(new Error('a threshold ended the run'));
  }

  #traffic(): Pick<ScenarioResult, 'users' | 'requestTimeline'> {
    return { ...this.#requestTimeline?.result(), ...this.#users.result() };
  }

  #disturb(watched: WatchedLoad): Promise<FaultsOutcome> {
    const { system } = this.#scenario;
    const { system: running, watch } = this.#parts;
    const { clock } = this.#options;
    const { faults } = this.#recorder;
    const { totalDurationMs, recoveryMs } = this.#scenario;
    const schedule: FaultScheduleOptions = {
      faults: this.#planned,
      impossible: ({ kind }) => impossibleOn(system, kind),
      fallen: () => watch.fallen,
      surroundings: {
        clock,
        system: running,
        everybody: factsOf(system).members,
        witness: {
          operationsSucceeded: () => this.#recorder.snapshot().ok,
          highestLeaderTerm: () => watch.highestLeaderTerm,
        },
        random: new Random(this.#options.seed).fork('faults'),
        interrupted: factsOf(system).isLaunched ? this.#options.signal : undefined,
      },
      clock,
      originMs: this.#originMs,
      signal: this.#stop,
      onStart: (atMs, fault) => this.#beginFault(atMs, fault),
      onCarriedOut: (atMs, fault, threat) => faults.carriedOut(fault, atMs, threat),
      onEnd: (atMs, fault) => this.#endFault(atMs, fault),
    };
    if (this.#options.isForCosts !== true || this.#planned.length === 0) return runFaults(schedule);
    const awaitRest = async (ended: FaultsOutcome['faults']): Promise<void> => {
      for (const each of this.#watches) await each.awaitRecovery?.(watched, ended, this.#stop);
    };
    return runFaultsInTurn(schedule, { minMs: recoveryMs, ...this.#options.earlyRecovery, awaitRest }, totalDurationMs).finally(
      () => this.#done.abort(new Error('all faults are over')),
    );
  }

  #beginFault(atMs: number, fault: ScheduledFault): void {
    this.#tracker.faultStarted(atMs);
    this.#recorder.faults.began(fault, atMs);
    this.#recorder.byFault.began(fault, atMs);
    this.#metrics.faultBegan(fault);
    for (const watch of this.#watches) watch.faultBegan?.();
    this.#lasting.set(fault, `${fault.kind} ${fault.target === 'isolate-leader' ? 'of the leader' : fault.target}`);
  }

  #endFault(atMs: number, fault: ScheduledFault): void {
    this.#tracker.faultEnded(atMs);
    this.#recorder.faults.ended(fault, atMs);
    this.#recorder.byFault.ended(fault, atMs);
    this.#metrics.faultEnded(fault);
    this.#lasting.delete(fault);
  }

  #figures(untilMs: number) {
    const elections = this.#parts.watch.roles(this.#startedWallMs).filter(({ role }) => role === 'leader');
    return faultFigures(this.#recorder, elections, untilMs);
  }

  #measured(load: GenerateReport, { faults, skipped }: FaultsOutcome): Measured {
    const scenario = this.#scenario;
    const steps = this.#steps?.measured(load.durationMs);
    const saturation =
      steps &&
      scenario.saturation &&
      saturationOf(scenario.saturation, steps, load.generators, defaultLimits(scenario), (step) =>
        this.#describeMachineLimit(step),
      );
    const instrument = instrumentOf(this.#recorder.lag, load.generators);
    // In a saturation search, generators are expected to be late under overload, so each rate step is judged separately.
    const late = saturation ? [] : generatorProblems(load.generators, scenario, this.#parts.generators.names, instrument.lag.p99);
    const dropped = droppedProblems(scenario, this.#recorder);
    const limited = limitedLoads(load.generators, scenario, this.#recorder.measured());
    // A late generator starts many operations at once, and may drop arrivals for that reason alone.
    const droppedLate = late.length > 0 ? dropped : [];
    const unfinished = this.#recordUnfinished(load.durationMs);
    return {
      originMs: this.#originMs,
      startedWallMs: this.#startedWallMs,
      durationMs: load.durationMs,
      metricsPath: this.#metrics.path,
      notes: this.#metrics.notes,
      failedScrapes: this.#metrics.failedScrapes,
      finalReads: load.finalReads,
      loadSummaries: load.loads,
      aborted: this.#crossed.signal.aborted,
      warmUp: this.#parts.warmUp ?? this.#warmUp.report,
      medians: this.#medians,
      recorder: this.#recorder,
      network: this.#network,
      traffic: this.#traffic(),
      subjects: this.#subjects.subjects(),
      silences: this.#subjects.silences(),
      tracker: this.#tracker,
      times: this.#times,
      live: this.#live,
      faults,
      skippedFaults: skipped,
      saturation,
      figures: this.#figures(load.durationMs),
      instrument,
      lateness: {
        problems: [...late, ...limited, ...droppedLate],
        keepsHeld: this.#options.keepsHeldThresholds === true,
        wasDelayed: late.length + limited.length > 0,
        // Checkers judge the operations that were sent, however many those are.
        hasUnsent: droppedLate.length > 0 && !Object.values(scenario.loads).every(({ workload }) => isChecked(workload)),
      },
      invalid: [...(droppedLate.length > 0 ? [] : dropped), ...unfinished, ...this.#problems({ faults, skipped })],
      unproven: faults.filter(({ proof }) => !proof.proven && !this.#stop.aborted).map(describeUnproven),
    };
  }

  #describeMachineLimit({ startMs, endMs }: MeasuredStep): string | undefined {
    if (this.#machine === undefined) return undefined;
    const { meter, othersShare } = this.#machine;
    return findMachineLimit(meter.sharesDuring({ fromMs: startMs, toMs: endMs }), othersShare)?.evidence;
  }

  /** Records the iterations for which there was no time, and returns their descriptions. */
  #recordUnfinished(atMs: number): string[] {
    // The survey runs only a part of the load.
    if (this.#stop.aborted || this.#options.onSurvey !== undefined) return [];
    const [scenario, recorder] = [this.#scenario, this.#recorder];
    for (const { name, made, wanted } of findShortfalls(scenario, recorder)) recorder.neverStarted(name, wanted - made, atMs);
    return unfinishedProblems(scenario, recorder);
  }

  /** Returns the reasons why the measurement is invalid. Generators that fell behind their schedule are checked elsewhere. */
  #problems({ faults, skipped }: FaultsOutcome): string[] {
    const isAborted = this.#stop.aborted;
    const { others } = findMemberFailures(this.#parts.system.events, faults, this.#startedWallMs);
    return [...skipProblems(this.#scenario, faults.length, skipped, isAborted), ...new SystemWatch(others).surprises];
  }
}

function subjectRecorderOf({ loads, thresholds }: ValidScenario, tracker: PhaseTracker): SubjectRecorder {
  const entries = Object.entries(loads).map(([name, { workload }]) => {
    const { connections, checked } = workloadKind(workload.kind);
    return [name, { isFlow: isFlow(workload), connections, refusesForMs: checked?.refusesForMs(workload) }] as const;
  });
  return new SubjectRecorder(tracker, Object.fromEntries(entries), judgedBy(thresholds));
}

function stepRecorderOf(scenario: ValidScenario): StepRecorder | undefined {
  const { saturation } = scenario;
  const load = saturation && scenario.loads[saturation.load];
  if (saturation === undefined || load === undefined || !hasExecutor(load, rampingArrivalRate)) return undefined;
  return new StepRecorder(rateStepsOf(load, scenario), saturation.load, saturation.operation);
}

/** Returns a reason if no fault was carried out, because such a run proves nothing. */
function skipProblems(
  { faults, nemesis }: ValidScenario,
  carriedOut: number,
  skipped: readonly SkippedFault[],
  isAborted: boolean,
): string[] {
  if (isAborted) return [];
  if (nemesis !== undefined && carriedOut <= faults.length)
    return [
      `the nemesis carried out no fault: ${skipped.length > 0 ? `all ${skipped.length} were skipped` : 'the scheduled faults left it no time. Try a longer --duration'}`,
    ];
  if (nemesis === undefined && carriedOut === 0 && skipped.length > 0)
    return [`every fault was skipped: ${[...new Set(skipped.map(({ kind, reason }) => `${kind}: ${reason}`))].join('; ')}`];
  return [];
}
