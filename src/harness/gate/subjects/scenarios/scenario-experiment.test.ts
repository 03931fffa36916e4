import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Random } from '../../../../runtime/random.ts';
import { VirtualClock } from '../../../../runtime/virtual-clock.ts';
import { plainText } from '../../../report/text/layout/phrase.ts';
import { growthPhrase } from '../../../report/text/comparison/growth-format.ts';
import type { GateRow } from '../../../result/documents/rows.ts';
import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import type { ScenarioResult } from '../../../result/schema.ts';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import type { RunScenarioOptions } from '../../../run/run-options.ts';
import { validateScenario } from '../../../scenario/validate.ts';
import { REASON_KINDS, withReason } from '../../../verdict/testing/every-reason.ts';
import { ExperimentError, DisturbedError, ViolationError } from '../../../compare/rounds/experiment.ts';
import { explainSlower } from './explain-slower.ts';
import { ScenarioExperiment } from './scenario-experiment.ts';
import { SHOP } from './testing/simulated-service.ts';
import { sampleRow } from '../../../report/text/testing/sample-gate.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-experiment-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const system = { kind: 'reference' };
const sides = {
  base: { system, program: '/base/bin/windtunnel.js' },
  head: { system, program: '/head/bin/windtunnel.js' },
};
const open = {
  executor: 'constant-arrival-rate',
  rate: 200,
  preAllocatedVUs: 1,
  duration: '10s',
  workload: { kind: 'registers', keys: 1 },
};
const closed = { executor: 'constant-vus', vus: 2, duration: '10s', workload: { kind: 'registers', keys: 1 } };

function scenarioOf(loads: Record<string, unknown>, faults: readonly unknown[] = []) {
  return validateScenario({ name: 'example', description: 'Example', loads, faults }, 'test');
}

/** A result with one load, whose operations all took `ms`. */
function resultOf(load: string, ms: number, over: Partial<ScenarioResult> = {}): ScenarioResult {
  const sample = sampleRun().scenarios[0] as ScenarioResult;
  const [statistic] = sample.statistics;
  const histogram = new LatencyHistogram();
  for (let operation = 0; operation < 1_000; operation++) histogram.record(ms * 1_000);
  const encoded = { ...(statistic as ScenarioResult['statistics'][number]).responseTime, histogram: histogram.encode() };
  const of = (name: string, phase: 'baseline' | 'warmup', outcome: 'ok' | 'fail') => ({
    ...(statistic as ScenarioResult['statistics'][number]),
    load: name,
    phase,
    outcome,
    count: 1_000,
    responseTime: encoded,
  });
  return {
    ...sample,
    status: 'complete',
    invalid: [],
    checks: [],
    faults: [],
    requests: [],
    phases: [
      { phase: 'warmup', startMs: 0, endMs: 2_000 },
      { phase: 'baseline', startMs: 2_000, endMs: 10_000 },
    ],
    statistics: [of(load, 'baseline', 'ok'), of(load, 'warmup', 'ok'), of(load, 'baseline', 'fail')],
    ...over,
  };
}

function experimentOf(
  scenario: ReturnType<typeof scenarioOf>,
  run: (side: 'base' | 'head', options: RunScenarioOptions) => ScenarioResult | Promise<ScenarioResult>,
) {
  return new ScenarioExperiment(scenario, {
    sides,
    folder,
    headEnvironment: () => ({ CANARY: 'yes' }),
    run: async (_, options) => run(options.program === sides.base.program ? 'base' : 'head', options),
  });
}

const surroundings = (signal = new AbortController().signal) => ({
  clock: new VirtualClock(),
  signal,
  random: new Random(42),
  core: undefined,
});

test('response times are those of the baseline of open loads that succeeded', async () => {
  const experiment = experimentOf(scenarioOf({ paced: open, closed }), (side) => resultOf('paced', side === 'base' ? 10 : 20));
  expect(experiment.metrics).toMatchObject([
    { id: 'example p50', measure: 'time', unit: 'ms', better: 'lower' },
    { id: 'example p99', measure: 'time', unit: 'ms', better: 'lower' },
  ]);
  const [p50, p99] = await experiment.play('first', surroundings());
  for (const pair of [p50, p99]) expect([pair?.base.toFixed(0), pair?.head.toFixed(0)]).toEqual(['10', '20']);
});

test('both sides of the reference cluster are traced as in a run', async () => {
  const traces: unknown[] = [];
  const experiment = experimentOf(scenarioOf({ paced: open }), (_, options) => {
    traces.push(options.traces);
    return resultOf('paced', 10);
  });
  await experiment.play('first', surroundings());
  expect(traces).toMatchObject([{ sample: 0 }, { sample: 0 }]);
});

test('where all load is a closed loop its throughput is compared, without the warm-up and what failed', async () => {
  const experiment = experimentOf(scenarioOf({ closed }), () => resultOf('closed', 5));
  expect(experiment.metrics).toMatchObject([{ id: 'example throughput', measure: 'time', unit: 'per second', better: 'higher' }]);
  expect(await experiment.play('first', surroundings())).toEqual([{ base: 125, head: 125 }]);
});

test('of a fault the time to the next write counts, and a window without one says nothing', async () => {
  const scenario = scenarioOf({ paced: open }, [{ kind: 'crash', target: 'leader', at: '2s', duration: '1s' }]);
  const fault = {
    kind: 'crash',
    target: 'leader',
    nodes: ['n1'],
    startMs: 0,
    endMs: 1,
    proof: { proven: true, observations: [] },
  };
  const written = experimentOf(scenario, () => resultOf('paced', 5, { faults: [{ ...fault, firstWriteMs: 800 }] }));
  expect(written.metrics.map(({ id }) => id)).toEqual(['example p50', 'example p99', 'example crash 1: first write']);
  expect((await written.play('first', surroundings()))[2]).toEqual({ base: 800, head: 800 });
  const silent = experimentOf(scenario, () => resultOf('paced', 5, { faults: [fault] }));
  await expect(silent.play('first', surroundings())).rejects.toThrow(
    new DisturbedError('BASE has no example crash 1: first write'),
  );
});

test('both sides meet the same seed; they take turns in who is first, and leave nothing', async () => {
  const windows: unknown[] = [];
  const experiment = experimentOf(scenarioOf({ closed }), (side, { seed, environment }) => {
    expect(readdirSync(folder)).toHaveLength(1);
    windows.push([side, seed, environment?.('n1')]);
    return resultOf('closed', 5);
  });
  await experiment.play('first', surroundings());
  await experiment.play('first', surroundings());
  const [base, head] = [
    ['base', 42, undefined],
    ['head', 42, { CANARY: 'yes' }],
  ];
  expect(windows).toEqual([base, head, head, base]);
  expect(readdirSync(folder)).toEqual([]);
});

test.each<[string, Partial<ScenarioResult>, Error]>([
  [
    'wrong answers are a violation',
    { checks: [{ checker: 'linearizability', verdict: 'violated', operations: 1, durationMs: 1, counts: {} }] },
    new ViolationError('HEAD gave wrong responses: linearizability is violated'),
  ],
  ['a scenario that failed is out', { status: 'failed', statusReason: 'no leader' }, new ExperimentError('HEAD: no leader')],
  ['an invalid window says nothing', { invalid: ['the generator was late'] }, new DisturbedError('HEAD: the generator was late')],
])('%s', async (_, over, error) => {
  const experiment = experimentOf(scenarioOf({ closed }), (side) => resultOf('closed', 5, side === 'head' ? over : {}));
  const thrown = await experiment.play('first', surroundings()).catch((reason: unknown) => reason);
  expect(thrown).toEqual(error);
  expect((thrown as Error).name).toBe(error.name);
  expect(readdirSync(folder)).toEqual([]);
});

test('a violation in BASE keeps its history, and the rounds go on whichever side runs first', async () => {
  const profiles = new Map();
  const checks = [{ checker: 'linearizability', verdict: 'violated', operations: 1, durationMs: 1, counts: {} }];
  let runs = 0;
  const run = async (_, options) => {
    const side = options.program === sides.base.program ? 'base' : 'head';
    writeFileSync(join(options.folder, 'history.jsonl'), `${side} ${++runs}`);
    return resultOf('closed', 5, { historyFiles: ['history.jsonl'], checks: runs > 2 ? checks : [] });
  };
  const experiment = new ScenarioExperiment(scenarioOf({ closed }), { sides, folder, profiles, run });
  for (let round = 0; round < 3; round++) expect(await experiment.play('first', surroundings())).toEqual([expect.anything()]);
  expect(Object.fromEntries([...profiles].map(([name, content]) => [name, String(content)]))).toEqual({
    'example-head-violation/history.jsonl': 'head 3',
    'example-base-violation/history.jsonl': 'base 4',
  });
  expect(experiment.summary.notes).toContainEqual(expect.stringMatching(/^BASE .* not the cause.* example-base-violation/));
});

const NO_SUCCESS = { loads: [{ load: 'closed', ended: 9, ok: 0, failed: 9, dropped: 0, runningMs: 1, okPerSecond: 0 }] };

test.for<[Partial<ScenarioResult>, string]>([
  [
    { thresholds: [{ metric: 'operations_failed', threshold: 'rate<0.01', observed: 0.5, passed: false, aborted: false }] },
    'HEAD: operations_failed rate<0.01 did not hold: 50.0%',
  ],
  [NO_SUCCESS, 'HEAD: all 9 operations of the load closed failed'],
])('a round with too many failures has no times, however quick the successes were', async ([over, doubt]) => {
  const experiment = experimentOf(scenarioOf({ closed }), (side) => resultOf('closed', 5, side === 'head' ? over : {}));
  expect(await experiment.play('first', surroundings())).toEqual([undefined]);
  expect(experiment.metrics).toMatchObject([{ id: 'example throughput', doubt }]);
});

test('a BASE without any success is out', async () => {
  const failure = {
    load: 'closed',
    operation: 'GET',
    code: 'HTTP_404',
    outcome: 'fail',
    phase: 'baseline',
    message: 'GET /serach',
    count: 9,
  };
  const experiment = experimentOf(scenarioOf({ closed }), () => resultOf('closed', 5, { ...NO_SUCCESS, failures: [failure] }));
  await expect(experiment.play('first', surroundings())).rejects.toThrow(
    'BASE: all 9 operations of the load closed failed, most with HTTP_404: GET /serach',
  );
});

test('systems that cannot run at once get whole rounds', async () => {
  const events: string[] = [];
  const side = (program: string) => ({ system: SHOP.system, program });
  const experiment = new ScenarioExperiment(SHOP, {
    sides: { base: side('base'), head: side('head') },
    folder,
    async start(_, { program, systemId = '' }) {
      events.push(systemId);
      if (program === 'head') throw new Error('api ended: address in use\nits output');
      const play = () => Promise.reject(new Error('no turn'));
      return { play, beginPass: play, [Symbol.asyncDispose]: async () => void events.push('stopped') };
    },
    run: async () => (events.push('run'), resultOf('web', 5)),
  });
  await experiment.play('first', surroundings());
  expect(events).toEqual(['shop-base-42', 'shop-head-42', 'shop-head-42', 'stopped', 'run', 'run']);
  expect(experiment.summary.restartedBecause).toBe('both could not run at once (HEAD: api ended: address in use)');
  expect(readdirSync(folder)).toEqual([]);
});

test('both systems start at once, and one that fails then still takes turns after a second start', async () => {
  const overlaps: number[] = [];
  let starting = 0;
  const experiment = new ScenarioExperiment(SHOP, {
    sides: { base: SHOP, head: SHOP },
    folder,
    async start() {
      const others = starting++;
      overlaps.push(others);
      await Promise.resolve();
      starting--;
      if (others > 0) throw new Error('out of memory');
      const play = async () => ({ result: resultOf('web', 5), routes: [] });
      return { play, beginPass: () => Promise.reject(new Error('no pass')), async [Symbol.asyncDispose]() {} };
    },
  });
  await experiment.play('first', surroundings());
  await experiment[Symbol.asyncDispose]();
  expect(overlaps).toEqual([0, 1, 0]);
  expect(experiment.summary.turnMs).toBe(1_600);
});

test('a cluster that cannot be started is out, and after Ctrl-C nothing is', async () => {
  const experiment = experimentOf(scenarioOf({ closed }), () => Promise.reject(new Error('n1 ended with exit code 1')));
  await expect(experiment.play('first', surroundings())).rejects.toThrow(new ExperimentError('BASE: n1 ended with exit code 1'));
  const controller = new AbortController();
  controller.abort(new Error('Ctrl-C'));
  await expect(experiment.play('first', surroundings(controller.signal))).rejects.toThrow('Ctrl-C');
});

test('only a slower scenario gets a further round with traces, which says what grew', async () => {
  const traced: string[] = [];
  const experiment = experimentOf(scenarioOf({ paced: open }), (side, { traces }) => {
    if (traces !== undefined) traced.push(side);
    const shares = [{ part: 'api: SELECT ?' as const, share: 1 }];
    const path = {
      load: 'paced',
      phase: 'baseline',
      bucket: 'p50',
      traces: 5,
      responseMs: side === 'base' ? 10 : 30,
      shares,
    } as const;
    const kept = { kept: 0, incomplete: 0, spansReceived: 0, spansDropped: 0, spansLost: 0, list: [], criticalPaths: [path] };
    return resultOf('paced', 10, { headline: [], traces: kept });
  });
  const explained = (verdict: GateRow['verdict']) =>
    explainSlower([sampleRow('example', verdict, 2, { kind: 'scenario', figure: 'p50' })], experiment, {
      trees: { base: { folder: 'base' }, head: { folder: 'head' } },
      ...surroundings(),
      folder,
      profile: false,
      profiles: new Map(),
      onStep() {},
    });
  await experiment.play('first', surroundings());
  // The reference cluster's own rounds are traced too.
  expect(traced.splice(0)).toHaveLength(2);
  await explained('same');
  expect(traced).toEqual([]);
  const [slower] = await explained('slower');
  expect(traced).toEqual(['base', 'head']);
  expect(slower?.growth?.map((each) => plainText(growthPhrase(each)))).toEqual([
    '`steady` p50 +20.0ms: 20.0ms in `api: SELECT ?`',
  ]);
});

test.for(REASON_KINDS.filter((kind) => kind !== 'low-percentile'))(
  'a round whose run fails for %s has no times',
  async (kind) => {
    const faults = [{ kind: 'crash', target: 'n1', nodes: [], startMs: 0, endMs: 1, proof: { proven: true, observations: [] } }];
    const result = resultOf('closed', 5, { faults, ...withReason(kind, 'closed', new Random(1).fork(kind)) });
    // A violation counts only if BASE lacks it.
    const ofBase = kind === 'violation' ? resultOf('closed', 5) : result;
    const experiment = experimentOf(scenarioOf({ closed }), (side) => (side === 'base' ? ofBase : result));
    const why = await experiment.play('first', surroundings()).then(
      ([throughput]) => throughput ?? experiment.metrics[0]?.doubt,
      (error: Error) => error.message,
    );
    expect(why).toMatch(/^(BASE|HEAD)/);
  },
);

test('a missed threshold on times leaves the round to the comparison', async () => {
  const thresholds = [{ metric: 'response_time', threshold: 'p(99)<1', observed: 5, passed: false, aborted: false }];
  const experiment = experimentOf(scenarioOf({ closed }), () => resultOf('closed', 5, { thresholds }));
  expect(await experiment.play('first', surroundings())).toHaveLength(1);
});
