// Records what was scheduled, and how every operation ended. Memory use does not depend on the rate. It grows with the duration
// only by a few numbers per second.

import { sum } from '../../../runtime/sum.ts';
import { LatencyHistogram } from '../../result/statistics/histogram.ts';
import { latencyOf } from '../../result/parts/latency.ts';
import { PHASES } from '../../result/schema.ts';
import type { Failure, Outcome, Phase, ScenarioResult, Second, Statistic } from '../../result/schema.ts';
import { OUTSIDE_LOADS, type Tags, type ValidScript } from '../../k6/valid-script.ts';
import { ArrivalCounts } from './arrivals/arrival-counts.ts';
import { Availability } from './faults/availability.ts';
import { countedAs, type Dropped, type Ended, type Measured } from './ended.ts';
import { FailureCounts } from './failures/failure-counts.ts';
import { FaultRecorders } from './faults/fault-recorders.ts';
import { FaultSpans } from './faults/fault-spans.ts';
import { endedStep, FlowRecorder } from './requests/flow-recorder.ts';
import { phaseOfOperation } from '../../scenario/phases.ts';
import type { LoadTimes } from './load-times.ts';
import { MAX_OPERATIONS, NameLimit, NOTHING_JUDGED } from './name-limit.ts';
import type { LoadEvent } from '../../workloads/operation.ts';
import { OperationRecorder } from './timelines/operation-recorder.ts';
import { P99Recovery } from './faults/p99-recovery.ts';
import { type CreateTally, Offer, perSecond, Tally } from './rates.ts';
import { type Sample, SampleRecorder } from './requests/sample-recorder.ts';
import { SuccessTimes } from './faults/success-times.ts';
import type { TagFilters } from './tags/tag-filters.ts';
import { TaggedRecorder } from './tags/tagged-recorder.ts';
import { Timeline } from './timelines/timeline.ts';
import { RouteTable } from '../../result/routes/route-table.ts';

const OUTCOMES = ['ok', 'fail', 'info'] as const satisfies readonly Outcome[];

export interface RecorderSnapshot {
  readonly scheduled: number;
  readonly started: number;
  readonly inFlight: number;
  readonly ok: number;
  /** Failed operations, and failed requests of k6 scripts, whose iterations succeed anyway. */
  readonly failed: number;
  readonly dropped: number;
  readonly second: Second | undefined;
}

/** Receives the outcome of every arrival. */
export interface Listener {
  scheduled?(atMs: number): void;
  started?(scheduledMs: number, sentMs: number): void;
  ended?(event: Ended, phase: Phase): void;
  dropped?(load: string, atMs: number): void;
  /** Called when a request inside an operation has ended. Its name is its `operation`. */
  requestEnded?(request: Ended): void;
  /** Called when a step or a request inside an operation has ended. */
  stepEnded?(step: Ended): void;
  /** Called when the error of a step or request has failed its operation. */
  uncaught?(source: Pick<Sample, 'load' | 'name' | 'atMs' | 'value'>, isRequest: boolean): void;
  sampled?(sample: Sample): void;
  /** Called for a sample of a script's metric that the run makes itself, such as `vus`. */
  sampledForScript?(metric: string, value: number, tags: Tags): void;
}

type FrequentEvent = 'scheduled' | 'started' | 'ended' | 'stepEnded' | 'requestEnded';
type Totals = ScenarioResult['totals'];

type Cell = { -readonly [K in keyof Measured]: Measured[K] } & { readonly offer: Offer | undefined };

/** The operations of one load that have the same name and outcome: a cell for each phase, in the order of PHASES. */
type Group = (Cell | undefined)[];

export class Recorder {
  readonly #phaseAt: (ms: number) => Phase;
  readonly #timeline: Timeline;
  /** The groups by load and operation. Each list is in the order of OUTCOMES. */
  readonly #groups = new Map<string, Map<string, readonly Group[]>>();
  readonly #dropped: { load: string; phase: Phase; count: number }[] = [];
  readonly #failures: FailureCounts;
  readonly #names: NameLimit;
  readonly #times: LoadTimes | undefined;
  readonly #createTally: CreateTally;
  /** The offers of the loads that have a constant rate. */
  readonly #offers = new Map<string, Offer>();
  readonly #flow: FlowRecorder;
  readonly #outcomes: Record<Outcome, number> = { ok: 0, fail: 0, info: 0 };
  #scheduled = 0;
  #started = 0;
  #droppedCount = 0;
  #conditionNotMet = 0;
  /** Microseconds from the due time to the actual send, after the warm-up. */
  readonly lag = new LatencyHistogram();
  /** Successful operations other than reads. */
  readonly writes = new SuccessTimes();
  readonly availability = new Availability();
  readonly arrivals = new ArrivalCounts();
  readonly operations = new OperationRecorder();
  readonly recovery: P99Recovery;
  readonly routes: RouteTable;
  readonly samples: SampleRecorder;
  /** Undefined unless a threshold selects tags of the user's. */
  readonly tagged: TaggedRecorder | undefined;
  /** The times of faults. The caller must tell this object when faults begin and end. */
  readonly faults: FaultSpans;
  /** The measurements of single faults. The caller must tell this object too when faults begin and end. */
  readonly byFault: FaultRecorders;
  #hasWrites = false;
  #failedScriptRequests = 0;
  readonly #listeners: readonly Listener[];
  /** The listeners' methods for the events of every request. They are looked up once, because most listeners have few of them. */
  readonly #on: { readonly [Name in FrequentEvent]: readonly NonNullable<Listener[Name]>[] };
  readonly #scriptLoads: readonly string[];
  readonly #script: ValidScript | undefined;

  /**
   * @param times when the loads ran; by default always
   * @param script a k6 script. Its iterations succeed even if every request fails, so its requests show the
   * impact of faults
   */
  constructor(
    phaseAt: (ms: number) => Phase,
    recoveryMs = 0,
    listeners: readonly Listener[] = [],
    times?: LoadTimes,
    judged = NOTHING_JUDGED,
    filters?: TagFilters,
    script?: ValidScript,
    routes = new RouteTable(),
  ) {
    this.routes = routes;
    routes.endLearning();
    this.#script = script;
    this.#scriptLoads = script?.loads ?? [];
    this.#failures = new FailureCounts(judged.code);
    this.#names = new NameLimit(MAX_OPERATIONS, judged.operation);
    this.#phaseAt = phaseAt;
    this.#times = times;
    this.#listeners = listeners;
    this.#on = {
      scheduled: listeners.flatMap((each) => each.scheduled?.bind(each) ?? []),
      started: listeners.flatMap((each) => each.started?.bind(each) ?? []),
      ended: listeners.flatMap((each) => each.ended?.bind(each) ?? []),
      stepEnded: listeners.flatMap((each) => each.stepEnded?.bind(each) ?? []),
      requestEnded: listeners.flatMap((each) => each.requestEnded?.bind(each) ?? []),
    };
    this.#timeline = new Timeline(phaseAt);
    this.#createTally = (load) => new Tally(phaseAt, times?.spanOf(load));
    this.#flow = new FlowRecorder(phaseAt, judged, this.#createTally);
    this.samples = new SampleRecorder(judged, this.#createTally, script?.series);
    this.tagged = filters?.size ? new TaggedRecorder(filters, phaseAt, judged, this.#createTally) : undefined;
    this.recovery = new P99Recovery(phaseAt);
    this.faults = new FaultSpans(recoveryMs);
    this.byFault = new FaultRecorders({ recoveryMs, judged, times, filters });
  }

  scheduled(atMs: number): void {
    this.#scheduled++;
    for (const call of this.#on.scheduled) call(atMs);
    this.#timeline.scheduled(atMs);
    this.availability.due(atMs);
    this.recovery.due(atMs);
  }

  dropped(load: string, atMs: number): void {
    this.#droppedCount++;
    this.#sampleForScript('dropped_iterations', 1, atMs, load);
    this.#timeline.dropped(atMs);
    this.arrivals.dropped(load, atMs);
    for (const recording of this.byFault.active) recording.dropped(load, atMs);
    this.availability.settled(atMs);
    for (const listener of this.#listeners) listener.dropped?.(load, atMs);
    const phase = this.#phaseAt(atMs);
    const same = this.#dropped.find((dropped) => dropped.load === load && dropped.phase === phase);
    if (same === undefined) this.#dropped.push({ load, phase, count: 1 });
    else same.count++;
  }

  /** Takes events in the order in which they happened. */
  record(event: LoadEvent): void {
    if (event.type === 'invoke') this.started(event.scheduledMs, event.atMs);
    else {
      const { load, operation } = event.operation;
      this.ended({ ...event, load, operation, ...countedAs(event) });
      for (const step of event.steps ?? []) this.stepEnded(endedStep(load, step));
    }
  }

  /** Records a step or a request. `step.operation` is its name. */
  stepEnded(step: Ended): void {
    const operation = this.#flow.ended(step);
    const named = operation === step.operation ? step : { ...step, operation, route: undefined, ownOperation: step.operation };
    this.tagged?.stepEnded(named);
    for (const recording of this.byFault.active) recording.stepEnded(named);
    this.operations.stepEnded(named);
    for (const call of this.#on.stepEnded) call(named);
    if (step.exchange === undefined) return;
    for (const call of this.#on.requestEnded) call(named);
    if (!this.#scriptLoads.includes(step.load)) return;
    if (step.outcome !== 'ok') this.#failedScriptRequests++;
    this.availability.due(step.scheduledMs);
    this.#recordImpact(step);
  }

  sampled(given: Sample): void {
    if (given.kind === 'script') {
      this.samples.add(given, this.#phaseAt(given.atMs));
      return;
    }
    if (given.kind === 'uncaught-request' || given.kind === 'uncaught-step') {
      const isRequest = given.kind === 'uncaught-request';
      const name = this.#flow.nameOf(given.load, given.name, isRequest);
      for (const listener of this.#listeners) listener.uncaught?.({ ...given, name }, isRequest);
      return;
    }
    const { name, phase } = this.samples.add(given, this.#phaseAt(given.atMs));
    const sample = name === given.name ? given : { ...given, name };
    this.tagged?.sampled(sample, phase);
    for (const recording of this.byFault.active) recording.sampled(sample);
    for (const listener of this.#listeners) listener.sampled?.(sample);
  }

  /** Records the samples that a script has made in `setup` or `teardown`. */
  sampledInHook(samples: readonly Pick<Sample, 'name' | 'value'>[], atMs: number): void {
    for (const sample of samples) this.sampled({ ...sample, kind: 'script', load: OUTSIDE_LOADS, atMs });
  }

  /** Records the users of one second, for a script's metrics `vus` and `vus_max`. */
  countedUsers(users: number, atMs: number): void {
    this.#sampleForScript('vus', users, atMs, OUTSIDE_LOADS);
    this.#sampleForScript('vus_max', this.#script?.maxUsers ?? 0, atMs, OUTSIDE_LOADS);
  }

  /** Records iterations for which `maxDuration` has left no time. Only a k6 script counts them as dropped. */
  neverStarted(load: string, count: number, atMs: number): void {
    this.#sampleForScript('dropped_iterations', count, atMs, load);
  }

  /** Records a sample of a script's metric that only the run can know. */
  #sampleForScript(metric: string, value: number, atMs: number, load: string): void {
    const tags = this.#script?.tags[load];
    if (tags === undefined) return;
    for (const listener of this.#listeners) listener.sampledForScript?.(metric, value, tags);
    for (const series of this.#script?.series ?? [])
      if (series.metric === metric && series.tags.every(([name, wanted]) => String(tags[name]) === wanted))
        this.sampled({ load, kind: 'script', name: series.name, value, atMs });
  }

  started(scheduledMs: number, sentMs: number): void {
    const lagMs = sentMs - scheduledMs;
    this.#started++;
    for (const call of this.#on.started) call(scheduledMs, sentMs);
    if (this.#phaseAt(scheduledMs) !== 'warmup') this.lag.record(lagMs * 1_000);
    this.#timeline.started(sentMs, lagMs);
  }

  ended(given: Ended): void {
    const known = this.#groups.get(given.load)?.get(given.operation);
    const event = known === undefined ? this.#withLimitedName(given) : given;
    const { load, outcome, code, scheduledMs, sentMs, atMs, pausedMs = 0 } = event;
    const phase = phaseOfOperation(this.#phaseAt, scheduledMs, atMs);
    for (const call of this.#on.ended) call(event, phase);
    const group = (known ?? this.#groupsOf(event))[OUTCOMES.indexOf(outcome)] as Group;
    const cell = (group[PHASES.indexOf(phase)] ??= this.#createCell(event, phase));
    this.arrivals.due(load, scheduledMs);
    const responseUs = (atMs - scheduledMs) * 1_000;
    const serviceUs = (atMs - sentMs) * 1_000;
    cell.count++;
    cell.ends.add(atMs);
    // A failure between iterations is recorded as an operation without a duration. The schedule has not offered it.
    if (atMs > scheduledMs) cell.offer?.ends.add(atMs);
    this.#times?.spanOf(load)?.operationEnded(atMs, outcome === 'ok');
    cell.responseTime.record(responseUs);
    cell.serviceTime.record(serviceUs);
    const firstByteMs = event.exchange?.firstByteMs;
    cell.isRequest ||= event.exchange !== undefined;
    if (firstByteMs !== undefined) (cell.firstByte ??= new LatencyHistogram()).record(firstByteMs * 1_000);
    this.#outcomes[outcome]++;
    this.#timeline.ended(atMs, outcome, responseUs);
    this.operations.ended(event);
    if (phase === 'fault' || phase === 'recovery') for (const recording of this.byFault.active) recording.ended(event);
    if (outcome !== 'ok') this.#failures.add(event, phase);
    else if (code !== undefined) this.#conditionNotMet++;
    if (this.#scriptLoads.includes(load)) this.availability.ignore();
    else this.#recordImpact(event);
    if (pausedMs > 0) this.recovery.postponed(scheduledMs, pausedMs);
    if (outcome === 'ok') this.recovery.answered(scheduledMs, atMs);
  }

  /** Records what the figures of faults rest on. */
  #recordImpact({ isRead, outcome, scheduledMs, sentMs, atMs, pausedMs = 0 }: Ended): void {
    const isError = outcome !== 'ok';
    this.#hasWrites ||= !isRead;
    this.faults.count(scheduledMs, isError);
    this.availability.settled(scheduledMs, pausedMs, isError ? undefined : atMs);
    if (isError) return;
    if (!isRead) this.writes.record(sentMs, atMs);
    this.availability.succeeded(atMs);
  }

  /** Whether any operation other than a read has ended. */
  get hasWrites(): boolean {
    return this.#hasWrites;
  }

  #createCell({ load, operation, outcome }: Ended, phase: Phase): Cell {
    const times = { responseTime: new LatencyHistogram(), serviceTime: new LatencyHistogram(), firstByte: undefined };
    const offer = this.#findOffer(load);
    const ends = new Tally(this.#phaseAt, this.#times?.spanOf(load), offer);
    return { load, operation, outcome, phase, count: 0, ends, offer, isRequest: false, ...times };
  }

  #findOffer(load: string): Offer | undefined {
    const perMs = this.#times?.spanOf(load)?.offeredPerMs;
    if (perMs === undefined) return undefined;
    if (!this.#offers.has(load)) this.#offers.set(load, new Offer(load, perMs, this.#createTally(load)));
    return this.#offers.get(load);
  }

  #withLimitedName(event: Ended): Ended {
    const operation = this.#names.of(event.load, event.operation);
    return operation === event.operation ? event : { ...event, operation, ownOperation: event.operation };
  }

  #groupsOf({ load, operation }: Ended): readonly Group[] {
    let operations = this.#groups.get(load);
    if (operations === undefined) this.#groups.set(load, (operations = new Map<string, readonly Group[]>()));
    let groups = operations.get(operation);
    if (groups === undefined) {
      groups = OUTCOMES.map((): Group => []);
      operations.set(operation, groups);
    }
    return groups;
  }

  /** Closes and returns the next second of the timeline. */
  finishSecond(): Second {
    return this.#timeline.finishNext();
  }

  get unfinishedSeconds(): number {
    return this.#timeline.unfinished;
  }

  /** Measurements by load (in order of appearance) and operation name. The objects are updated in place: do not change them. */
  measured(): Measured[] {
    return [...this.#groups.values()]
      .flatMap((operations) => [...operations].sort(([a], [b]) => (a < b ? -1 : 1)))
      .flatMap(([, groups]) => groups.flat())
      .filter((cell) => cell !== undefined);
  }

  /** Steps and requests of user flows. `operation` is the name of each. */
  steps(): readonly Measured[] {
    return this.#flow.measured();
  }

  stepFailures(): readonly Failure[] {
    return this.#flow.failures();
  }

  droppedByPhase(): readonly Dropped[] {
    return this.#dropped;
  }

  statistics(): Statistic[] {
    return this.measured().map(statisticOf);
  }

  stepStatistics(): Statistic[] {
    return this.steps().map((cell) => ({ ...statisticOf(cell), ...(cell.isRequest === true && { isRequest: true }) }));
  }

  timeline(): Second[] {
    return this.#timeline.seconds();
  }

  /**
   * Returns the totals of the run.
   * @param durationMs how long the loads ran, for `okPerSecond`
   */
  totals(durationMs: number): Totals {
    const { ok, fail, info } = this.#outcomes;
    const succeeded = sum(this.measured(), ({ outcome, ends }) => (outcome === 'ok' ? ends.within(PHASES) : 0));
    return {
      scheduled: this.#scheduled,
      started: this.#started,
      ok,
      conditionNotMet: this.#conditionNotMet,
      fail,
      info,
      dropped: this.#droppedCount,
      okPerSecond: perSecond(succeeded, durationMs),
    };
  }

  /** Failed operations, the most frequent first. */
  failures(): Failure[] {
    return this.#failures.all.toSorted(byFrequency);
  }

  snapshot(): RecorderSnapshot {
    const { ok, fail, info } = this.#outcomes;
    return {
      scheduled: this.#scheduled,
      started: this.#started,
      inFlight: this.#started - ok - fail - info,
      ok,
      failed: fail + info + this.#failedScriptRequests,
      dropped: this.#droppedCount,
      second: this.#timeline.last,
    };
  }
}

function statisticOf({ load, operation, outcome, phase, count, responseTime, serviceTime }: Measured): Statistic {
  const times = { responseTime: latencyOf(responseTime), serviceTime: latencyOf(serviceTime) };
  return { load, operation, outcome, phase, count, ...times };
}

function byFrequency(a: { count: number; code: string }, b: { count: number; code: string }): number {
  return b.count - a.count || (a.code < b.code ? -1 : 1);
}
