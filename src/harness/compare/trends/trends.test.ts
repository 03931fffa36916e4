import { describe, expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import type { Gate } from '../../result/documents/gate.ts';
import type { Run, ScenarioResult } from '../../result/schema.ts';
import { trendsSchema } from '../../result/documents/trends.ts';
import { emptyRun, recorded, sample } from '../testing/recordings.ts';
import { findRegressions } from './regressions.ts';
import { trendsOf } from './trends.ts';

/** A result for each day, with the benchmark's true median of that day. */
function days(medians: readonly number[], change: (run: Run, day: number) => void = () => {}): Run[] {
  const random = new Random(3);
  return medians.map((median, day) => {
    const run = structuredClone(
      emptyRun({ microbenchmarks: [recorded(random, 'a/b', median * (0.98 + 0.04 * random.float()))] }),
    );
    run.startedAt = new Date(Date.UTC(2026, 0, 1 + day)).toISOString();
    run.id = `day-${day}`;
    change(run, day);
    return run;
  });
}

const step = [...Array.from({ length: 12 }, () => 500), ...Array.from({ length: 12 }, () => 700)];

describe('a series', () => {
  test('has its points by time, a change where its level changes, and the band of its last level', () => {
    const trends = trendsOf(new Random(1).shuffle(days(step)), { refused: [] });
    expect(trendsSchema.parse(JSON.parse(JSON.stringify(trends)))).toEqual(trends);
    const [series] = trends.series;
    expect(series?.points.map(({ id }) => id)).toEqual(step.map((_, day) => `day-${day}`));
    expect(series?.changes).toEqual([{ at: 12, p: 0.001, ratio: expect.closeTo(1.4, 1) }]);
    expect(series?.source).toEqual({ kind: 'microbenchmark', name: 'a/b' });
    expect(series?.band?.points).toBe(12);
    expect(series?.band?.low).toBeGreaterThan(600);
    expect(series?.band?.low).toBeLessThan(700);
    expect(series?.band?.high).toBeGreaterThan(700);
    expect(series?.band?.high).toBeLessThan(800);
  });

  test.each([
    [109, 0],
    [111, 1],
  ])('of a count that steps from 100 to %i has %i regressions at a tolerance of a tenth', (after, expected) => {
    const runs = days(step, (run, day) => {
      const counts = { operations: 1, counted: { frames: day < 12 ? 100 : after }, tolerances: { frames: 0.1 } };
      run.microbenchmarks = [{ id: 'a/b', status: 'ok', samples: 0, operationsPerSample: 0, counts }];
    });
    const { series } = trendsSchema.parse(trendsOf(runs, { refused: [] }));
    expect(series.map(({ metric }) => metric)).toEqual(['a/b frames']);
    expect(findRegressions(series, () => true)).toHaveLength(expected);
  });

  test('is corrected by the yardstick: what a slow machine explains is no change', () => {
    const speed = (factor: number) => ({ arithmetic: factor, allocation: factor, memory: factor, systemCall: factor });
    const runs = days([500, 1_000, 500], (run, day) => {
      const factor = day === 1 ? 2 : 1;
      run.yardstick = { ...speed(factor), version: 1, fsync: factor, loopback: factor };
      for (const benchmark of run.microbenchmarks) benchmark.speed = speed(factor);
    });
    const points = trendsOf(runs, { refused: [] }).series[0]?.points ?? [];
    expect(points.map(({ value }) => Math.round(value / 100))).toEqual([5, 5, 5]);
  });

  test('comes from gates too, unless HEAD was made slower on purpose', () => {
    const gate = (id: string, head: number, more: Partial<Gate> = {}) =>
      ({
        schema: 'windtunnel-gate',
        id,
        startedAt: `2026-01-0${id}T00:00:00.000Z`,
        environment: sample().environment,
        ...more,
        subjects: [
          { id: 'a/b', unit: 'ns', better: 'lower', head },
          { id: 'a/failed', unit: 'ns', better: 'lower' },
        ],
      }) as Gate;
    const injected = gate('3', 900, { injected: { kind: 'work', share: 0.2 } });
    const { series } = trendsOf([gate('2', 600), gate('1', 500), injected], { refused: [] });
    expect(series.map(({ metric, points }) => [metric, points.map(({ value }) => value)])).toEqual([
      ['a/b in gates', [500, 600]],
    ]);
  });

  test('comes from each request of a flow, where it has enough samples', () => {
    const [steady] = sample().scenarios as [ScenarioResult];
    const responseTime = { mean: 30, p50: 20, p95: 80, p99: 90, max: 90 };
    const row = { count: 50, failed: 0, perSecond: 5, okPerSecond: 5, timed: 50, inWarmUp: 0, responseTime };
    steady.requests = [row, { ...row, load: 'buyers', name: 'POST /checkout', fewSamples: ['p99'] }];
    const { series } = trendsOf([emptyRun({ scenarios: [steady] })], { refused: [], metric: 'buyers' });
    expect(series).toMatchObject([{ metric: 'steady buyers POST /checkout p50', unit: 'ms', points: [{ value: 20 }] }]);
  });

  test('with few points has no band and was not looked at', () => {
    const [series] = trendsOf(days([500, 700, 500, 700]), { refused: [] }).series;
    expect(series?.points).toHaveLength(4);
    expect(series).not.toHaveProperty('band');
    expect(series).not.toHaveProperty('changes');
  });

  test('of what is 0 for a while is no trouble', () => {
    const runs = days(step, (run, day) =>
      Object.assign(run.microbenchmarks[0] as object, { heapBytesPerOperation: day < 12 ? 0 : 64 }),
    );
    const heap = trendsOf(runs, { refused: [], metric: 'HEAP' }).series;
    expect(heap.map(({ metric }) => metric)).toEqual(['a/b heap']);
    expect(heap[0]?.changes?.map(({ at }) => at)).toEqual([12]);
    expect(Number.isFinite(heap[0]?.changes?.[0]?.ratio)).toBe(true);
  });
});

describe('what is another series', () => {
  test('another machine', () => {
    const runs = days(step, (run, day) => (run.environment.kernel = day < 12 ? '6.1' : '6.2'));
    const { machines, series, results } = trendsOf(runs, { refused: [] });
    expect(machines.map(({ kernel }) => kernel)).toEqual(['6.1', '6.2']);
    expect(series.map(({ machine, points, changes }) => [machine, points.length, changes])).toEqual([
      [0, 12, []],
      [1, 12, []],
    ]);
    expect(results.filter(({ machine }) => machine === 1)).toHaveLength(12);
  });

  test('a scenario that was configured differently', () => {
    const runs = days([1, 1, 1], (run, day) => {
      const [steady] = sample().scenarios as [ScenarioResult];
      steady.configuration = { rate: day === 1 ? 200 : 500 };
      run.scenarios = [steady];
    });
    const { series } = trendsOf(runs, { refused: [], metric: 'steady successes' });
    expect(series.map(({ variant, points }) => [variant, points.map(({ id }) => id)])).toEqual([
      [1, ['day-0', 'day-2']],
      [2, ['day-1']],
    ]);
  });

  test('an invalid or unfinished scenario is none, and the same result twice is one', () => {
    const [first, second, third] = days([1, 1, 1], (run) => (run.scenarios = sample().scenarios.slice(0, 1))) as [Run, Run, Run];
    first.scenarios[0]?.invalid.push('late');
    (second.scenarios[0] as ScenarioResult).status = 'aborted';
    const trends = trendsOf([first, second, third, structuredClone(third)], { refused: [], metric: 'steady' });
    expect(trends.results).toHaveLength(3);
    for (const { points } of trends.series) expect(points.map(({ id }) => id)).toEqual(['day-2']);
    expect(trends.series.map(({ metric }) => metric)).toContain('steady registers read baseline p99');
  });
});

describe('updates of a machine', () => {
  const patched = days(step, ({ environment }, day) => {
    environment.kernel = `6.11.0-${1012 + Math.floor(day / 9)}-azure`;
    environment.nodeVersion = day < 5 ? 'v24.1.0' : 'v24.2.1';
  });

  test('patches are marked, and do not hide a step', () => {
    const { machines, series } = trendsOf(patched, { refused: [] });
    expect(machines).toMatchObject([{ kernel: '6.11.0-1014-azure', Node: 'v24.2.1' }]);
    expect(series[0]?.changes).toMatchObject([{ at: 12 }]);
    expect(series[0]?.points.flatMap(({ id, machineChanges }) => (machineChanges ? [[id, ...machineChanges]] : []))).toEqual([
      ['day-5', 'Node v24.1.0 to v24.2.1'],
      ['day-9', 'kernel 6.11.0-1012-azure to 6.11.0-1013-azure'],
      ['day-18', 'kernel 6.11.0-1013-azure to 6.11.0-1014-azure'],
    ]);
  });

  test('a name joins different hardware, and separates equal hardware', () => {
    const runs = days([1, 1, 1, 1], ({ environment }, day) => {
      environment.cpuModel = `CPU ${day % 2}`;
      if (day > 0) environment.machineName = day < 3 ? 'runner' : 'laptop';
    });
    const machinesOf = (machine?: string) => trendsOf(runs, { refused: [], machine }).results.map((each) => each.machine);
    expect(machinesOf()).toEqual([0, 1, 1, 2]);
    expect(machinesOf('runner')).toEqual([0, 0, 0, 1]);
  });
});
