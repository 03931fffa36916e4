import { describe, expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { type ComparisonDocument, comparisonSchema } from '../../result/documents/comparison.ts';
import type { Environment, Microbenchmark, Run, ScenarioResult } from '../../result/schema.ts';
import { withoutSecrets } from '../../result/storage/secrets.ts';
import { compareRuns } from './compare.ts';
import { emptyRun, normal, recorded, responseTimes, sample } from '../testing/recordings.ts';
import { withRows } from '../../result/testing/sample-run.ts';
import { migrateRun } from '../../result/storage/migrations/run.ts';
import { asJson } from '../testing/documents.ts';

const compare = (base: Run, head: Run) => asJson(compareRuns(base, head));
const readAsVersion1 = (run: Run) => migrateRun({ ...run, schemaVersion: 1 }) as Run;
const words = ({ measurements }: ComparisonDocument) =>
  Object.fromEntries(measurements.map(({ name, metric, verdict }) => [`${name} ${metric}`, verdict]));

/** Two recordings, in which the second multiplies the times of the named benchmarks. */
function recordings(factors: Readonly<Record<string, number>>, seed = 1): [Run, Run] {
  const random = new Random(seed);
  const others = Object.fromEntries(Array.from({ length: 8 }, (_, at) => [`quiet/${at}`, 1] as const));
  const all = Object.entries({ ...others, ...factors });
  const run = (of: (factor: number) => number) =>
    emptyRun({ microbenchmarks: all.map(([id, factor]) => recorded(random, id, 500 * of(factor))) });
  return [run(() => 1), run((factor) => factor)];
}

describe('times', () => {
  test('a known ratio is found, and lies in its interval', () => {
    const comparison = compare(...recordings({ 'a/slower': 4, 'a/faster': 1 / 4, 'a/little': 1.1, 'a/between': 1.6 }));
    expect(words(comparison)).toMatchObject({
      'a/slower median': 'slower',
      'a/faster median': 'faster',
      'a/little median': 'same',
      'a/between median': 'inconclusive',
    });
    const slower = comparison.measurements.find(({ name }) => name === 'a/slower');
    expect(slower?.ratio).toBeCloseTo(4, 0);
    const [low = NaN, high = NaN] = slower?.ratioInterval ?? [];
    expect(low).toBeLessThan(4);
    expect(high).toBeGreaterThan(4);
    expect(high / low).toBeLessThan(1.2);
    expect(comparison.exit).toEqual({ code: 0, reasons: [] });
    expect(comparisonSchema.parse(JSON.parse(JSON.stringify(comparison)))).toEqual(comparison);
  });

  test('beside a busy neighbour, what waits for others or was as fast now and then is not called slower; the rest is', () => {
    const [base, head] = recordings({ 'a/computes': 4, 'a/waits': 12, 'a/hindered': 4 });
    const hindered = head.microbenchmarks.find(({ id }) => id === 'a/hindered')?.nanoseconds;
    if (hindered !== undefined) hindered.min /= 4;
    for (const benchmark of head.microbenchmarks)
      benchmark.thread = { asleep: benchmark.id === 'a/waits' ? 0.5 : 0.02, crowded: 0.7 };
    expect(words(compare(base, head))).toMatchObject({
      'a/computes median': 'slower',
      'a/waits median': 'inconclusive',
      'a/hindered median': 'inconclusive',
    });
    for (const benchmark of head.microbenchmarks) benchmark.thread = { asleep: 0.5, crowded: 0.05 };
    expect(words(compare(base, head))).toMatchObject({ 'a/waits median': 'slower', 'a/hindered median': 'slower' });
  });

  test('the interval holds the true ratio at least as often as it says', () => {
    let held = 0;
    const trials = 300;
    for (let seed = 0; seed < trials; seed++) {
      const random = new Random(seed);
      const [base, head] = [500, 650].map((median) => emptyRun({ microbenchmarks: [recorded(random, 'a/b', median)] }));
      const [measurement] = compare(base as Run, head as Run).measurements;
      const [low = NaN, high = NaN] = measurement?.ratioInterval ?? [];
      if (low <= 1.3 && high >= 1.3) held++;
    }
    expect(held / trials).toBeGreaterThan(0.9);
  });

  test('what moves every benchmark alike is the machine, and gives nobody a word', () => {
    const factors = Object.fromEntries(Array.from({ length: 8 }, (_, at) => [`quiet/${at}`, 2.6]));
    const busy = compare(...recordings({ ...factors, 'a/worse': 12 }));
    expect(busy.drift?.ratio).toBeCloseTo(2.6, 0);
    expect(words(busy)).toMatchObject({ 'quiet/3 median': 'inconclusive', 'a/worse median': 'slower' });
    // What keeps its time while the machine slows down is not called faster.
    const [base, head] = recordings({ ...factors, 'a/still': 1 });
    expect(words(compare(base, head))).toMatchObject({ 'a/still median': 'same' });
  });

  test('recordings of the same code that differ as ours did seldom give a word', { tags: 'heavy' }, () => {
    const random = new Random(2_026);
    let all = 0;
    let alarms = 0;
    for (let trial = 0; trial < 200; trial++) {
      // Standard deviations of the logarithm: 25 % for the machine, another 20 % for each
      // benchmark.
      const run = () => {
        const machine = 0.25 * normal(random);
        const benchmarks = Array.from({ length: 12 }, (_, at) =>
          recorded(random, `a/${at}`, 500 * Math.exp(machine + 0.2 * normal(random))),
        );
        return emptyRun({ microbenchmarks: benchmarks });
      };
      for (const { verdict } of compare(run(), run()).measurements) {
        all++;
        if (verdict === 'slower' || verdict === 'faster') alarms++;
      }
    }
    expect(all).toBe(2_400);
    expect(alarms / all).toBeLessThan(0.01);
  });

  test('response times of a scenario: quantiles of its histograms with intervals, and no word from a single number', () => {
    const random = new Random(5);
    const scenario = (read: number, write: number): ScenarioResult =>
      withRows({
        ...(sample().scenarios[0] as ScenarioResult),
        statistics: [responseTimes(random, 'read', read), responseTimes(random, 'write', write)],
      });
    const comparison = compare(emptyRun({ scenarios: [scenario(4, 4)] }), emptyRun({ scenarios: [scenario(4.1, 16)] }));
    expect(words(comparison)).toEqual({
      'steady all p50': 'inconclusive',
      'steady all p95': 'slower',
      'steady all p99': 'slower',
      'steady registers read baseline p50': 'same',
      'steady registers read baseline p95': 'same',
      'steady registers write baseline p95': 'slower',
      'steady registers read baseline p99': 'same',
      'steady registers write baseline p50': 'slower',
      'steady registers write baseline p99': 'slower',
      'steady successes': 'inconclusive',
    });
    const [read] = comparison.measurements;
    expect(read?.base?.interval95?.[0]).toBeLessThan(read?.base?.value as number);
    expect(read?.base?.interval95?.[1]).toBeGreaterThan(read?.base?.value as number);
  });

  test('more successes a second are better', () => {
    const run = (okPerSecond: number) => {
      const [steady] = sample().scenarios as [ScenarioResult];
      return emptyRun({ scenarios: [{ ...steady, totals: { ...steady.totals, okPerSecond } }] });
    };
    const rate = compare(run(400), run(800)).measurements.find(({ metric }) => metric === 'successes');
    expect(rate).toMatchObject({
      better: 'higher',
      ratio: 2,
      verdict: 'inconclusive',
      reason: 'each run has only one value, so there is no confidence interval',
    });
  });
});

describe('another environment is a warning', () => {
  const changes: readonly [string, Partial<Environment>, string][] = [
    ['CPU', { cpuModel: 'Other' }, 'much'],
    ['architecture', { architecture: 'arm64' }, 'much'],
    ['platform', { platform: 'darwin' }, 'much'],
    ['cores', { cores: 4 }, 'some'],
    ['kernel', { kernel: '6.2' }, 'some'],
    ['kernel', { kernel: '6.1.0-27-amd64' }, 'little'],
    ['Node', { nodeVersion: 'v26.11.0' }, 'little'],
    ['governor', { governor: 'powersave' }, 'some'],
    ['memory', { memoryBytes: 2 ** 30 }, 'little'],
    ['container', { containerised: false }, 'little'],
  ];
  test.each(changes)('%s: %o matters %s', { tags: 'heavy' }, (what, change, matters) => {
    const [base, head] = [sample(), sample()];
    head.environment = { ...head.environment, ...change };
    const comparison = compare(base, head);
    expect(comparison.differences.map((each) => [each.what, each.matters])).toEqual([[what, matters]]);
    const measured = comparison.measurements.filter((each) => each.base && each.head && each.base.value > 0);
    expect(measured.length).toBeGreaterThan(10);
    expect(measured.filter(({ ratio }) => ratio === undefined)).toEqual([]);
  });

  test('another host, another load average and another checkout are the same machine', () => {
    const [base, head] = [sample(), sample()];
    const git = { commit: 'ffff0000', dirty: true };
    head.environment = {
      ...head.environment,
      hostname: 'other',
      loadAverage: [9, 9, 9],
      git,
      memoryBytes: head.environment.memoryBytes - 4_096,
    };
    expect(compare(base, head).differences).toEqual([]);
  });
});

describe('the yardstick', () => {
  const speed = (factor: number) => ({
    arithmetic: 100 * factor,
    allocation: 100 * factor,
    memory: 100 * factor,
    systemCall: 100 * factor,
  });
  const on = (run: Run, factor: number): Run => ({
    ...run,
    yardstick: { ...speed(factor), version: 1, fsync: 100 * factor, loopback: 100 * factor },
    microbenchmarks: run.microbenchmarks.map((each) => ({ ...each, speed: speed(factor) })),
  });

  test('what a slower machine explains is no change, and what it does not explain is one', () => {
    const [base, head] = recordings({ 'a/slowed': 2.5, 'a/worse': 8 });
    const comparison = compare(on(base, 1), on(head, 2.5));
    expect(comparison.machine).toBeCloseTo(2.5, 5);
    expect(words(comparison)).toMatchObject({ 'a/slowed median': 'same', 'a/worse median': 'slower' });
    const slowed = comparison.measurements.find(({ name }) => name === 'a/slowed');
    expect([slowed?.ratio, slowed?.corrected].map((each) => Math.round(2 * (each ?? NaN)) / 2)).toEqual([2.5, 1]);
  });

  test('a factor of 2.8 is a word with it, and none without', () => {
    const [base, head] = recordings({ 'a/worse': 2.8 });
    expect(words(compare(base, head))['a/worse median']).toBe('inconclusive');
    expect(words(compare(on(base, 1), on(head, 1)))['a/worse median']).toBe('slower');
    const otherWork = on(head, 1);
    Object.assign(otherWork.yardstick as object, { version: 2 });
    expect(compare(on(base, 1), otherWork).machine).toBeUndefined();
  });
});

describe('what is not comparable says why', () => {
  test.each<[string, (scenario: ScenarioResult) => void, string]>([
    [
      'another rate',
      (scenario) =>
        Object.assign(scenario.configuration, { loads: { registers: { executor: 'constant-arrival-rate', rate: 400 } } }),
      'another configuration: rate of the load registers: 500.123456 in BASE, 400 in HEAD',
    ],
    [
      'another target',
      (scenario) => (scenario.target = 'etcd'),
      'another configuration: kind of system: "process" in BASE, "etcd" in HEAD',
    ],
    [
      'another number of nodes',
      (scenario) => scenario.nodes.push('n4'),
      'another configuration: number of instances: 3 in BASE, 4 in HEAD',
    ],
    [
      'faults drawn from another seed',
      (scenario) => (Object.assign(scenario.configuration, { nemesis: {} }), (scenario.seed = 99)),
      'another configuration: nemesis: not set in BASE, {} in HEAD; seed: not set in BASE, 99 in HEAD',
    ],
    ['an aborted run', (scenario) => (scenario.status = 'aborted'), 'aborted in HEAD'],
    ['an invalid run', (scenario) => scenario.invalid.push('the generator was late'), 'INVALID in HEAD: the generator was late'],
    [
      'many failures',
      ({ thresholds: [, failures] }) => Object.assign(failures as object, { passed: false, observed: 0.5 }),
      'too many failures in HEAD: operations_failed rate<0.01 did not hold',
    ],
  ])('%s', (_, change, reason) => {
    const [base, head] = [sample(), sample()];
    change(head.scenarios[0] as ScenarioResult);
    const { measurements } = compare(base, head);
    const steady = measurements.filter(({ name }) => name === 'steady');
    expect(new Set(steady.map((each) => each.reason))).toEqual(new Set([reason]));
    expect(measurements.some(({ name, verdict }) => name === 'leader-crash' && verdict !== 'incomparable')).toBe(true);
  });

  test('another wording of description and thresholds is the same load', () => {
    const [base, head] = [sample(), sample()];
    Object.assign((head.scenarios[0] as ScenarioResult).configuration, { description: 'other', thresholds: [] });
    expect(
      compare(base, head).measurements.filter(({ verdict, kind }) => kind === 'scenario' && verdict === 'incomparable'),
    ).toEqual([]);
  });

  test('a secret that only an older result shows is no other configuration', () => {
    const [base, head] = [sample(), sample()];
    const loads = { api: { workload: { kind: 'http', url: 'http://shop/items?key=hunter2hunter2' } } };
    Object.assign((base.scenarios[0] as ScenarioResult).configuration, { loads });
    Object.assign((head.scenarios[0] as ScenarioResult).configuration, withoutSecrets({ loads }));
    expect(JSON.stringify(head)).not.toContain('hunter2');
    const { measurements } = compare(readAsVersion1(base), head);
    expect(measurements.filter(({ verdict, kind }) => kind === 'scenario' && verdict === 'incomparable')).toEqual([]);
  });

  test('faults as the first release wrote them are no other configuration', () => {
    const [base, head] = [sample(), sample()];
    const faults = (run: Run, ...faults: object[]) =>
      Object.assign((run.scenarios[0] as ScenarioResult).configuration, { faults });
    const isComparable = () =>
      compare(readAsVersion1(base), head).measurements.every(({ reason }) => !reason?.includes('configuration'));
    faults(base, { kind: 'latency', delayMs: 80 }, { kind: 'partition', target: 'leader' });
    faults(head, { kind: 'latency', delay: 80 }, { kind: 'partition' });
    expect(isComparable()).toBe(true);
    faults(head, { kind: 'latency', delay: 81 }, { kind: 'partition' });
    expect(isComparable()).toBe(false);
  });

  test('a benchmark that failed', () => {
    const failed = compare(sample(), sample()).measurements.find(({ name }) => name === 'pool/acquire-release');
    expect(failed).toMatchObject({ verdict: 'incomparable', reason: 'failed in BASE: PoolClosedError: the pool is closed' });
  });
});

describe('what one side lacks is listed', () => {
  test('benchmarks, scenarios and statistics', () => {
    const [base, head] = [sample(), sample()];
    base.microbenchmarks.shift();
    head.scenarios.pop();
    for (const each of head.scenarios) each.statistics = each.statistics.filter(({ operation }) => operation !== 'write');
    head.scenarios = head.scenarios.map(withRows);
    const { onlyInBase, onlyInHead } = compare(base, head);
    expect(onlyInBase).toEqual(['leader-crash', 'steady write']);
    expect(onlyInHead).toEqual(['actor/ask']);
  });

  test('answers that became wrong are a reason of their own, and how quickly they came says nothing', () => {
    const [base, head] = [sample(), sample()];
    const scenario = head.scenarios[0] as ScenarioResult;
    scenario.verdicts.correct = 'violated';
    Object.assign(scenario.checks[0] as object, { verdict: 'violated', reason: '3 lost writes' });
    const comparison = compare(base, head);
    expect(comparison.exit).toEqual({
      code: 95,
      reasons: [`${scenario.name}: correctness was valid and is violated: 3 lost writes`],
    });
    const ofScenario = comparison.measurements.filter(({ kind, name }) => kind === 'scenario' && name === scenario.name);
    expect(new Set(ofScenario.map(({ verdict, reason }) => `${verdict}: ${reason}`))).toEqual(
      new Set(['incomparable: responses were wrong in HEAD']),
    );
    expect(compare(head, base).exit).toEqual({ code: 0, reasons: [] });
    expect(compare(head, base).correctness).toMatchObject([{ base: 'violated', head: 'valid' }]);
    expect(compare(head, head).exit).toEqual({
      code: 95,
      reasons: [`${scenario.name}: correctness is violated in both results: 3 lost writes`],
    });
    expect(compare({ ...base, scenarios: [] }, head).exit.code).toBe(95);
    expect(comparisonSchema.parse(JSON.parse(JSON.stringify(comparison)))).toEqual(comparison);
  });

  test('a scenario that ran twice is compared one by one', () => {
    const [base, head] = [sample(), sample()];
    base.scenarios.push(structuredClone(base.scenarios[0] as ScenarioResult));
    expect(compare(base, head).onlyInBase).toEqual(['steady (2)']);
  });
});

describe('deterministic counts', () => {
  const counting = (counted: Record<string, number>, operations = 100): Run => {
    const benchmark: Microbenchmark = {
      id: 'raft/propose',
      status: 'ok',
      samples: 0,
      operationsPerSample: 1,
      counts: { operations, counted },
    };
    return emptyRun({ microbenchmarks: [benchmark] });
  };

  test('one more in a hundred operations is a regression', () => {
    const { counts, exit } = compare(counting({ messages: 400, appends: 300 }), counting({ messages: 401, appends: 300 }));
    expect(counts.map(({ count, verdict }) => [count, verdict])).toEqual([
      ['messages', 'more'],
      ['appends', 'same'],
    ]);
    expect(exit).toEqual({ code: 94, reasons: ['raft/propose: 4 messages per operation became 4.01'] });
  });

  test('fewer, as many, and as many of more operations are none', () => {
    expect(compare(counting({ messages: 400 }), counting({ messages: 399 })).counts[0]?.verdict).toBe('fewer');
    const same = compare(counting({ messages: 1 }, 3), counting({ messages: 2 }, 6));
    expect([same.counts[0]?.verdict, same.exit.code]).toEqual(['same', 0]);
  });

  test('what only one counts is listed', () => {
    const { counts, onlyInBase, onlyInHead } = compare(
      counting({ messages: 4, appends: 3 }),
      counting({ messages: 4, bytes: 9 }),
    );
    expect(counts.map(({ count }) => count)).toEqual(['messages']);
    expect([onlyInBase, onlyInHead]).toEqual([['raft/propose appends'], ['raft/propose bytes']]);
  });

  test('they are compared whatever the machine, and allocated bytes, which vary, never gate', () => {
    const [base, head] = [counting({ messages: 4 }), counting({ messages: 5 })];
    head.environment = { ...head.environment, cpuModel: 'Other' };
    Object.assign(base.microbenchmarks[0] as object, { heapBytesPerOperation: 100 });
    Object.assign(head.microbenchmarks[0] as object, { heapBytesPerOperation: 900 });
    expect(compare(base, head)).toMatchObject({ exit: { code: 94 }, allocations: [{ base: 100, head: 900 }] });
    Object.assign(head.microbenchmarks[0]?.counts as object, { counted: { messages: 4 } });
    expect(compare(base, head).exit.code).toBe(0);
  });
});
