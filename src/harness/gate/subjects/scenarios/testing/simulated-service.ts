// Gates a simulated service with ten routes, through the gate's own experiment, rounds and verdicts.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Random } from '../../../../../runtime/random.ts';
import { sum } from '../../../../../runtime/sum.ts';
import { VirtualClock } from '../../../../../runtime/virtual-clock.ts';
import { sampleServiceGate } from '../../../../report/text/testing/sample-gate.ts';
import type { RequestFigures } from '../../../../result/parts/requests.ts';
import type { ScenarioResult } from '../../../../result/schema.ts';
import { LatencyHistogram } from '../../../../result/statistics/histogram.ts';
import { sampleRun } from '../../../../result/testing/sample-run.ts';
import { validateScenario } from '../../../../scenario/validate.ts';
import { concludeGate, findOpenFigures, type GateRules } from '../../../gate-verdict.ts';
import { budgetFor } from '../../../gate.ts';
import { subjectsOf } from '../../../../compare/rounds/judge-series.ts';
import { playRounds } from '../../../../compare/rounds/play-rounds.ts';
import { assumedRoundMs } from '../scenario-subjects.ts';
import type { RunningSide } from '../running-side.ts';
import { ScenarioExperiment, type ScenarioExperimentOptions } from '../scenario-experiment.ts';

/** How a commit behaves. Times, failures and statements are those of the route r0. */
export interface Behaviour {
  /** Factor on the time. */
  readonly slowdown?: number;
  /** Share of the requests of all routes that take ten times as long. */
  readonly stalling?: number;
  readonly failing?: number;
  readonly statements?: number;
  readonly leakBytes?: number;
  readonly cpuFactor?: number;
  readonly heapBytes?: number;
  /** Mean number of requests in a turn. Default 12, like the other routes. */
  readonly requests?: number;
}

export interface Simulation extends Pick<
  ScenarioExperimentOptions,
  'thresholds' | 'acceptances' | 'minChange' | 'minChangeMs' | 'onNote'
> {
  readonly seed: number;
  readonly base?: Behaviour;
  /** A function gets the number of HEAD's start, from 0. */
  readonly head?: Behaviour | ((start: number) => Behaviour);
  /** Standard deviations of ln(time): of one request, of a whole turn, and of a process for as long as it runs. */
  readonly noise?: { readonly request: number; readonly turn: number; readonly process: number };
  readonly strict?: boolean;
  readonly gaps?: NonNullable<GateRules['gaps']>;
  /** Default: that of the command. */
  readonly budgetMs?: number;
  /** The scenario's thresholds on the times of all requests. */
  readonly limits?: readonly string[];
}

export const QUIET = { request: 0.1, turn: 0.03, process: 0.01 };
export const BUSY = { request: 0.3, turn: 0.1, process: 0.02 };

const TURN_MS = 1_600;
/** A real turn also waits for its last requests, and reads the members. */
const PLAY_MS = 2_000;
const SAMPLE = sampleRun().scenarios[0] as ScenarioResult;

const WRITTEN = {
  name: 'shop',
  description: 'Ten routes',
  system: { kind: 'processes', services: { api: { command: ['api'] } } },
  loads: {
    web: {
      executor: 'constant-arrival-rate',
      rate: 75,
      duration: '30s',
      preAllocatedVUs: 9,
      workload: { kind: 'http', url: '/' },
    },
  },
};
export const SHOP = validateScenario(WRITTEN, 'test');

export async function simulateGate({ seed, base = {}, head = {}, noise = QUIET, budgetMs, limits, ...rules }: Simulation) {
  const scenario = limits === undefined ? SHOP : validateScenario({ ...WRITTEN, thresholds: { request_time: limits } }, 'test');
  const random = new Random(seed);
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-simulated-'));
  const starts: string[] = [];
  const count = { turns: 0, running: 0 };
  const experiment = new ScenarioExperiment(scenario, {
    sides: { base: { system: SHOP.system, program: 'base' }, head: { system: SHOP.system, program: 'head' } },
    folder,
    ...rules,
    start(_, { program = '' }) {
      const ofHead = typeof head === 'function' ? head(starts.filter((each) => each === 'head').length) : head;
      starts.push(program);
      return Promise.resolve(simulatedSide(program === 'base' ? base : ofHead, noise, random.fork(`${starts.length}`), count));
    },
  });
  const signal = new AbortController().signal;
  const series = await playRounds([experiment], {
    budgetMs: budgetMs ?? budgetFor([{ roundMs: assumedRoundMs(scenario) }]),
    cores: [],
    random,
    clock: Object.assign(new VirtualClock(), { now: () => count.turns * PLAY_MS }),
    signal,
    onProgress: () => {},
    findOpen: (soFar) => findOpenFigures(subjectsOf(soFar, 'the budget'), rules),
  });
  const subjects = [...subjectsOf(series, 'the budget'), ...experiment.judgeSpans()];
  await experiment[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
  const gate = concludeGate({ ...sampleServiceGate(), subjects }, { ...rules, answers: experiment.answers });
  const worse = subjects.flatMap(({ id, verdict }) => (verdict === 'slower' ? id : []));
  return { subjects, worse, gate, series, exit: gate.exit, starts, ...count, summary: experiment.summary };
}

function simulatedSide(
  {
    slowdown = 1,
    stalling = 0,
    failing = 0,
    statements = 3,
    leakBytes = 0,
    cpuFactor = 1,
    heapBytes = 80e6,
    requests = 12,
  }: Behaviour,
  noise: typeof QUIET,
  random: Random,
  count: { turns: number; running: number },
): RunningSide {
  const scatter = (deviation: number): number =>
    Math.exp(deviation * Math.sqrt(-2 * Math.log(1 - random.float())) * Math.cos(2 * Math.PI * random.float()));
  const stall = (): number => (stalling > 0 && random.float() < stalling ? 10 : 1);
  const lucks = Array.from({ length: 10 }, () => scatter(noise.process));
  const luck = scatter(noise.process);
  let memoryBytes = heapBytes * scatter(0.1);
  let last: ScenarioResult | undefined;
  count.running++;
  return {
    beginPass: () => Promise.reject(new Error('single requests are not simulated')),
    play() {
      count.turns++;
      const speed = luck * scatter(noise.turn);
      const [all, ofFirstRoute] = [new LatencyHistogram(), new LatencyHistogram()];
      const rows = lucks.map((own, route) => {
        const tried = Math.floor((route === 0 ? requests : 12) + random.float());
        const ok = Array.from({ length: tried }).filter(() => route > 0 || random.float() >= failing);
        const times = ok.map(() => (5 + route) * (route === 0 ? slowdown : 1) * own * speed * scatter(noise.request) * stall());
        if (route === 0) for (const ms of times) ofFirstRoute.record(Math.round(ms * 1_000));
        for (const ms of times) all.record(Math.round(ms * 1_000));
        return { load: 'web', name: `r${route}`, ...rowOf(times, tried) };
      });
      const total = rowOf(
        Array.from({ length: all.count }, () => 1),
        sum(rows, (row) => row.count),
      );
      // A heap grows in rare steps, also without a leak.
      memoryBytes += leakBytes * total.count + (random.float() < 0.2 ? 4e6 * random.float() : 0);
      const figures = { cpu: [0.4 * cpuFactor * speed], memoryBytes: [memoryBytes] };
      const share = total.failed / total.count;
      const statistic = SAMPLE.statistics[0] as ScenarioResult['statistics'][number];
      const encodedOnDemand = (times: LatencyHistogram) => ({
        ...statistic.responseTime,
        get histogram() {
          return times.encode();
        },
      });
      const responseTime = encodedOnDemand(all);
      const previous = last;
      last = {
        ...SAMPLE,
        status: 'complete',
        invalid: [],
        checks: [],
        faults: [],
        phases: [{ phase: 'baseline', startMs: 0, endMs: TURN_MS }],
        statistics: [{ ...statistic, load: 'web', phase: 'baseline', outcome: 'ok', responseTime }],
        steps: [
          {
            ...statistic,
            load: 'web',
            operation: 'r0',
            phase: 'baseline',
            outcome: 'ok',
            isRequest: true,
            responseTime: encodedOnDemand(ofFirstRoute),
          },
        ],
        requests: [total, ...rows.filter((row) => row.count > 0)],
        thresholds: [
          { metric: 'operations_failed', threshold: 'rate<0.01', observed: share, passed: share < 0.01, aborted: false },
        ],
        memberResources: [{ member: 'api', service: 'api', source: 'proc', at: [TURN_MS], figures }],
      };
      const routes = Array.from({ length: 10 }, () => ({ service: 'api', route: 'GET /r0', statements, calls: 0 }));
      return Promise.resolve({
        result: last,
        previous,
        routes,
        selectSamples: () => ({ values: LatencyHistogram.decode(all.encode()), per: 1_000 }),
      });
    },
    [Symbol.asyncDispose]: () => Promise.resolve(void count.running--),
  };
}

function rowOf(times: readonly number[], tried: number): RequestFigures {
  const sorted = times.toSorted((a, b) => a - b);
  const at = (share: number): number => sorted[Math.ceil(share * sorted.length) - 1] ?? 0;
  const perSecond = (1_000 * tried) / TURN_MS;
  const timed = times.length;
  return {
    count: tried,
    failed: tried - timed,
    perSecond,
    okPerSecond: perSecond,
    timed,
    inWarmUp: 0,
    p50: at(0.5),
    ...(timed > 0 && { responseTime: { mean: sum(times) / timed, p50: at(0.5), p95: at(0.95), p99: at(0.99), max: at(1) } }),
  };
}
