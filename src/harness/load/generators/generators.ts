// The generators of a run, each with a share of every load. The controlling thread counts their operations.

import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { known } from '../../../runtime/assert.ts';
import { type Clock, sharedTimeOffsetMs } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { formatCount } from '../../../runtime/numbers.ts';
import { RAISE_STEP_TIMEOUT, raisedTimeoutMs } from '../../../runtime/step-timeout.ts';
import { sum } from '../../../runtime/sum.ts';
import { mayUsePackage } from '../../../runtime/user-modules.ts';
import { abortable } from '../../../runtime/wait.ts';
import type { ResourceAttributes } from '../../../telemetry/readable-span.ts';
import { generatorResource } from '../../../telemetry/resource.ts';
import type { Span } from '../../../telemetry/span.ts';
import { cryptoIds } from '../../../telemetry/trace-ids.ts';
import type { TraceCounts } from '../../../telemetry/tracing.ts';
import { mergeHistories } from '../../history/merge.ts';
import type { PreparedUsers } from '../../k6/valid-script.ts';
import { withoutRepetitions } from '../users/run-loads.ts';
import type { Slices } from '../../workloads/executors/slices.ts';
import type { KnownMember } from '../../workloads/driver.ts';
import type { PlannedOperation } from '../../workloads/operation.ts';
import type { LoadSummary } from '../users/running-load.ts';
import { OperationIds } from '../users/operation-ids.ts';
import type { Ended } from '../statistics/ended.ts';
import type { Recorder } from '../statistics/recorder.ts';
import type { GeneratorInstrument, Second, WarmUp } from '../../result/schema.ts';
import { runsUserCode, type ValidScenario } from '../../scenario/valid-scenario.ts';
import type { RunAddresses } from './connect.ts';
import type { ActiveUsers } from '../statistics/timelines/user-counts.ts';
import { EventBatchReader } from './event-batch.ts';
import type { Agent } from './agents/agent.ts';
import { withPackageAdvice } from './agents/agent-packages.ts';
import { supplyAgents } from './agents/agents.ts';
import { Generator } from './generator.ts';
import { generatorThread } from './generator-thread.ts';
import { GeneratorWatch } from './generator-watch.ts';
import type { FromGenerator, GeneratorBatch, GeneratorTracing, DriversModule } from './protocol.ts';
import { ScenarioError } from '../../options/options.ts';
import { RunHooks } from './run-hooks.ts';
import type { SingleStep, StepOrder } from './single-rounds.ts';
import { joinWarmUps } from './warm-up.ts';
import type { BatchOrder, OperationKind, PlayedBatch } from './single-operations.ts';
import type { RepeatedWrites, WriteOrder } from './repeat-writes.ts';

export interface GeneratorsOptions {
  readonly scenario: ValidScenario;
  readonly addresses: RunAddresses;
  /** Folder for the histories. */
  readonly folder: string;
  readonly seed: number;
  /** See `RunScenarioOptions`. */
  readonly drawStream?: string | undefined;
  /** The clock. Threads need the machine's real clock, because they share no other. */
  readonly clock: Clock;
  /** Tracing options. Default: nothing is traced. */
  readonly tracing?: Omit<GeneratorTracing, 'seed'> | undefined;
  /** The agents, each of which runs as many generators as the scenario says. Default: threads of this process. */
  readonly agents?: readonly Agent[] | undefined;
  /** Gets each address that a generator has refused, because it lies outside the `boundary` of `addresses`. */
  readonly onRefusal?: ((address: string) => void) | undefined;
  /** Drivers that tests use instead of connecting to the system at `addresses`. */
  readonly drivers?: DriversModule;
  /** Starts a generator on this machine. Default: a thread. */
  readonly startGenerator?: typeof generatorThread | undefined;
  /** Time for a generator to connect. Default 90 s, as the system may take 30 s to become ready. */
  readonly startLimitMs?: number;
  /** How long a generator may send nothing before it counts as stuck. Default 30 s, so that slow generators are not failed. */
  readonly silenceLimitMs?: number;
  /** The run's interruption. From then on, hooks and operations in flight have only their grace period. */
  readonly signal?: AbortSignal | undefined;
}

/** Gives access to the spans that one generator has recorded. The generator keeps its spans only for a short time. */
export interface GeneratorSpans {
  readonly resource: ResourceAttributes;
  /** Returns and forgets the spans of these traces. */
  take(traceIds: readonly string[]): Promise<readonly Span[]>;
}

export interface OperationTrace {
  readonly ids: OperationIds;
  /** The operation's trace number, from which `ids` derives the trace id. */
  readonly number: number;
  /** Index of the generator, from 0. */
  readonly generator: number;
}

export interface GenerateOptions {
  /** Receives, once a second from each generator, the share of that second in which its event loop was busy. */
  readonly onUtilization?: ((untilMs: number, share: number) => void) | undefined;
  /** Reading of the clock at the start of the scenario, not in the future. */
  readonly originMs: number;
  readonly recorder: Recorder;
  /** Called for every ended operation that has a trace. */
  readonly onTrace?: (event: Ended, trace: OperationTrace) => void;
  /** Called with each generator's active users, many times a second. */
  readonly onUsers?: (generator: number, atMs: number, users: ActiveUsers) => void;
  /** Called for each second that all generators have reported, and for the last, incomplete second. */
  readonly onSecond: (second: Second) => void;
  /** When aborted, no new operations begin. Operations in flight get their graceful stop. */
  readonly signal: AbortSignal;
}

export interface GenerateReport {
  /** Time from the start of the scenario to the end of the last operation. */
  readonly durationMs: number;
  /** The final reads, which read back every object that the load has changed, once each. */
  readonly finalReads: readonly PlannedOperation[];
  /** One summary for each load of each generator. */
  readonly loads: readonly LoadSummary[];
  readonly generators: readonly GeneratorInstrument[];
}

export interface Histories {
  readonly files: readonly string[];
  /** Whether the history files have every operation that may have happened. False after a generator has failed. */
  readonly complete: boolean;
  /** Numbers of spans sent and lost, for generators that could report them. */
  readonly traces: readonly TraceCounts[];
}

/** A user's client may wait forever for its connection to close. */
const CLOSE_LIMIT_MS = 600_000;

export class Generators {
  /** Notes of the drivers for the run's report. Complete after `close`. */
  readonly notes: string[] = [];
  readonly #options: GeneratorsOptions;
  readonly #threads: readonly Generator[];
  readonly hooks: RunHooks;
  #highestValue = 0;

  private constructor(options: GeneratorsOptions, threads: readonly Generator[]) {
    this.#options = options;
    this.#threads = threads;
    for (const thread of threads) thread.onRefusal = (address) => options.onRefusal?.(address);
    this.hooks = new RunHooks(options.scenario, options.addresses, options.clock, threads, options.signal);
  }

  /**
   * Starts and connects all generators.
   * @throws GeneratorError if any generator cannot connect; all generators are then terminated
   */
  static async start(options: GeneratorsOptions): Promise<Generators> {
    const {
      addresses,
      folder,
      seed,
      drawStream,
      clock,
      drivers,
      tracing,
      agents = [],
      startGenerator = generatorThread,
      startLimitMs = raisedTimeoutMs(90_000),
      silenceLimitMs = raisedTimeoutMs(30_000),
    } = options;
    const { scenario, notes } = agents.length === 0 ? { ...options, notes: [] } : await supplyAgents(agents, options.scenario);
    const of = scenario.generators * Math.max(1, agents.length);
    // This thread has imported the scenario too, so its modules show whether a generator needs the SDK.
    const hasUserSpans = runsUserCode(scenario) && mayUsePackage('@opentelemetry/api');
    const threads = Array.from({ length: of }, (_, index) => {
      const agent = agents[index % agents.length];
      const number = of === 1 ? 'the generator' : `generator ${index + 1}`;
      const historyPart = of === 1 ? '' : `.g${index + 1}`;
      const own = tracing && { ...tracing, hasUserSpans, seed: cryptoIds.traceId() };
      const data = { scenario, addresses, seed, drawStream, share: { index, of }, folder, historyPart, drivers, tracing: own };
      return new Generator({
        name: agent === undefined ? number : `${number} (${agent.name})`,
        wire: agent === undefined ? startGenerator(data) : agent.generator(index, data, folder),
        ids: own && new OperationIds(own.seed, own.sample),
        clock,
        startLimitMs,
        silenceLimitMs,
        signal: options.signal,
      });
    });
    const generators = new Generators(options, threads);
    generators.notes.push(...notes);
    try {
      await Promise.all(threads.map((thread) => thread.ready));
      return generators;
    } catch (error) {
      await generators.terminate();
      throw agents.length === 0 ? error : withPackageAdvice(error, options.scenario.module);
    }
  }

  /** Sets the receiver of the samples for a k6 script's outputs. */
  watchPoints(listener: Generator['onPoints']): void {
    for (const thread of this.#threads) thread.onPoints = listener;
  }

  /** Names for messages, such as 'generator 2 (10.0.0.5:7480)'. */
  get names(): readonly string[] {
    return this.#threads.map(({ name }) => name);
  }

  get failures(): readonly string[] {
    return this.#threads.flatMap(({ failure }) => failure?.message ?? []);
  }

  /** The latest metrics of each generator and its client, in Prometheus text format. */
  get metrics(): readonly string[] {
    return this.#threads.map((thread) => thread.metrics);
  }

  /**
   * Runs the top-level code of a k6 script for each user, so that it delays no request. Ends early if `signal` is aborted.
   * @throws GeneratorError if that code throws
   */
  async prepareUsers(signal: AbortSignal, onProgress: (text: string) => void): Promise<void> {
    if (this.#options.scenario.script === undefined) return;
    const counts = new Map<Generator, PreparedUsers>();
    const count = (field: keyof PreparedUsers): string => formatCount(sum([...counts.values()], (each) => each[field]));
    const prepare = async (thread: Generator): Promise<void> => {
      while (!signal.aborted && this.failures.length === 0) {
        const own = await thread.ask({ type: 'prepare-users' }, 'users-prepared');
        counts.set(thread, own);
        if (own.prepared === own.total) return;
        onProgress(`preparing users: ${count('prepared')} of ${count('total')}`);
      }
    };
    await Promise.all(this.#threads.map(prepare));
  }

  /**
   * Records what the system holds before the load, as the initial state of the histories.
   * @throws GeneratorError; ScenarioError if the load would destroy that data; the signal's reason when aborted
   */
  async readInitialData(signal: AbortSignal): Promise<void> {
    const asked = known(this.#threads[0], 'a generator').ask({ type: 'read-initial' }, 'was-read-initially');
    const { highestValue, notes, refusal } = await abortable(asked, signal);
    if (refusal !== undefined) throw new ScenarioError([refusal]);
    this.#highestValue = highestValue;
    this.notes.push(...notes);
  }

  /**
   * Warms up the system with load that is not counted, until response times stop falling. Ends
   * early if `signal` is aborted or a generator fails. Undefined if there was no warm-up.
   */
  async warmUp(signal: AbortSignal): Promise<WarmUp | undefined> {
    if (signal.aborted) return undefined;
    const stop = () => stopAll(this.#threads);
    signal.addEventListener('abort', stop, { once: true });
    try {
      const answers = await Promise.allSettled(this.#living().map((thread) => thread.ask({ type: 'warm-up' }, 'warm')));
      return joinWarmUps(answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value.report] : [])));
    } finally {
      signal.removeEventListener('abort', stop);
    }
  }

  /**
   * Runs the load. Resolves when all operations are recorded, except those of failed generators. If one generator fails, the
   * others stop. Rejects if `onSecond` or the recorder throws; the caller may then terminate the generators.
   */
  run(options: GenerateOptions): Promise<GenerateReport> {
    return new GenerateRun(this.#threads, this.#options.scenario.warmupMs, options).run(this.#highestValue);
  }

  /** Prepares another `run`. Users keep their state, and the numbers of iterations continue. @throws GeneratorError */
  async reset(slices?: Slices): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.ask({ type: 'reset', slices }, 'was-reset')));
  }

  /** Carries out one step of `SingleRounds` in the first generator, while no load runs. @throws GeneratorError */
  async stepSingle({ originMs, ...order }: StepOrder): Promise<SingleStep> {
    const message = { type: 'send-single', sharedOriginMs: originMs + sharedTimeOffsetMs(), ...order } as const;
    return (await known(this.#threads[0], 'there is a generator').ask(message, 'sent-single')).step;
  }

  /** Lets the first generator add data, while no load runs. @throws GeneratorError */
  async repeatWrites(order: WriteOrder): Promise<RepeatedWrites> {
    return (await known(this.#threads[0], 'there is a generator').ask({ type: 'repeat-writes', order }, 'repeated-writes'))
      .writes;
  }

  /** Returns the kinds of operation that `playBatch` can send. @throws GeneratorError */
  async listOperationKinds(): Promise<readonly OperationKind[]> {
    return (await known(this.#threads[0], 'there is a generator').ask({ type: 'list-kinds' }, 'kinds')).kinds;
  }

  /** Lets the first generator send operations in turn, while no load runs. @throws GeneratorError */
  async playBatch(order: BatchOrder): Promise<PlayedBatch> {
    return (await known(this.#threads[0], 'there is a generator').ask({ type: 'play-batch', order }, 'played-batch')).batch;
  }

  /** Tells the sender of single requests that a connection to this server outside the run has just been blocked. */
  noteBlocked(address: string): void {
    this.#threads[0]?.tell({ type: 'was-blocked', address });
  }

  /** Ends the round of single requests. */
  cancelSingle(): void {
    this.#threads[0]?.tell({ type: 'cancel-single' });
  }

  /** The trace ids of each generator. Empty if nothing is traced. */
  get operationIds(): readonly OperationIds[] {
    return this.#threads.flatMap(({ ids }) => ids ?? []);
  }

  get spans(): readonly GeneratorSpans[] {
    const { tracing } = this.#options;
    if (tracing === undefined) return [];
    return this.#threads.map((thread, index) => ({
      resource: generatorResource(tracing.resource, index),
      take: (traceIds) => thread.takeSpans(traceIds),
    }));
  }

  /** Runs the final reads, and appends them to the history. Resolves with a description of the problem, if any. */
  async readBack(
    reads: readonly PlannedOperation[],
    timeoutMs: number,
    members: readonly KnownMember[] = [],
  ): Promise<string | undefined> {
    const thread = this.#living()[0];
    if (thread === undefined) return 'the data could not be read back after the load, because every load generator has failed';
    try {
      return (await thread.ask({ type: 'read-back', reads, timeoutMs, members }, 'was-read-back')).problem;
    } catch (error) {
      return `the final reads failed: ${errorMessage(error)}`;
    }
  }

  /** Ends the generators and merges their histories. Rejects with errors of reading or writing. */
  async close(): Promise<Histories> {
    const closed = await Promise.allSettled(this.#living().map((thread) => this.#closeOne(thread)));
    // Evaluated now, to include generators that failed during `close`.
    const complete = this.failures.length === 0;
    await this.terminate();
    const answers = closed.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []));
    this.notes.push(...answers.flatMap(({ notes = [] }) => notes));
    const parts = answers.map(({ histories }) => histories);
    const traces = answers.flatMap((answer) => answer.traces ?? []);
    if (!complete) return { files: await this.#filesThatAreThere(), complete, traces };
    if (parts.length === 1) return { files: parts.flat(), complete, traces };
    return { files: await this.#merge(parts), complete, traces };
  }

  async terminate(): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.terminate()));
  }

  #closeOne(thread: Generator): Promise<Extract<FromGenerator, { readonly type: 'closed' }>> {
    const limitMs = raisedTimeoutMs(CLOSE_LIMIT_MS);
    const cancel = this.#options.clock.schedule(limitMs, () =>
      thread.fail(`has not closed its clients after ${formatDuration(limitMs)}. ${RAISE_STEP_TIMEOUT}`),
    );
    return thread.ask({ type: 'close' }, 'closed').finally(cancel);
  }

  #living(): Generator[] {
    return this.#threads.filter(({ failure }) => failure === undefined);
  }

  async #merge(parts: readonly (readonly string[])[]): Promise<string[]> {
    // All generators have the same histories in the same order.
    const { agents = [] } = this.#options;
    // The clocks of different agents may differ by their measurement errors, which the merge must allow for.
    const errorsNs = parts.map((_, index) =>
      agents.length < 2 ? 0 : Math.ceil((agents[index % agents.length]?.clockErrorMs ?? 0) * 1e6),
    );
    const files: string[] = [];
    for (const [at, first] of known(parts[0], 'a generator').entries()) {
      const ofKind = parts.map((histories) => known(histories[at], 'a part of each history'));
      const merged = first.replace(/\.g\d+\.jsonl$/, '.jsonl');
      await mergeHistories(ofKind, merged, errorsNs);
      await Promise.all(ofKind.map((part) => rm(part)));
      files.push(merged);
    }
    return files;
  }

  async #filesThatAreThere(): Promise<string[]> {
    const { folder } = this.#options;
    return (await readdir(folder)).filter((name) => /^history-.*\.jsonl$/.test(name)).map((name) => join(folder, name));
  }
}

function stopAll(threads: readonly Generator[]): void {
  for (const thread of threads) thread.tell({ type: 'stop' });
}

interface Running {
  readonly thread: Generator;
  readonly watch: GeneratorWatch;
  readonly reader: EventBatchReader;
  /** Time up to which the generator has reported everything. Infinity once it has ended. */
  untilMs: number;
}

class GenerateRun {
  readonly #options: GenerateOptions;
  readonly #running: readonly Running[];
  readonly #bug = Promise.withResolvers<never>();
  #finishedSeconds = 0;
  #lastMs = 0;

  constructor(threads: readonly Generator[], warmupMs: number, options: GenerateOptions) {
    this.#options = options;
    const { recorder } = options;
    this.#running = threads.map((thread, at) => {
      const watch = new GeneratorWatch(at + 1, warmupMs);
      const reader = new EventBatchReader({
        scheduled: (atMs) => recorder.scheduled(atMs),
        dropped(load, atMs) {
          recorder.dropped(load, atMs);
          watch.dropped();
        },
        started(scheduledMs, sentMs) {
          recorder.started(scheduledMs, sentMs);
          watch.started(scheduledMs, sentMs);
        },
        stepEnded: (step) => recorder.stepEnded(step),
        sampled: (sample) => recorder.sampled(sample),
        tagged: recorder.tagged,
        routes: recorder.routes,
        ended(event) {
          recorder.ended(event);
          const { trace } = event;
          const { ids } = thread;
          if (trace !== undefined && ids !== undefined) options.onTrace?.(event, { ids, number: trace, generator: at });
        },
      });
      return { thread, watch, reader, untilMs: 0 };
    });
  }

  async run(highestValue: number): Promise<GenerateReport> {
    const { originMs, signal, recorder } = this.#options;
    const sharedOriginMs = originMs + sharedTimeOffsetMs();
    for (const running of this.#running) running.thread.onBatch = (batch) => this.#guard(() => this.#receive(running, batch));
    signal.addEventListener('abort', this.#stop, { once: true });
    if (signal.aborted) this.#stop();
    try {
      const ended = Promise.all(this.#running.map((running) => this.#load(running, sharedOriginMs, highestValue)));
      const reports = (await Promise.race([ended, this.#bug.promise])).filter((report) => report !== undefined);
      while (recorder.unfinishedSeconds > 0) this.#finishSecond();
      return {
        durationMs: Math.max(this.#lastMs, ...reports.map(({ durationMs }) => durationMs)),
        finalReads: withoutRepetitions(reports.flatMap(({ finalReads }) => finalReads)),
        loads: reports.flatMap(({ loads = [] }) => loads),
        generators: this.#running.map(({ watch }) => watch.instrument()),
      };
    } finally {
      signal.removeEventListener('abort', this.#stop);
      for (const { thread } of this.#running) thread.onBatch = () => {};
    }
  }

  readonly #stop = (): void => stopAll(this.#running.map(({ thread }) => thread));

  /** Runs one generator's load. If the generator fails, this stops the others and resolves with undefined. */
  async #load(running: Running, sharedOriginMs: number, highestValue: number) {
    try {
      return await running.thread.ask({ type: 'begin', sharedOriginMs, highestValue }, 'loaded');
    } catch {
      this.#stop();
      return undefined;
    } finally {
      running.untilMs = Infinity;
      this.#guard(() => this.#finishSeconds());
    }
  }

  #receive(running: Running, { untilMs, events, users, sample }: GeneratorBatch): void {
    running.reader.read(events);
    if (users !== undefined) this.#options.onUsers?.(this.#running.indexOf(running), untilMs, users);
    if (sample !== undefined) running.watch.sample(sample, untilMs);
    if (sample?.recent.utilization !== undefined) this.#options.onUtilization?.(untilMs, sample.recent.utilization);
    running.untilMs = untilMs;
    this.#lastMs = Math.max(this.#lastMs, untilMs);
    this.#finishSeconds();
  }

  #finishSeconds(): void {
    const isOver = (endMs: number) => endMs <= this.#lastMs && this.#running.every(({ untilMs }) => endMs <= untilMs);
    while (isOver((this.#finishedSeconds + 1) * 1_000)) this.#finishSecond();
  }

  #finishSecond(): void {
    this.#finishedSeconds++;
    this.#options.onSecond(this.#options.recorder.finishSecond());
  }

  /** Runs `action`. An error of the recorder ends the run, instead of escaping into the handler of a generator's messages. */
  #guard(action: () => void): void {
    try {
      action();
    } catch (error) {
      this.#bug.reject(error);
    }
  }
}
