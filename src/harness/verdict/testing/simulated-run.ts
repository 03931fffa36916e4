// Runs drawn loads against a simulated server in virtual time, through the executors, batches and recorders of a real run. The
// server keeps its own log, which is the oracle for the figures.

import { sleep } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { EventBatchReader, EventBatchWriter } from '../../load/generators/event-batch.ts';
import { ScheduledWarmUp } from '../../load/generators/scheduled-warm-up.ts';
import { LoadTimes } from '../../load/statistics/load-times.ts';
import { NetworkRecorder } from '../../load/statistics/requests/network-recorder.ts';
import { Recorder } from '../../load/statistics/recorder.ts';
import { evaluateThresholds } from '../../load/statistics/thresholds/threshold-verdicts.ts';
import { runLoads } from '../../load/users/run-loads.ts';
import { scenarioOf } from '../../load/users/testing/fake-server.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { provisionalResult } from '../../run/scenario-result.ts';
import type { Load } from '../../scenario/loads.ts';
import { PhaseTracker } from '../../scenario/phases.ts';
import { external, type Scenario } from '../../scenario/scenario.ts';
import { SystemWatch } from '../../systems/watch.ts';
import type { Driver } from '../../workloads/driver.ts';
import type { Answer } from '../../workloads/operation.ts';

export interface SimulatedLoad {
  /** The executor and its options. */
  readonly schedule: Readonly<Record<string, unknown>>;
  /** Names of the requests of one iteration. */
  readonly requests: readonly string[];
  /** Think time after each request. Without it, the load is a plain workload with only its first request. */
  readonly pauseMs: number | undefined;
}

export interface Simulation {
  readonly loads: Readonly<Record<string, SimulatedLoad>>;
  readonly workers: number;
  /** Mean time for which a request keeps a worker busy. */
  readonly workMs: number;
  readonly failingShare: number;
  /** Number of a request that takes 20 s longer, without keeping a worker busy. */
  readonly straggler?: number;
}

export interface Logged {
  readonly load: string;
  readonly name: string;
  readonly startMs: number;
  readonly endMs: number;
  readonly isOk: boolean;
}

export interface SimulatedRun {
  readonly result: ScenarioResult;
  readonly requests: readonly Logged[];
  /** Whole iterations of flows, and the requests of plain loads. */
  readonly operations: readonly Logged[];
}

/** Each successful request of a flow adds 2 to the counter 'items', and has one event. */
export async function simulate(simulation: Simulation, thresholds: Scenario['thresholds'], seed: number): Promise<SimulatedRun> {
  const clock = new VirtualClock();
  const workload = { kind: 'function', run: () => Promise.resolve() } as const;
  const loads = Object.entries(simulation.loads);
  const scenario = scenarioOf(
    Object.fromEntries(loads.map(([name, { schedule }]) => [name, { ...schedule, workload, gracefulStop: '10m' } as Load])),
    { system: external({ httpEndpoints: ['127.0.0.1:1'] }), warmup: '2s', ...(thresholds && { thresholds }) },
  );
  const tracker = new PhaseTracker(scenario);
  const phaseAt = (ms: number) => tracker.phaseAt(ms);
  const [times, network, warmUp] = [
    new LoadTimes(scenario),
    new NetworkRecorder(phaseAt),
    new ScheduledWarmUp(scenario, tracker),
  ];
  const recorder = new Recorder(phaseAt, 0, [network], times);
  const [writer, reader] = [new EventBatchWriter(), new EventBatchReader(recorder)];
  writer.measureFrom(clock, 0);
  const server = simulatedServer(simulation, clock, new Random(seed).fork('server'));
  const operations: Logged[] = [];
  const drivers = new Map(loads.map(([name, load]) => [name, driverOf(name, load, { clock, server, writer, operations })]));
  let durationMs: number | undefined;
  const invoke = () => Promise.reject(new Error('every load has a driver'));
  const running = runLoads({ scenario, clock, random: new Random(seed), invoke, drivers, recorder: writer });
  void running.then((report) => (durationMs = report.durationMs));
  for (let second = 0; second < 1_000; second++) {
    await clock.advanceAsync(1_000);
    reader.read(writer.take());
    warmUp.second(recorder.finishSecond(), clock.now());
    if (durationMs !== undefined) break;
  }
  const elapsedMs = (await running).durationMs;
  const known = { seed, members: [], startedWallMs: 0, elapsedMs, recorder, network, tracker, times, watch: new SystemWatch([]) };
  const counted = provisionalResult(scenario, known);
  const result = { ...counted, thresholds: evaluateThresholds(scenario.thresholds, recorder, times.during(counted.phases)) };
  return { result, requests: server.log, operations };
}

interface SimulatedServer {
  readonly log: readonly Logged[];
  serve(load: string, name: string): Promise<Answer>;
}

function simulatedServer(
  { workers, workMs, failingShare, straggler }: Simulation,
  clock: VirtualClock,
  random: Random,
): SimulatedServer {
  const freeAtMs = Array.from({ length: workers }, () => 0);
  const log: Logged[] = [];
  let served = 0;
  return {
    log,
    async serve(load, name) {
      const startMs = clock.now();
      const worker = freeAtMs.indexOf(Math.min(...freeAtMs));
      const doneMs = Math.max(startMs, freeAtMs[worker] as number) + workMs * (0.5 + random.float());
      freeAtMs[worker] = doneMs;
      const isOk = !random.chance(failingShare);
      await sleep(clock, doneMs - startMs + (++served === straggler ? 20_000 : 0));
      log.push({ load, name, startMs, endMs: clock.now(), isOk });
      return isOk ? { outcome: 'ok', exchange: {} } : { outcome: 'fail', code: 'HTTP_500', exchange: {} };
    },
  };
}

interface Surroundings {
  readonly clock: VirtualClock;
  readonly server: SimulatedServer;
  readonly writer: EventBatchWriter;
  readonly operations: Logged[];
}

function driverOf(
  load: string,
  { requests, pauseMs }: SimulatedLoad,
  { clock, server, writer, operations }: Surroundings,
): Driver {
  const flow = async (thinkMs: number): Promise<Answer> => {
    let pausedMs = 0;
    for (const name of requests) {
      const startMs = clock.now();
      const answer = await server.serve(load, name);
      writer.request(load, name, startMs, clock.now(), answer);
      if (answer.outcome !== 'ok') return { outcome: 'fail', code: answer.code, pausedMs };
      writer.sample(load, 'counter', 'items', 2);
      writer.sample(load, 'first_event', name, clock.now() - startMs);
      await sleep(clock, thinkMs);
      pausedMs += thinkMs;
    }
    return { outcome: 'ok', pausedMs };
  };
  return {
    async invoke() {
      const startMs = clock.now();
      const answer = await (pauseMs === undefined ? server.serve(load, 'function') : flow(pauseMs));
      operations.push({ load, name: 'function', startMs, endMs: clock.now(), isOk: answer.outcome === 'ok' });
      return answer;
    },
  };
}
