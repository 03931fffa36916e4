import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { windtunnelHere } from '../../../cli/testing/windtunnel.ts';
import { getReady } from '../micro/ready-benchmark.ts';
import { comparisonSchema } from '../../result/comparison.ts';
import { trendsSchema } from '../../result/trends.ts';
import { readFigures, whyNotTimed } from './figures.ts';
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

  test.each(['go.txt', 'criterion.txt', 'pytest-table.txt', 'hyperfine-table.txt'])(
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
