import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { windtunnelHere } from '../../../cli/testing/windtunnel.ts';
import { getReady } from '../micro/ready-benchmark.ts';
import { comparisonSchema } from '../../result/documents/comparison.ts';
import { trendsSchema } from '../../result/documents/trends.ts';
import { findPrintedFailure, formatAdvice, readFigures, whyNotTimed } from './figures.ts';
import { scaleOf } from './units.ts';

const pathOf = (name: string) => join(import.meta.dirname, 'testdata', name);
const recorded = (name: string) => readFileSync(pathOf(name), 'utf8');
const valuesOf = (text: string) => Object.fromEntries(readFigures(text, 'x')?.figures.map(({ id, value }) => [id, value]) ?? []);

describe('output of the real programs', () => {
  test('go 1.26: packages, -count, sub-benchmarks, and one that prints', () => {
    const text = recorded('go.txt');
    expect(valuesOf(text)).toMatchObject({
      'example.com/shop/a/Copy/size-64': 44.73,
      'example.com/shop/a/Copy/size-64 B/s': 1_430.94e6,
      'example.com/shop/a/Copy/size-4096 B/op': 4_096,
      'example.com/shop/a/Copy/size-4096 allocs/op': 1,
      'example.com/shop/a/Chatty': 154.3,
      'example.com/shop/b/Copy': 2.634,
    });
    expect(readFigures(text, 'x')).toMatchObject({
      cpu: 'AMD EPYC',
      figures: { length: 14 },
      skipped: [{ id: 'example.com/shop/a/Chatty hits/op', reason: expect.stringContaining('Unit hits/op better=lower') }],
    });
  });

  test('Criterion 0.8, in a second run: a long name, a group, and no line about a change', () => {
    const text = recorded('criterion.txt');
    expect(valuesOf(text)).toEqual({
      'sum 100': expect.closeTo(18_276),
      'a name that is too long for the first column': 397.96,
      'sizes/sum/1000': expect.closeTo(184_190),
      'sizes/sum/200000': expect.closeTo(25_672_000),
    });
    const { figures } = readFigures('a time:   [900.00 ns 1.0000 µs 1.5000 µs]', 'x') ?? {};
    expect(figures).toMatchObject([{ value: 1_000, interval95: [900, 1_500] }]);
  });

  test('libtest 1.95 with -q: the mark of an ignored test stands before the first benchmark', () => {
    expect(Object.keys(valuesOf(recorded('libtest-quiet.txt')))).toEqual(['tests::copy', 'tests::sum']);
  });

  test('JMH 1.37 ends with 0 after a benchmark threw', () => {
    expect(findPrintedFailure(recorded('jmh-failure.txt'))).toBe(
      'shop.Total.sum (size = 100) failed: java.lang.ArrayIndexOutOfBoundsException: Index 100 out of bounds for length 100',
    );
    expect(findPrintedFailure(recorded('jmh-table.txt'))).toBeUndefined();
    expect(findPrintedFailure('<failure> of another program')).toBeUndefined();
  });

  test('Google Benchmark writes numbers that are not finite without quotes', () => {
    const json = (time: string) => `{ "context": {}, "benchmarks": [
      { "name": "BM_NaN/\\": NaN,", "real_time": ${time}, "items_per_second": Infinity, "misses": -Infinity },
      { "name": "BM_b", "real_time": 2 },
      { "name": "BM_b_cv", "run_name": "BM_b", "aggregate_name": "cv", "real_time": NaN, "bytes_per_second": NaN } ] }`;
    expect(valuesOf(json('5'))).toEqual({ 'BM_NaN/": NaN,': 5, BM_b: 2 });
    expect(() => valuesOf(json('NaN'))).toThrow('is not a finite number');
  });

  test('libtest 1.95: thousands, an ignored test, and one name in two targets', () => {
    expect(valuesOf(recorded('libtest.txt'))).toEqual({
      'tests::copy': 157.38,
      'tests::sum': 3_487.69,
      'json/parse': 2.24,
      'xml/parse': 2.24,
    });
  });

  test('JMH 1.37: all four modes, parameters, and the allocation of -prof gc', () => {
    const values = valuesOf(recorded('jmh.json'));
    expect(Object.keys(values)).toHaveLength(10);
    // JMH's own medians, from `scorePercentiles`. The mode 'sample' has only its score.
    expect(values).toMatchObject({
      'shop.Total.copy/thrpt ops/s': expect.closeTo(268_154.3, 1),
      'shop.Total.copy/thrpt B/op': expect.closeTo(1_042.52),
      'shop.Total.sum/size=10/avgt': expect.closeTo(104.82),
      'shop.Total.sum/size=1000/avgt': expect.closeTo(3_100.02),
      'shop.Total.copy/sample': expect.closeTo(3_403.16),
      'shop.Total.copy/ss': expect.closeTo(3_877),
    });
    expect(readFigures(recorded('jmh.json'), 'x')?.figures[0]).toMatchObject({ unit: 'per second', better: 'higher' });
  });

  test('Google Benchmark 1.7: arguments, a rate, repetitions, aggregates alone, and a complexity', () => {
    expect(valuesOf(recorded('google-benchmark.json'))).toEqual({
      'BM_Copy/64': expect.closeTo(8.9),
      'BM_Copy/64 B/s': expect.closeTo(6.7177 * 2 ** 30, -6),
      'BM_Copy/4096': expect.closeTo(1_524, 0),
      'BM_Copy/4096 B/s': expect.closeTo(2.51059 * 2 ** 30, -6),
      'BM_Sum/repeats:3': expect.closeTo(3_270, -1),
      'BM_Brief/repeats:3': expect.closeTo(0.372, 3),
    });
  });

  test.each([
    ['jmh-table.txt', '-rf json'],
    ['google-benchmark-table.txt', '--benchmark_out'],
  ])('%s gets the advice to add %s', (name, flag) => {
    expect([readFigures(recorded(name), 'x'), formatAdvice(recorded(name))]).toEqual([undefined, expect.stringContaining(flag)]);
  });

  test('go test -json', () => {
    expect(valuesOf(recorded('go-events.txt'))).toEqual({ 'example.com/shop/b/Copy': 1.302 });
  });

  test('pytest-benchmark 5.3: the medians of its own table', () => {
    expect(valuesOf(recorded('pytest-benchmark.json'))).toEqual({
      'test_total.py::test_total[10]': expect.closeTo(161.2),
      'test_total.py::test_total[1000]': expect.closeTo(13_098.4),
    });
  });

  test('hyperfine 1.15, with a parameter', () => {
    expect(valuesOf(recorded('hyperfine.json'))).toEqual({
      'sleep 0.01': expect.closeTo(632_393_834),
      'sleep 0.02': expect.closeTo(480_063_796),
    });
  });
});

test.each([
  ['ns/op', 'ns', 1, 'lower', ''],
  ['µs', 'ns', 1e3, 'lower', ''],
  ['sec/op', 'ns', 1e9, 'lower', ''],
  ['p99-ms', 'ns', 1e6, 'lower', 'p99'],
  ['MB/s', 'per second', 1e6, 'higher', 'B/s'],
  ['KiB/s', 'per second', 1_024, 'higher', 'B/s'],
  ['ops/sec', 'per second', 1, 'higher', 'ops/s'],
  ['B/op', 'bytes', 1, 'lower', 'B/op'],
  ['allocs/op', 'per operation', 1, 'lower', 'allocs/op'],
  ['hits/op', 'per operation', 1, undefined, 'hits/op'],
])('the unit %s', (name, unit, factor, better, label) => {
  expect(scaleOf(name)).toMatchObject({ unit, factor, better, label });
});

test.each([
  [
    ['A-8', 'B/size-10-8'],
    ['A', 'B/size-10'],
  ],
  [
    ['A', 'B/size-10', 'B/size-20'],
    ['A', 'B/size-10', 'B/size-20'],
  ],
  [
    ['A', 'A-2', 'A-4'],
    ['A', 'A-2', 'A-4'],
  ],
])("Go's names %j are %j", (names, ids) => {
  expect(Object.keys(valuesOf(names.map((name) => `Benchmark${name} 1 5 ns/op`).join('\r\n')))).toEqual(ids);
});

const running = (target: string, digit: string) =>
  `  Running benches/${target}.rs (target/release/deps/${target}-${digit.repeat(16)})\n`;
const parse = (ns: number) => `parse   time:   [${ns} ns ${ns} ns ${ns} ns]\n`;

test("cargo's targets tell equal names apart, and a target that ran twice has two samples", () => {
  const json = running('json', 'a');
  expect(valuesOf(json + parse(10) + running('xml', 'b') + parse(900))).toEqual({ 'json/parse': 10, 'xml/parse': 900 });
  expect(valuesOf(json + parse(10) + json + parse(20))).toEqual({ parse: 15 });
});

describe('hyperfine 2', () => {
  const timed = (command: string, seconds: number[], more: object = {}, code = 0): object => ({
    command,
    measurements: seconds.map((value) => ({ time_wall_clock: { value, unit: 'second' }, exit_code: code })),
    ...more,
  });
  const exported = (results: object[], version = 2): string => JSON.stringify({ schema_version: version, results });

  test('the median of the wall times is read, under the name and the parameters of version 1', () => {
    const sized = (value: string): object => ({ parameters: { size: { value } } });
    const results = [timed('./a', [3, 1, 2], { name: 'start' }), timed('./b', [1], sized('1')), timed('./b', [4], sized('9'))];
    expect(valuesOf(exported(results))).toEqual({ start: 2e9, './b size=1': 1e9, './b size=9': 4e9 });
  });

  test('a failed run and an unknown version are refused', () => {
    expect(() => valuesOf(exported([timed('./a', [1], {}, 1)]))).toThrow("'./a' failed while it was timed");
    expect(() => valuesOf(exported([timed('./a', [1])], 3))).toThrow('schema_version');
  });
});

test("libtest's format is read in any unit, and less is better", () => {
  const text = 'test parse ... bench: 1,200 ns/iter (+/- 9)\ntest digest ... bench: 3100 cycles/iter (+/- 11)\n';
  expect(readFigures(text, 'x')?.figures).toMatchObject([
    { id: 'parse', value: 1_200 },
    { id: 'digest cycles/iter', value: 3_100, better: 'lower' },
  ]);
});

test.each([
  ['test a ... bench: 12 ns/iter (+/- 1)\ntest b ... warming up', 'bench: 15 ns/iter (+/- 1)'],
  ['test a ... bench: 12 ns/iter (+/- 1)', 'test b ... bench: NaN ns/iter (+/- 1)'],
  ['a time: [1.0 ns 1.1 ns 1.2 ns]', 'b time: [1e3 cycles 2e3 cycles 3e3 cycles]'],
  ['BenchmarkA 10 12 ns/op', 'BenchmarkB 10 12 ns/op done'],
  ['BenchmarkA 10 12 ns/op', '[b] BenchmarkB 10 12 ns/op'],
])('after %j, the result %j is refused and not skipped', (readable, line) => {
  expect(() => valuesOf(`${readable}\n${line}\n`)).toThrow(`the result '${line}' cannot be read`);
});

test("hyperfine's parameters tell equal commands apart", () => {
  const results = ['1', '2'].map((size) => ({ command: 'a', median: Number(size), parameters: { size } }));
  expect(valuesOf(JSON.stringify({ results }))).toEqual({ 'a size=1': 1e9, 'a size=2': 2e9 });
});

test('a benchmark of Go may print without a line break', () => {
  expect(valuesOf('BenchmarkA-2 \tready 3...    1000\t 5 ns/op\t 8 B/op')).toEqual({ A: 5, 'A B/op': 8 });
});

test('a line of Go says which direction is better', () => {
  const { figures } = readFigures('Unit hits/op assume=exact better=higher\nBenchmarkA 1 5 hits/op', 'x') ?? {};
  expect(figures).toMatchObject([{ id: 'A hits/op', better: 'higher', value: 5 }]);
});

test('plain JSON has one value or several, in any multiple of a unit', () => {
  const entries = [
    { name: 'a', unit: 'ms', value: [1, 9] },
    { name: 'a', unit: 'us', value: 2_000 },
    { name: 'b', unit: 'hits', value: 0.5, better: 'higher' },
  ];
  expect(valuesOf(JSON.stringify(entries))).toEqual({ a: 2e6, 'b hits': 0.5 });
});

test.each([
  ['[{"name":"a","unit":"hits","value":1}]', /needs "better"/],
  ['[{"name":"a","unit":"ms","value":"1,5"}]', /\[0\]\.value: expected a number/],
  ['[{"name":"a","unit":"ms","value":-1}]', /negative/],
  ['[{"name":"a","unit":"ms","val', /cut off/],
  [parse(10) + parse(900), /several benchmarks have the name 'parse': add 2>&1/],
  [running('all', 'a') + parse(10) + running('all', 'b') + parse(900), /two targets named 'all' have a benchmark 'parse'/],
  ['{"context":{},"benchmarks":[{"name":"a","error_occurred":true,"error_message":"no input"}]}', /'a' failed: no input/],
  ['{"context":{},"benchmarks":[{"name":"a","family_index":0},{"name":"a","family_index":1}]}', /have the name 'a'/],
  ['[{"benchmark":"a","mode":"ss","primaryMetric":{"score":"NaN","scoreUnit":"s/op"}}]', /not finite/],
  ['BenchmarkA 1 NaN ns/op', /not finite/],
  ['BenchmarkA 1 5 ns/op\n--- FAIL: BenchmarkB\nFAIL', /failed: --- FAIL: BenchmarkB/],
  ['{"results":[{"command":"a","median":1,"exit_codes":[0,1]}]}', /'a' failed while it was timed/],
  ['{"results":[{"command":"go test -bench .","median":1}]}', /for a fixed time/],
])('%s is refused', (text, message) => {
  expect(() => readFigures(text, 'x')).toThrow(message);
});

describe('a runner is never timed as a process', () => {
  test.each([
    'go test -run NONE -bench=. ./...',
    './a.test -test.bench .',
    'cargo bench',
    'pytest --benchmark-only',
    'hyperfine ls',
  ])('%s', (command) => {
    expect(whyNotTimed(command)).toContain('gate --command');
  });

  test.each(['go test ./...', 'cargo bench --no-run', 'pytest --benchmark-skip', 'hyperfine --version'])(
    '%s is no runner',
    (command) => {
      expect(whyNotTimed(command)).toBeUndefined();
    },
  );

  test.each(['go.txt', 'criterion.txt', 'pytest-table.txt', 'hyperfine-table.txt', 'libtest.txt', 'jmh-table.txt'])(
    'nor is a script that prints %s',
    async (name) => {
      await expect(getReady({ name: 'a', kind: 'process', command: ['cat', pathOf(name)] })).rejects.toThrow(/for a fixed time/);
    },
  );
});

describe('recorded files', () => {
  function saved(files: Record<string, string | Buffer>): string[] {
    const folder = mkdtempSync(join(tmpdir(), 'foreign-test-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    return Object.entries(files).map(([name, content]) => {
      writeFileSync(join(folder, name), content);
      return join(folder, name);
    });
  }
  const goText = (ns: number) => `BenchmarkA-2 1 ${ns} ns/op ${1_000 / ns} MB/s ${ns} B/op\n`.repeat(6);

  test('are compared in the direction of each figure, also as PowerShell saves them', async () => {
    const files = saved({ old: goText(10), new: Buffer.from(`\uFEFF${goText(40)}BenchmarkB-2 1 1 ns/op`, 'utf16le') });
    const { out } = await windtunnelHere('compare', ...files, '--format', 'json');
    expect(comparisonSchema.parse(JSON.parse(out))).toMatchObject({
      measurements: [
        { name: 'A', metric: 'median', ratio: 4, verdict: 'slower' },
        { name: 'A', metric: 'B/s', ratio: 0.25, verdict: 'slower' },
      ],
      allocations: [{ benchmark: 'A', base: 10, head: 40 }],
      onlyInHead: ['B'],
    });
  });

  test.each([
    ['A/size-1024', 'BenchmarkA/size-1024 1 10 ns/op', 'BenchmarkA/size-1024 1 30 ns/op\nBenchmarkA/size-8 1 5 ns/op'],
    ['json/parse', running('json', 'a') + parse(10), running('json', 'b') + parse(30) + running('xml', 'c') + parse(5)],
  ])('keep %s together when it gets a neighbour', async (name, old, now) => {
    const files = saved({ '2026-11-22.txt': old, '2026-11-23.txt': now });
    const compared = await windtunnelHere('compare', ...files, '--format', 'json');
    expect(JSON.parse(compared.out)).toMatchObject({ measurements: [{ name, ratio: 3 }], onlyInBase: [] });
    const { series } = trendsSchema.parse(JSON.parse((await windtunnelHere('history', ...files, '--format', 'json')).out));
    expect(series[0]).toMatchObject({ metric: name, points: [{ value: 10 }, { value: 30 }] });
  });

  test.each(['compare', 'history'])("have Go's rates in MB/s in the text of %s", async (command) => {
    const { out } = await windtunnelHere(command, ...saved({ '2026-11-22.txt': goText(10), '2026-11-23.txt': goText(40) }));
    expect(out).toMatch(/A B\/s .* 25 MB\/s/);
  });

  test('make a history in the order of the dates in their names, which lists a bad one', async () => {
    const files = saved({ 'a-2026-11-23.txt': goText(20), '20261122T160259Z-eb14d2c.txt': goText(10), 'notes.txt': 'hello' });
    const { out } = await windtunnelHere('history', ...files, '--format', 'json');
    const { series, refused } = trendsSchema.parse(JSON.parse(out));
    expect(series[0]?.points).toMatchObject([
      { value: 10, commit: 'eb14d2c', startedAt: '2026-11-22T16:02:59.000Z' },
      { value: 20 },
    ]);
    expect(refused).toMatchObject([{ path: files[2], reason: expect.stringContaining('the formats are Go') }]);
  });
});
