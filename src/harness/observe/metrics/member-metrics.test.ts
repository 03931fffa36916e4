import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Observation } from '../../load/statistics/thresholds/threshold-verdicts.ts';
import { parseExpression, parseMetric, type Threshold } from '../../scenario/thresholds.ts';
import { holds } from '../../options/threshold-expression.ts';
import { parseExposition } from './exposition.ts';
import { memberMetrics } from './member-charts.ts';
import { figuresOf, readMemberSeries } from './member-metrics.ts';
import { MetricsRecorder } from './record.ts';
import { NODE_JOB } from './run-metrics.ts';
import { resourcesOf } from '../resources/member-resources.ts';
import { runtimeFigures } from './runtime-figures.ts';

const STARTED = 1_000_000;
const PHASES = [
  { phase: 'warmup', startMs: 0, endMs: 1_000 },
  { phase: 'baseline', startMs: 1_000, endMs: 3_000 },
  { phase: 'fault', startMs: 3_000, endMs: 5_000 },
] as const;

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-members-'));
});
afterEach(() => rmSync(folder, { recursive: true, force: true }));

/** An exposition, undefined for a failed scrape, or an answer at another time. */
type Answer = string | undefined | { readonly atMs: number; readonly text: string };

interface Run {
  /** For each 'job/member', its answers at these times: see SCRAPED_AT. */
  readonly [member: string]: readonly Answer[];
}

/** One scrape before the load, five during it, and one after it. */
const SCRAPED_AT = [-5, 500, 1_500, 2_500, 3_500, 4_500, 5_020];

/** @param downtime from and to when the harness knows that the first member was down */
async function recorded(run: Run, thresholds: readonly Threshold[], downtime: readonly number[] = []) {
  const path = join(folder, 'metrics.jsonl');
  const recorder = new MetricsRecorder(path);
  const targets = Object.entries(run).map(([name, answers]) => {
    const [job = '', instance = ''] = name.split('/');
    const target = recorder.addTarget({ job, instance });
    for (const [at, answer] of answers.entries()) {
      const { atMs, text } = typeof answer === 'object' ? answer : { atMs: SCRAPED_AT[at] ?? NaN, text: answer };
      recorder.scraped(
        target,
        STARTED + atMs,
        text === undefined ? { problem: 'HTTP 429' } : { families: parseExposition(text), tookMs: 1 },
      );
    }
    return { job, instance };
  });
  for (const [at, ms] of downtime.entries()) recorder.lived(0, at === 0 ? 'exited' : 'started', STARTED + ms);
  await recorder.close();
  return readMemberSeries(path, targets, thresholds, STARTED);
}

/** @param tags and `text` make a threshold: 'metric{name:TAGS}': [TEXT] */
async function judged(run: Run, tags: string, text: string, downtime?: readonly number[]) {
  const own = threshold(`metric{name:${tags}}`, text);
  const figures = figuresOf(await recorded(run, [own], downtime), PHASES);
  const { undecided, ...rest } = figures(own.selector.tags, own.expression.aggregation, own.expression) as Observation;
  const hasPassed = rest.observed !== undefined && holds(rest.observed, own.expression);
  return { verdict: undecided ? 'undecided' : hasPassed ? 'passed' : 'failed', ...rest };
}

/** Answers of one member. null stands for an answer without the series. */
const api = (line: string, ...values: readonly (number | string | null | undefined)[]): Run => ({
  'api/api': values.map((value) => (value === undefined ? undefined : `up 1\n${value === null ? '' : `${line} ${value}\n`}`)),
});
const ERRORS = '# TYPE errors_total counter\nerrors_total{code="500"}';
const QUEUE = '# TYPE queue gauge\nqueue';
const _ = undefined;

const requests = (count: number, waiting = 0) =>
  `# TYPE requests_total counter\nrequests_total{path="/a",code="200"} ${count}\n# TYPE waiting gauge\nwaiting ${waiting}\nstill 7\nprocess_cpu ${count}\n`;

function threshold(metric: string, text: string): Threshold {
  const selector = parseMetric(metric);
  return {
    metric,
    threshold: text,
    selector,
    expression: parseExpression(text, selector.name),
    abortOnFail: false,
    delayAbortEvalMs: 0,
  };
}

describe('counters', () => {
  test("a scrape that is a little late for a fault's start does not add the second before it", async () => {
    const answers = [-5, 2_000, 3_030, 4_000, 5_000].map((atMs, at) => ({ atMs, text: requests(10 * at) }));
    expect(await judged({ 'api/api': answers }, 'requests_total,phase:fault', 'count>0')).toMatchObject({ observed: 20 });
  });

  test.each([
    ['a new series counts from zero', [null, null, null, 7, 7, 7, 7], 7],
    ['what was there before the load does not count', [40, 40, 40, 40, 40, 40, 40], 0],
    ['the first requests count, in the warm-up too', [40, 43, 43, 43, 43, 43, 43], 3],
    ['the last scrape counts', [0, 0, 0, 0, 0, 0, 5], 5],
    ['the total across a gap is known', [0, 1, _, _, 4, 4, 4], 4],
  ])('%s', async (_name, values, observed) => {
    const verdict = observed === 0 ? 'passed' : 'failed';
    expect(await judged(api(ERRORS, ...values), 'errors_total,code:500', 'count==0')).toEqual({ verdict, observed });
  });

  test('5xx stands for every status of its class, as in errors{code:5xx}', async () => {
    const run = api(ERRORS, 0, 0, 1, 1, 1, 1, 1);
    expect(await judged(run, 'errors_total,code:5xx', 'count==0')).toEqual({ verdict: 'failed', observed: 1 });
    expect(await judged(run, 'errors_total,code:4xx', 'count==0')).toMatchObject({ verdict: 'passed', observed: 0 });
  });

  test.each([
    ['errors_total,code:503', 'count==0', 'the metric errors_total never had these labels, so it counts as 0'],
    ['retries_total', 'max==0', 'no member reported retries_total, so it counts as 0'],
  ])('an absent series is zero, and gets no tick: %s', async (tags, threshold, note) => {
    const result = await judged(api(ERRORS, 0, 0, 1, 1, 1, 1, 1), tags, threshold);
    expect(result).toEqual({ verdict: 'passed', observed: 0, unsampled: true, note: expect.stringContaining(note) });
  });

  test('a misspelt value of a label does not count as zero', async () => {
    expect(
      await judged(api('errors_total{kind="timeout"}', 0, 0, 1, 1, 1, 1, 1), 'errors_total,kind:timout', 'count==0'),
    ).toEqual({
      verdict: 'undecided',
      note: 'no series of errors_total has kind:timout: write kind:timeout',
    });
  });

  test.each([
    ['errors', 'failed', 'no member has errors: write errors_total'],
    ['erors_total', 'failed', 'no member has erors_total: write errors_total'],
    ['error', 'failed', 'no member has error: write errors_total'],
    ['errors_total,member:apu', 'failed', "no service with metrics is called 'apu'; choose one of api"],
    ['errors_total,status:500', 'undecided', "no series of errors_total has the label 'status'; its labels: code"],
  ])('what cannot match does not pass: %s', async (tags, verdict, note) => {
    expect(await judged(api(ERRORS, 0, 0, 1, 1, 1, 1, 1), tags, 'count==0')).toEqual({ verdict, note });
  });

  test.each([
    ['never answered', [_, _, _, _, _, _, _], 'no metrics were read from api: HTTP 429'],
    ['did not answer at the end', [0, 0, 0, 0, 0, 0, _], 'no metrics were read from api after 4.5s: HTTP 429'],
    ['did not answer at the start', [_, 3, 3, 3, 3, 3, 3], 'api was first scraped at 500ms: HTTP 429'],
    ['has a record that is cut', [0, 0, 0], 'no metrics were read from api after 1.5s: no later metrics were recorded'],
    ['gave no number', [0, 0, 0, 0, 0, 0, 'NaN'], 'a metric of api was reset, or had no value, before 5.0s'],
  ])('if the member %s, only a lower bound is known', async (_name, values, note) => {
    const run = api(ERRORS, ...values);
    const bound = { observed: 0, bound: 'at least' };
    expect(await judged(run, 'errors_total', 'count==0')).toEqual({ verdict: 'undecided', ...bound, note });
    expect(await judged(run, 'errors_total', 'count>=0')).toMatchObject({ verdict: 'passed', ...bound });
  });

  test('a missing record leaves thresholds undecided', async () => {
    const own = threshold('metric{name:errors_total}', 'count==0');
    const all = await readMemberSeries(join(folder, 'none'), [{ instance: 'n1' }], [own], STARTED);
    expect(figuresOf(all, PHASES)(own.selector.tags, own.expression.aggregation, own.expression)).toMatchObject({
      undecided: true,
    });
  });

  const beside = (other: string, ...values: readonly (readonly [number, number])[]): Run => ({
    'api/api': values.map(([errors, value]) => `${ERRORS} ${errors}\n${other} ${value}\n`),
  });
  const [old, young] = [
    [3, 900],
    [5, 1_003],
  ] as const;

  test.each([
    ['the counter falls', api(ERRORS, 0, 3, 6, 2, 2, 2, 2), []],
    ['the harness knows it', api(ERRORS, 0, 3, 3, 5, 5, 5, 5), [1_600, 1_900]],
    ['the start time changes', beside('process_start_time_seconds', [0, 900], old, old, young, young, young, young), []],
    [
      'another counter falls',
      beside('# TYPE b_total counter\nb_total', [0, 9], [3, 9], [3, 9], [5, 1], [5, 1], [5, 1], [5, 1]),
      [],
    ],
    ['the series comes later in the new process', api(ERRORS, 0, 3, 3, _, null, 5, 5), [1_600, 2_900]],
  ])('a restart is known if %s, and may have lost counts', async (_name, run, downtime) => {
    const bound = { observed: 8, bound: 'at least' };
    expect(await judged(run, 'errors_total', 'count<8', downtime)).toMatchObject({ verdict: 'failed', ...bound });
    expect(await judged(run, 'errors_total', 'count>=8', downtime)).toMatchObject({ verdict: 'passed', ...bound });
    expect(await judged(run, 'errors_total', 'count<100', downtime)).toMatchObject({ verdict: 'undecided', ...bound });
  });

  test('a restart does not concern other phases, or a service that lacks the metric', async () => {
    const run = api(ERRORS, 0, 0, 0, 0, 0, 0, 0);
    expect(await judged(run, 'errors_total,phase:fault', 'count==0', [1_600, 1_900])).toEqual({ verdict: 'passed', observed: 0 });
    const both = { 'db/db': SCRAPED_AT.map(() => 'up 1\n'), ...run };
    expect(await judged(both, 'errors_total', 'count==0', [1_600, 1_900])).toEqual({ verdict: 'passed', observed: 0 });
  });

  test('a start time that wavers is no restart, and a new _created time may be one', async () => {
    const values = SCRAPED_AT.map((_ms, at) => [3, at < 3 ? 900 : 901] as const);
    const count = (other: string) => judged(beside(other, ...values), 'errors_total', 'count==0');
    expect(await count('process_start_time_seconds')).toEqual({ verdict: 'passed', observed: 0 });
    expect(await count('errors_created{code="500"}')).toMatchObject({ verdict: 'undecided', observed: 0 });
  });

  test('growth across the edge of a phase may belong to either side, unless there is a scrape at the edge', async () => {
    const run = api(ERRORS, 0, 0, 0, 0, 6, 6, 6);
    expect(await judged(run, 'errors_total,phase:baseline', 'count==0')).toMatchObject({ verdict: 'undecided', observed: 0 });
    expect(await judged(run, 'errors_total,phase:fault', 'rate<4')).toEqual({ verdict: 'passed', observed: 3 });
    const atEdge = { 'api/api': run['api/api']?.with(3, { atMs: 3_002, text: `${ERRORS} 0\n` }) ?? [] };
    expect(await judged(atEdge, 'errors_total,phase:baseline', 'count==0')).toEqual({ verdict: 'passed', observed: 0 });
    expect(await judged(atEdge, 'errors_total,phase:fault', 'count==6')).toEqual({ verdict: 'passed', observed: 6 });
  });

  test('labels match by their meaning, in any order', async () => {
    const labels = (at: number) => (at % 2 === 0 ? 'le="1.0",path="a\\\\b"' : 'path = "a\\\\b" , le="1.0",');
    const run = { 'api/api': SCRAPED_AT.map((_ms, at) => `s_bucket{${labels(at)}} ${100 + at}\n`) };
    expect(await judged(run, 's_bucket,le:1,path:a\\b', 'count==6')).toEqual({ verdict: 'passed', observed: 6 });
  });

  test('secrets in labels are not recorded, and their series stay apart', async () => {
    const text = (at: number) => `a_total{url="/?token=abc123"} ${at}\na_total{url="/?token=def456"} ${10 * at}\n`;
    const run = { 'api/api': SCRAPED_AT.map((_ms, at) => text(at)) };
    expect(await judged(run, 'a_total,url:/?token=abc123', 'count==6')).toEqual({ verdict: 'passed', observed: 6 });
    expect(readFileSync(join(folder, 'metrics.jsonl'), 'utf8')).not.toMatch(/abc123|def456/);
  });
});

describe('gauges', () => {
  test('have all samples after the warm-up, the last scrape included', async () => {
    const run = api(QUEUE, 99, 90, 5, 1, 'NaN', 5, 9);
    const observed = async (tags: string, text: string) => (await judged(run, tags, text)).observed;
    expect(await observed('queue', 'max<1')).toBe(9);
    expect(await observed('queue', 'min<1')).toBe(1);
    expect(await observed('queue', 'med<1')).toBe(5);
    expect(await observed('queue', 'avg<1')).toBe(5);
    expect(await observed('queue,phase:warmup', 'max<1')).toBe(90);
    expect(await judged(run, 'queu', 'max<1')).toEqual({
      verdict: 'failed',
      note: 'no member has queu: write queue',
    });
  });

  test.each([
    ['max<100', 'undecided'],
    ['max<5', 'failed'],
    ['max>5', 'passed'],
    ['min>0', 'undecided'],
    ['min>1', 'failed'],
    ['avg<100', 'undecided'],
  ])('over a gap, %s is %s', async (text, verdict) => {
    const note = 'the scrape of api at 2.5s failed: HTTP 429';
    expect(await judged(api(QUEUE, 1, 1, 1, _, 9, 1, 1), 'queue', text)).toMatchObject({ verdict, note });
  });

  test('a gap in another phase, or while the member was down, is none', async () => {
    const run = api(QUEUE, 1, 1, 1, _, 9, 1, 1);
    expect(await judged(run, 'queue,phase:fault', 'max<100')).toEqual({ verdict: 'passed', observed: 9 });
    expect(await judged(run, 'queue', 'max<100', [2_000, 3_000])).toEqual({ verdict: 'passed', observed: 9 });
  });

  test('a cut record is a gap, and infinity breaks an upper limit', async () => {
    expect(await judged(api(QUEUE, 1, 1, 1), 'queue', 'max<100')).toMatchObject({ verdict: 'undecided' });
    expect(await judged(api(QUEUE, 1, 1, 1, '+Inf', 1, 1, 1), 'queue', 'max<100')).toMatchObject({ verdict: 'failed' });
  });
});

test('the page shows what changed, and what thresholds name', async () => {
  const run = { 'api/api': [requests(0, 1), requests(0, 1), requests(10, 2), undefined, `${requests(30, 3)}${ERRORS} 4\n`] };
  const shown = async (...thresholds: Threshold[]) => memberMetrics(await recorded(run, thresholds), thresholds);
  const all = await shown();
  expect(all.map(({ name, kind }) => [name, kind])).toEqual([
    ['requests_total', 'per second'],
    ['waiting', 'value'],
    ['errors_total', 'per second'],
    ['process_cpu', 'value'],
  ]);
  expect(all[0]?.at).toEqual([500, 1_500, 2_500, 3_500]);
  expect(all[0]?.series).toEqual([{ member: 'api', labels: 'path="/a",code="200"', values: [0, 10, null, 10] }]);
  expect(all[1]?.series).toEqual([{ member: 'api', values: [1, 2, null, 3] }]);
  expect(all[2]?.series[0]?.values).toEqual([0, 0, null, 2]);
  const named = await shown(threshold('metric{name:still}', 'max<9'), threshold('metric{name:process_cpu}', 'max<9'));
  expect(named.map(({ name }) => name)).toEqual(['still', 'process_cpu', 'requests_total', 'waiting', 'errors_total']);
});

test('a histogram is drawn as its rate and as percentiles of each interval, over all labels', async () => {
  const series = (route: string, fast: number, slow: number) =>
    `wait_seconds_bucket{route="${route}",le="0.1"} ${fast}\nwait_seconds_bucket{route="${route}",le="1.1"} ${fast + slow}\n` +
    `wait_seconds_bucket{route="${route}",le="+Inf"} ${fast + slow}\nwait_seconds_sum{route="${route}"} ${slow}\n` +
    `wait_seconds_count{route="${route}"} ${fast + slow}\n`;
  const answers = [series('a', 500, 0), series('a', 600, 0), series('a', 600, 50) + series('b', 0, 50), series('a', 600, 50)];
  const [percentiles, rate, ...others] = memberMetrics(await recorded({ 'api/api': answers }, []), []);
  expect([percentiles?.name, rate?.name, rate?.kind, others]).toEqual(['wait_seconds', 'wait_seconds_count', 'per second', []]);
  expect(percentiles?.series.map(({ labels, values }) => [labels, ...values.map((value) => value?.toFixed(3))])).toEqual([
    ['quantile="0.5"', '0.050', '0.600', undefined],
    ['quantile="0.99"', '0.099', '1.090', undefined],
  ]);
});

test.each([
  ['go_gc_duration_seconds', 'go_memstats_heap_alloc_bytes 300', 'go'],
  [
    'v8js_gc_duration_seconds',
    'v8js_memory_heap_used_bytes{space="old"} 200\nv8js_memory_heap_used_bytes{space="new"} 100',
    'nodejs',
  ],
  ['jvm_gc_pause_seconds', 'jvm_memory_used_bytes{area="heap"} 300\njvm_memory_used_bytes{area="nonheap"} 77', 'java'],
])('%s and its heap get the common names', async (name, heap, language) => {
  const answers = [0, 0, 1, 2, 2, 2, 2].map((times) => `${name}_sum ${times / 4}\n${name}_count ${times * 5}\n${heap}\n`);
  const [member] = await recorded({ 'api/api': answers }, []);
  expect(member && runtimeFigures(member, [1_000, 2_000, 3_000, 4_000])).toEqual({
    heapBytes: [300, 300, 300, 300],
    gcMsPerSecond: [125, 250, 125, 0],
    gcPauseMs: [50, 50, 50, null],
  });
  const [resources] = resourcesOf(new Map(), [member], () => 'api', { startedWallMs: 0, durationMs: 4_000 });
  expect(resources?.language).toBe(language);
});

async function runtimeOf(metricsAt: (times: number) => string) {
  const [member] = await recorded({ 'api/api': [0, 0, 1, 2, 3, 4].map((times) => `${metricsAt(times)}\n`) }, []);
  return member && runtimeFigures(member, [2_000, 3_000]);
}

test.each([
  ['jvm_gc_pause_sum', 250, 'jvm_memory_used{area="heap"}'],
  ['process_runtime_dotnet_gc_duration_nanoseconds_total', 250e6, 'process_runtime_dotnet_gc_objects_size'],
  ['dotnet_gc_pause_time_seconds_total', 0.25, 'dotnet_gc_last_collection_heap_size_bytes{gc_heap_generation="gen2"}'],
])('%s is read in its own unit', async (name, step, heap) => {
  expect(await runtimeOf((times) => `${name} ${times * step}\n${heap} 300`)).toEqual({
    gcMsPerSecond: [expect.any(Number), 250],
    heapBytes: [300, 300],
  });
});

test.each([
  ['ZGC Cycles', 10],
  ['ZGC Major Cycles', 10],
  ['Shenandoah Cycles', 10],
  ['G1 Concurrent GC', 510],
])('of the time of %s, only pauses count', async (collector, expectedMs) => {
  const line = (name: string, seconds: number) => `jvm_gc_duration_seconds_sum{jvm_gc_name="${name}"} ${seconds}`;
  const figures = await runtimeOf((times) => `${line(collector, times / 2)}\n${line('Pauses', times / 100)}`);
  expect(figures?.gcMsPerSecond?.[1]).toBeCloseTo(expectedMs);
});

test("the share of Go's collector leaves out idle time, and the pool of otelsql is read", async () => {
  const cpu = (times: number) =>
    Object.entries({ gc: 3, user: 1, idle: 9 }).map(
      ([state, each]) => `go_cpu_time_seconds_total{go_cpu_state="${state}"} ${each * times}`,
    );
  const pool = [
    'db_sql_connection_open{status="inuse"} 3',
    'db_sql_connection_open{status="idle"} 1',
    'db_sql_connection_max_open 4',
  ];
  expect(await runtimeOf((times) => [...cpu(times), ...pool].join('\n'))).toEqual({
    gcCpuShare: [0.75, 0.75],
    poolUsed: [3, 3],
    poolLimit: [4, 4],
  });
});

test('of our own nodes there are only the counters, and what thresholds name', async () => {
  const [node] = await recorded({ [`${NODE_JOB}/n1`]: [requests(0), requests(10)] }, [
    threshold('metric{name:waiting}', 'max<1'),
  ]);
  expect(node?.series.map(({ name }) => name)).toEqual(['requests_total', 'waiting']);
});
