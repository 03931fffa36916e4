// Observes the members during a run: their resource usage, metrics, logs and CPU profiles.

import { join } from 'node:path';
import { every } from '../../../runtime/clock.ts';
import { poll } from '../../../runtime/wait.ts';
import { logPatternsOf } from '../../observe/logs/log-patterns.ts';
import { type MemberSeries, readMemberSeries } from '../../observe/metrics/member-metrics.ts';
import type { TargetName } from '../../observe/metrics/record.ts';
import { HARNESS_JOB } from '../../observe/metrics/run-metrics.ts';
import type { Scrape } from '../../observe/metrics/scraper.ts';
import { pprofOrigins } from '../../observe/profiles/pprof-origins.ts';
import type { Profiler } from '../../observe/profiles/profiler.ts';
import { machineUseOf, resourcesOf, type RunTimes, thinned } from '../../observe/resources/member-resources.ts';
import { ResourceWatch } from '../../observe/resources/resource-watch.ts';
import { type MemberProfile, type MemberResources } from '../../result/parts/members.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { askedFor } from '../../scenario/asked-for.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { MemberSignals } from '../../observe/otlp/member-signals.ts';
import { factsOf } from '../../systems/registry.ts';
import type { LaunchedRun, MeasuredRun } from '../run-state.ts';
import type { LoadWatch, Observation, Observer, WatchedLoad } from './observer.ts';
import type { RunScenarioOptions } from '../run-options.ts';

/** Time to wait for the members' last metrics. Longer than the export interval that the members are configured with. */
const LAST_METRICS_MS = 2_500;
const POLL_INTERVAL_MS = 50;

export class RunMembers implements Observer {
  readonly onSignal: MemberSignals['receive'] = (signal, body, format) => this.#signals.receive(signal, body, format);
  readonly #notes = new Set<string>();
  readonly #scenario: ValidScenario;
  readonly #options: RunScenarioOptions;
  readonly #services: Map<string, string>;
  readonly #serviceOf = (member: string): string => this.#services.get(member) ?? member;
  readonly #signals: MemberSignals;
  /** The latest metrics of the members that send them. */
  readonly #pushed = new Map<string, Scrape>();
  readonly #stops: (() => void)[] = [];
  #profiler: Profiler | undefined;
  #profiled: readonly string[] = [];
  #load: WatchedLoad | undefined;
  #resources: ResourceWatch | undefined;
  #pprofOrigins: ReadonlyMap<string, readonly string[]> = new Map();
  #warmWallMs: number | undefined;
  #profiles: Promise<MemberProfile[]> = Promise.resolve([]);

  constructor(scenario: ValidScenario, options: RunScenarioOptions) {
    const { clock } = options;
    const { members } = factsOf(scenario.system);
    const [folder, onNote] = [join(options.folder, scenario.name), (note: string) => void this.#notes.add(note)];
    this.#scenario = scenario;
    this.#options = options;
    this.#services = new Map(members.map(({ id, service }) => [id, service || id]));
    const onMetrics = (member: string, scrape: Scrape): void => {
      this.#pushed.set(member, scrape);
      this.#load?.metrics.pushed(this.#targetOf(member), scrape);
    };
    this.#signals = new MemberSignals({ members, folder, clock, onMetrics, onNote });
  }

  async watch({ system, metrics: endpoints, profiler: agents, folder }: LaunchedRun): Promise<LoadWatch> {
    const { clock, signal, profiles, folder: resultFolder } = this.#options;
    for (const { instance, job } of endpoints) if (job !== undefined && job !== 'external') this.#services.set(instance, job);
    if (profiles === true && agents !== undefined) {
      const onNote = (note: string): void => void this.#notes.add(note);
      const folders = { resultFolder, folder: join(folder, 'profiles') };
      const profiling = await import('../../observe/profiles/profiler.ts');
      this.#profiler = new profiling.Profiler({ agents, ...folders, serviceOf: this.#serviceOf, clock, signal, onNote });
      this.#pprofOrigins = await pprofOrigins(system, endpoints, signal);
      await agents.start('load', signal);
      this.#profiled = agents.recordingMembers;
    }
    const resources = new ResourceWatch({ members: system.seen ?? [], serviceOf: this.#serviceOf, clock: this.#options.clock });
    this.#resources = resources;
    resources.start();
    this.#stops.push(system.onEvent(({ type, member }) => type === 'exited' && this.#signals.exited(member)));
    return {
      metrics: {
        members: () => resources.families(),
        onScrape({ job, instance }, { atMs, answer }) {
          if (job !== HARNESS_JOB) resources.reported(instance, atMs, 'families' in answer ? answer.families : undefined);
        },
      },
      begin: (load) => this.#begin(load),
      soFar: (times) => describeResources(this.#resourcesOf([], times)),
      end: () => this.#end(),
    };
  }

  #begin(load: WatchedLoad): void {
    this.#load = load;
    for (const [member, scrape] of this.#pushed) load.metrics.pushed(this.#targetOf(member), scrape);
    if (this.#profiler === undefined) return;
    const stop = every(this.#options.clock, POLL_INTERVAL_MS, () => {
      if (load.phase() === 'warmup' || this.#warmWallMs !== undefined) return;
      this.#warmWallMs = this.#options.clock.wallTime();
      const leftMs = () => load.startedWallMs + this.#scenario.totalDurationMs - this.#options.clock.wallTime();
      for (const [member, origins] of this.#pprofOrigins) this.#profiler?.beginGo(member, origins, leftMs);
    });
    this.#stops.push(stop);
  }

  /** Stops sampling and profiling, and waits for the members' last metrics if a threshold needs them. */
  async #end(): Promise<void> {
    const { clock, signal } = this.#options;
    const toWallMs = clock.wallTime();
    this.#stop();
    const fromWallMs = this.#warmWallMs ?? this.#load?.startedWallMs ?? toWallMs;
    if (this.#profiler !== undefined) this.#profiles = this.#profiler.finish({ fromMs: fromWallMs, toMs: toWallMs });
    if (!askedFor(this.#scenario).metrics) return;
    // Wait for each process to send metrics that it recorded after the last request. A threshold on a counter needs the final
    // value.
    const timeoutMs = toWallMs + LAST_METRICS_MS - clock.wallTime();
    await poll(
      clock,
      { intervalMs: POLL_INTERVAL_MS, timeoutMs },
      () => signal.aborted || this.#signals.behind(toWallMs).length === 0,
    );
    const answer = { problem: 'one of its processes sent no metrics after the load' };
    for (const member of this.#signals.behind(toWallMs))
      this.#load?.metrics.pushed(this.#targetOf(member), { atMs: clock.wallTime(), answer });
  }

  /** The members must keep running until their CPU profiles are written. */
  async probe(): Promise<void> {
    await this.#profiles;
  }

  async finish(run: MeasuredRun): Promise<Required<Omit<Observation, 'telemetryGaps'>>> {
    const { metricsPath, startedWallMs } = run.measured;
    const targets = [...run.metrics, ...[...this.#pushed.keys()].map((member) => this.#targetOf(member))];
    const { thresholds, system } = this.#scenario;
    const memberSeries = await readMemberSeries(metricsPath, targets, thresholds, startedWallMs, factsOf(system).counterRatios);
    const resources = this.#resourcesOf(memberSeries, run.measured);
    return {
      evidence: { memberSeries, resources },
      describe: async (result) => ({ ...describeResources(resources), ...(await this.#describe(run, result)) }),
      notes: this.#notes,
    };
  }

  async #describe({ system, measured }: MeasuredRun, result: ScenarioResult): Promise<Partial<ScenarioResult>> {
    await this.#signals.close();
    const times = { startedWallMs: measured.startedWallMs, durationMs: result.durationMs };
    const printed = (system.seen ?? []).map(({ id, logFile }) => ({ member: id, path: logFile }));
    const logPatterns = await logPatternsOf([...printed, ...this.#signals.logs], {
      ...result,
      ...times,
      folder: this.#options.folder,
    });
    const [machineUse, profiles] = [machineUseOf(this.#resources?.machine ?? [], times), await this.#profiles];
    return {
      ...(machineUse && { machineUse }),
      ...(logPatterns.length > 0 && { logPatterns }),
      ...(profiles.length > 0 && { profiles }),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop();
    this.#profiler?.close();
    await this.#signals.close();
  }

  #stop(): void {
    this.#resources?.stop();
    for (const stop of this.#stops.splice(0)) stop();
  }

  #resourcesOf(reported: readonly MemberSeries[], times: RunTimes): MemberResources[] {
    const all = resourcesOf(this.#resources?.series ?? new Map(), reported, this.#serviceOf, times);
    return all.map((each) => (this.#profiled.includes(each.member) ? { ...each, profiled: true } : each));
  }

  /** Pushed metrics get a job name of their own, so that they stay apart from metrics scraped from the same member. */
  #targetOf(member: string): TargetName {
    return { job: `${this.#serviceOf(member)}/otlp`, instance: member };
  }
}

function describeResources(resources: readonly MemberResources[]): Partial<ScenarioResult> {
  return resources.length > 0 ? { memberResources: resources.map(thinned) } : {};
}
