// The thread of one generator, whose event loop only generates load. It runs its share of the
// loads, writes its share of the history, and reports to the controlling thread.

import { parentPort, workerData } from 'node:worker_threads';
import { known } from '../../../runtime/assert.ts';
import { Alarms } from '../../../runtime/alarms.ts';
import { type Cancel, sharedTimeOffsetMs, sleep, systemClock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { rememberSecretsOfSetup } from '../../../runtime/hidden-values.ts';
import { Random } from '../../../runtime/random.ts';
import { collectFingerprints } from '../../../runtime/secrets.ts';
import { generatorResource } from '../../../telemetry/resource.ts';
import { Tracing } from '../../../telemetry/tracing.ts';
import { CLIENT_METRICS, SHARED_METRICS } from '../../../telemetry/catalogue.ts';
import { watchEventLoop } from '../../../telemetry/event-loop.ts';
import { GENERATOR_METRICS } from '../../../telemetry/harness-metrics.ts';
import { DistributedMetrics } from '../../../telemetry/metrics.ts';
import { sendContext } from '../../../telemetry/sent-context.ts';
import { watchTracing } from '../../../telemetry/trace-metrics.ts';
import type { PreparedUsers } from '../../k6/valid-script.ts';
import { type Slices, waitForSlice } from '../../workloads/executors/slices.ts';
import { runLoads } from '../users/run-loads.ts';
import { HistorySink } from '../users/history-sink.ts';
import { InstrumentProbe } from '../users/instrument.ts';
import { readBack } from '../users/final-reads.ts';
import { readInitialData } from '../users/initial-reads.ts';
import { OperationIds } from '../users/operation-ids.ts';
import { ScenarioError } from '../../options/options.ts';
import type { WarmUp } from '../../result/schema.ts';
import { loadOwnKinds } from '../../scenario/written-parts.ts';
import { lasting } from '../../scenario/valid-scenario.ts';
import { factsOf } from '../../systems/registry.ts';
import { frozen } from '../../workloads/users/frozen.ts';
import type { SetupResult } from '../../workloads/users/load-users.ts';
import { catchStrayErrors } from '../../workloads/stray-errors.ts';
import { connectDrivers, type ConnectOptions, type Drivers } from './connect.ts';
import type { ActiveUsers } from '../statistics/timelines/user-counts.ts';
import { TagFilters } from '../statistics/tags/tag-filters.ts';
import { EventBatchWriter } from './event-batch.ts';
import { fileLimitProblems, fitToFileLimit } from './file-limit.ts';
import { describeHostAddresses } from '../../workloads/host-addresses.ts';
import { followMovedPorts } from './moved-ports.ts';
import { choosePace } from './pace.ts';
import { setPretenuring } from './pretenuring.ts';
import type { FromGenerator, GeneratorData, DriversModule, ToGenerator } from './protocol.ts';
import { SingleOperations } from './single-operations.ts';
import { type RoundPlayers, SingleRounds } from './single-rounds.ts';
import { repeatWrites } from './repeat-writes.ts';

/**
 * Interval between event batches. In short runs at 5,000 requests/s, the p99 was lower than with 100 ms. The cause is unknown.
 */
const BATCH_EVERY_MS = 20;
const SAMPLE_EVERY_MS = 1_000;
/** Time limit for sending the last spans. */
const TRACES_TIMEOUT_MS = 2_000;

type Post = (message: FromGenerator, transfer?: ArrayBuffer[]) => void;

/** The objects that a generator shares with its drivers. */
interface Links {
  readonly writer: EventBatchWriter;
  readonly setup: SetupResult;
  readonly single: SingleRounds | undefined;
  readonly operations: SingleOperations;
}

class GeneratorHost {
  readonly #data: GeneratorData;
  readonly #post: Post;
  readonly #random: Random;
  readonly #connect: typeof connectDrivers;
  readonly #drivers: Drivers;
  readonly #history: HistorySink;
  readonly #tracing: Tracing | undefined;
  readonly #metrics: DistributedMetrics;
  /** Precise timers. Only loads with an arrival rate need them. */
  readonly #alarms: Alarms | undefined;
  readonly #writer: EventBatchWriter;
  readonly #setup: SetupResult;
  readonly #single: SingleRounds | undefined;
  readonly #operations: SingleOperations;
  readonly #stop = new AbortController();
  /** Replaced after each abort, so that `teardown` still runs. */
  #givingUp = new AbortController();
  /** Reading of this thread's clock at the start of the scenario. */
  #originMs: number | undefined;
  #countUsers: (() => ActiveUsers) | undefined;
  #probe: InstrumentProbe | undefined;
  #nextSampleMs = SAMPLE_EVERY_MS;
  #cancelBatch: Cancel = () => {};
  #slices: Slices | undefined;
  #preparing: Iterator<PreparedUsers, PreparedUsers> | undefined;
  /** Number of times that the load has run, and the operations that each load has started in them. */
  #runs = 0;
  readonly #started = new Map<string, number>();

  private constructor(
    data: GeneratorData,
    post: Post,
    random: Random,
    connect: typeof connectDrivers,
    drivers: Drivers,
    history: HistorySink,
    metrics: DistributedMetrics,
    tracing: Tracing | undefined,
    alarms: Alarms | undefined,
    { writer, setup, single, operations }: Links,
  ) {
    this.#writer = writer;
    this.#setup = setup;
    this.#single = single;
    this.#operations = operations;
    this.#data = data;
    this.#post = post;
    this.#random = random;
    this.#connect = connect;
    this.#drivers = drivers;
    this.#history = history;
    this.#tracing = tracing;
    this.#metrics = metrics;
    this.#alarms = alarms;
  }

  static async connect(given: GeneratorData, post: Post): Promise<GeneratorHost> {
    // A thread has its own copy of the environment, so an agent's next run does not see these variables.
    Object.assign(process.env, given.scenario.script?.variables);
    // The scenario's module may connect as soon as it is imported, and until this thread ends.
    const destination = given.tracing?.destination;
    const { boundary } = given.addresses;
    if (boundary !== undefined) {
      const { refuseOutsideConnections } = await import('./outside-connections.ts');
      refuseOutsideConnections(boundary, (address) => post({ type: 'refused-outside', address }));
    }
    followMovedPorts(given.addresses.movedPorts, destination && 'url' in destination ? destination.url : undefined);
    await loadOwnKinds(given.scenario);
    // The run has checked its own machine, but cannot know an agent's limit.
    const fit = () => fitToFileLimit(given.scenario, (note) => process.stderr.write(`${note}\n`), 1 / given.share.of);
    const data = given.isRemote === true ? { ...given, scenario: fit() } : given;
    const { scenario, addresses, seed, share, drivers, folder, historyPart } = data;
    const problems = data.isRemote === true ? fileLimitProblems(scenario, 1 / share.of) : [];
    if (problems.length > 0) throw new ScenarioError(problems);
    const random = new Random(seed);
    // Give each generator its own random stream. With a shared stream, all generators would retry at the same moments.
    const clientRandom = random.fork(share.of === 1 ? 'client' : `client/${share.index}`);
    const connect = drivers === undefined ? connectDrivers : await importDrivers(drivers);
    const tracing =
      data.tracing && (await Tracing.start({ ...data.tracing, resource: generatorResource(data.tracing.resource, share.index) }));
    const tracer = tracing?.tracer;
    sendContext(data.tracing?.sentContext ?? 'as sampled');
    if (tracer && data.tracing?.hasUserSpans === true)
      await (await import('../../../telemetry/user-sdk.ts')).takeUserSpans(tracer);
    const metrics = generatorMetrics(tracing);
    const single = scenario.countCalls === true ? new SingleRounds(systemClock) : undefined;
    const operations = new SingleOperations(systemClock);
    const links = { single, operations, writer: new EventBatchWriter(new TagFilters(scenario)), setup: { value: undefined } };
    const intercepted = single?.intercept(links.writer);
    const connected = await connect({
      ...addresses,
      scenario,
      clock: systemClock,
      random: clientRandom,
      functionRandom: createUserRandom(data),
      preparesSystem: share.index === 0,
      tracer,
      metrics,
      measures: links.writer,
      ...intercepted,
      limitThinkTime: (ms) => operations.limitThinkTime(intercepted?.limitThinkTime?.(ms) ?? ms),
      setup: links.setup,
    });
    const history = await HistorySink.open(folder, scenario, seed, systemClock, historyPart);
    const pace = choosePace(scenario, share);
    const alarms = pace && (await Alarms.start(pace.shortestWaitMs));
    // A survey measures no speed, and a boundary would refuse the rehearsal's connections.
    if (alarms !== undefined && pace?.needsRehearsal === true && single === undefined && boundary === undefined) {
      const { rehearse } = await import('./rehearsal.ts');
      setPretenuring(false);
      await rehearse({ setAlarm: alarms.set, tracer, movedPorts: addresses.movedPorts });
    }
    const host = new GeneratorHost(data, post, random, connect, connected, history, metrics, tracing, alarms, links);
    host.#batchLater();
    await host.#sendMetrics();
    return host;
  }

  async handle(message: ToGenerator): Promise<void> {
    switch (message.type) {
      case 'hook':
        return this.#post({
          type: 'hook-ended',
          ...(await this.#drivers.runHook?.(message.name, message.evidence, this.#givingUp.signal)),
        });
      case 'take-acknowledged': {
        const { values = new Map<string, string[]>(), bytes = 0 } = this.#drivers.acknowledged ?? {};
        return this.#post({ type: 'acknowledged', values, bytes });
      }
      case 'set-up':
        // Register the secrets in the result of `setup`, so that they are masked here too. `setup` may have run on another agent.
        if (this.#data.isRemote === true) rememberSecretsOfSetup(message.value);
        this.#setup.value = frozen(message.value);
        return;
      case 'prepare-users': {
        const { scenario, share } = this.#data;
        const { prepareScriptUsers } = await import('../../scenario/discover.ts');
        this.#preparing ??= await prepareScriptUsers(scenario, share, this.#setup.value, createUserRandom(this.#data));
        return this.#post({ type: 'users-prepared', ...this.#preparing.next().value });
      }
      case 'read-initial': {
        const context = {
          scenario: this.#data.scenario,
          invoke: this.#drivers.invoke,
          drivers: this.#drivers.byLoad,
          isLaunched: factsOf(this.#data.scenario.system).isLaunched,
          history: this.#history,
          clock: systemClock,
        };
        return this.#post({ type: 'was-read-initially', ...(await readInitialData(context)) });
      }
      case 'warm-up':
        return this.#post({ type: 'warm', report: await this.#warmUp() });
      case 'begin':
        return this.#run(message.sharedOriginMs - sharedTimeOffsetMs(), message.highestValue);
      case 'reset':
        this.#slices = message.slices;
        this.#originMs = undefined;
        this.#nextSampleMs = SAMPLE_EVERY_MS;
        this.#writer.reset();
        return this.#post({ type: 'was-reset' });
      case 'repeat-writes':
      case 'send-single': {
        const single = known(this.#single, 'the scenario counts calls');
        const players = this.#players;
        if (message.type === 'repeat-writes')
          return this.#post({ type: 'repeated-writes', writes: await repeatWrites(single, message.order, players, systemClock) });
        const order = { ...message, originMs: message.sharedOriginMs - sharedTimeOffsetMs() };
        return this.#post({ type: 'sent-single', step: await single.step(order, players) });
      }
      case 'list-kinds':
        return this.#post({ type: 'kinds', kinds: this.#operations.listKinds(this.#players) });
      case 'play-batch':
        return this.#post({
          type: 'played-batch',
          batch: await this.#operations.play(message.order, this.#players, this.#givingUp.signal),
        });
      case 'cancel-single':
        return this.#single?.cancel();
      case 'was-blocked':
        return this.#single?.responses.hanging.noteBlocked(message.address);
      case 'stop':
        return this.#stop.abort(new Error('the load was stopped because the run is ending'));
      case 'give-up':
        this.#givingUp.abort();
        this.#givingUp = new AbortController();
        return this.#single?.cancel();
      case 'take-spans':
        for (const spans of this.#tracing?.take(message.traceIds) ?? []) {
          this.#post({ type: 'spans', spans });
          // Yield to the event loop, so that the load continues.
          await sleep(systemClock, 0);
        }
        return this.#post({ type: 'spans', spans: [] });
      case 'read-back':
        return this.#post({ type: 'was-read-back', problem: await this.#readBack(message) });
      case 'close':
        return this.#close();
    }
  }

  get #players(): RoundPlayers {
    return { drivers: this.#drivers, started: this.#started, generators: this.#data.share.of, random: this.#random };
  }

  async #warmUp(): Promise<WarmUp> {
    const { warmUp } = await import('./warm-up.ts');
    const { scenario, addresses, share } = this.#data;
    const random = this.#random.fork(`warm-up/${share.index}`);
    const { signal } = this.#stop;
    return warmUp({ scenario, addresses, share, random, connect: this.#connect, tracer: this.#tracing?.tracer, signal });
  }

  async #run(originMs: number, highestValue: number | undefined): Promise<void> {
    setPretenuring(false);
    this.#originMs = originMs;
    this.#writer.measureFrom(systemClock, originMs);
    const { share, tracing } = this.#data;
    const own = { ...this.#data.scenario, loads: this.#drivers.loads ?? this.#data.scenario.loads };
    const scenario = this.#slices === undefined ? own : lasting(own, this.#slices.periodMs);
    const wait = this.#slices && waitForSlice(this.#slices);
    const sharedOriginMs = originMs + sharedTimeOffsetMs();
    const probe = new InstrumentProbe(systemClock);
    this.#probe = probe;
    const warmupEndsMs = originMs + scenario.warmupMs - systemClock.now();
    const cancelBegin = systemClock.schedule(Math.max(0, warmupEndsMs), () => probe.begin());
    const { durationMs, finalReads, loads } = await runLoads({
      scenario,
      share,
      originMs,
      setAlarm: this.#alarms?.set,
      random: this.#runs === 0 ? this.#random : this.#random.fork(`run ${this.#runs}`),
      waitMs: wait && ((atMs) => wait(sharedOriginMs + atMs)),
      startedBefore: new Map(this.#started),
      recorder: this.#writer,
      invoke: this.#drivers.invoke,
      drivers: this.#drivers.byLoad,
      ids: tracing && new OperationIds(tracing.seed, tracing.sample),
      highestValue,
      sink: this.#history.record,
      watchUsers: (count) => (this.#countUsers = count),
      signal: this.#stop.signal,
      givingUp: this.#givingUp.signal,
    });
    cancelBegin();
    this.#runs++;
    for (const { name, started } of loads) this.#started.set(name, (this.#started.get(name) ?? 0) + started);
    this.#batch(true);
    this.#countUsers = undefined;
    probe.close();
    this.#probe = undefined;
    this.#post({ type: 'loaded', durationMs, finalReads, loads });
  }

  #readBack({ reads, members, timeoutMs }: Extract<ToGenerator, { readonly type: 'read-back' }>): Promise<string | undefined> {
    const { invoke, byLoad: drivers } = this.#drivers;
    const run = { scenario: this.#data.scenario, history: this.#history, clock: systemClock, elapsedMs: () => this.#elapsedMs() };
    return readBack(reads, { ...run, invoke, drivers, members, timeoutMs });
  }

  async #close(): Promise<void> {
    // Ignore stray errors from now on, because a client's library may still throw after its driver has closed.
    catchStrayErrors(() => {});
    setPretenuring(true);
    await this.#history.close();
    await this.#drivers.close();
    await this.#alarms?.close();
    await this.#tracing?.close(TRACES_TIMEOUT_MS);
    this.#cancelBatch();
    this.#sendPoints();
    const histories = this.#history.files.map(({ path }) => path);
    const notes = [...(this.#drivers.byLoad?.values() ?? [])].flatMap((driver) => driver.notes?.() ?? []);
    this.#post({ type: 'closed', histories, traces: this.#tracing?.counts, notes: [...notes, ...describeHostAddresses()] });
  }

  #elapsedMs(): number {
    return this.#originMs === undefined ? 0 : systemClock.now() - this.#originMs;
  }

  #batchLater(): void {
    this.#cancelBatch = systemClock.schedule(BATCH_EVERY_MS, () => {
      this.#batch(this.#elapsedMs() >= this.#nextSampleMs);
      this.#batchLater();
    });
  }

  async #sendMetrics(): Promise<void> {
    const { text } = await this.#metrics.expose();
    this.#post({ type: 'metrics', text });
  }

  #sendPoints(): void {
    const { points } = this.#writer;
    if (points.length > 0) this.#post({ type: 'points', points: points.splice(0) });
  }

  #batch(withSample: boolean): void {
    this.#sendPoints();
    const events = this.#writer.take();
    const probe = withSample ? this.#probe : undefined;
    const untilMs = this.#elapsedMs();
    if (withSample) {
      this.#nextSampleMs = (Math.floor(untilMs / SAMPLE_EVERY_MS) + 1) * SAMPLE_EVERY_MS;
      void this.#sendMetrics();
    }
    this.#post(
      {
        type: 'batch',
        untilMs,
        events,
        users: this.#countUsers?.(),
        ...(probe !== undefined && { sample: { recent: probe.sample(), soFar: probe.soFar() } }),
      },
      [events.values.buffer],
    );
  }
}

function generatorMetrics(tracing: Tracing | undefined): DistributedMetrics {
  const metrics = new DistributedMetrics({ metrics: { ...GENERATOR_METRICS, ...CLIENT_METRICS, ...SHARED_METRICS } });
  watchEventLoop(metrics);
  if (tracing !== undefined) watchTracing(metrics, () => tracing.counts);
  metrics.collect('distributed_generator_cpu_seconds_total', {}, () => {
    const { user, system } = process.threadCpuUsage();
    return (user + system) / 1e6;
  });
  return metrics;
}

async function importDrivers({ module, export: name }: DriversModule) {
  const exports = (await import(module)) as Record<string, (options: ConnectOptions) => Promise<Drivers>>;
  return known(exports[name], `${module} exports ${name}`);
}

async function main(): Promise<void> {
  const port = known(parentPort, 'generator-worker.ts runs in a worker thread');
  const data = workerData as GeneratorData;
  const takeFingerprints = data.isRemote === true ? collectFingerprints() : undefined;
  const post: Post = (message, transfer = []) => {
    const fingerprints = takeFingerprints?.();
    if (fingerprints?.length) port.postMessage({ type: 'secrets', fingerprints } satisfies FromGenerator, []);
    port.postMessage(message, transfer);
  };
  const attempt = async (work: () => Promise<void>): Promise<void> => {
    try {
      await work();
    } catch (error) {
      post({ type: 'failed', reason: errorMessage(error) });
    }
  };
  await attempt(async () => {
    const host = await GeneratorHost.connect(data, post);
    port.on('message', (message: ToGenerator) => void attempt(() => host.handle(message)));
    post({ type: 'ready' });
  });
}

void main();

/** Returns the source of the random numbers that the user's code gets. It is the same in all generators. */
function createUserRandom({ seed, drawStream }: GeneratorData): Random {
  const random = new Random(seed).fork('client');
  return drawStream === undefined ? random : random.fork(drawStream);
}
