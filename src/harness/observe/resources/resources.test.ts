import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { describe, expect, onTestFinished, test } from 'vitest';
import { parseExposition } from '../metrics/exposition.ts';
import type { MemberResources } from '../../result/parts/members.ts';
import type { ResourceMetric } from '../../scenario/resource-metrics.ts';
import { parseExpression, parseMetric } from '../../scenario/thresholds.ts';
import { usageOf } from '../../systems/docker/container-usage.ts';
import { killFamily, MARK } from '../../systems/members/process-family.ts';
import { FamilyUsage } from './family-usage.ts';
import { resourcesOf, thinned } from './member-resources.ts';
import { ProcessOwners } from './process-owners.ts';
import { reportedUsage } from './reported-usage.ts';
import { resourceFiguresOf } from './resource-figures.ts';
import { UsageSeries } from './usage-series.ts';
import { onLinux } from '../../../runtime/testing/loud-skips.ts';

const isLinux = onLinux('the accounting of child processes');
test.runIf(isLinux)('a family has its orphans, and the time of children that came and went', async () => {
  // `times` is the witness: it prints the time of the shell, then that of its children.
  const script = `(setsid sleep 60 &); echo ready; read a
    sh -c 'i=0; while [ $i -lt 40000 ]; do i=$((i+1)); done; echo half; read b; while [ $i -lt 80000 ]; do i=$((i+1)); done'
    times; read c`;
  const mark = `resources-${process.pid}`;
  const child = spawn('sh', ['-c', script], { env: { ...process.env, [MARK]: mark }, detached: true });
  const family = { root: child.pid, mark };
  onTestFinished(() => killFamily(family));
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const next = async () => String((await lines.next()).value);
  const [owners, usage] = [new ProcessOwners(), new FamilyUsage()];
  const read = () => usage.read(owners.find(new Map([['api', family]])).get('api') ?? []);

  await next();
  expect(read()).toMatchObject({ processes: 2, threads: 2 });
  child.stdin.write('\n');
  await next();
  expect(read()?.processes).toBe(3);
  child.stdin.write('\n');
  const printed = `${await next()} ${await next()}`;
  const seconds = [...printed.matchAll(/m([\d.]+)s/g)].reduce((sum, [, each]) => sum + Number(each), 0);
  expect(seconds).toBeGreaterThan(0);
  expect(Math.abs((read()?.cpuSeconds ?? NaN) - seconds)).toBeLessThan(0.025);

  killFamily(family);
  await once(child, 'close');
  await expect.poll(read).toBeUndefined();
});

test('a restart leaves a gap, and totals go on', () => {
  const series = new UsageSeries('metrics');
  const readings = [10, 10.5, undefined, 0.25, 1.25, 0.1];
  for (const [second, cpuSeconds] of readings.entries()) {
    series.add(5_000 + second * 1_000, cpuSeconds === undefined ? undefined : { cpuSeconds, memoryBytes: second });
    series.add(5_100 + second * 1_000, { cpuSeconds: 99 });
  }
  const [api] = resourcesOf(new Map([['api-1', series]]), [], () => 'api', { startedWallMs: 5_000, durationMs: 5_000 });
  expect(api).toEqual({
    member: 'api-1',
    service: 'api',
    source: 'metrics',
    at: [1_000, 2_000, 3_000, 4_000, 5_000],
    figures: { cpu: [0.5, null, null, 1, null], memoryBytes: [1, null, 3, 4, 5] },
  });
  expect(series.totals.cpuSeconds).toBe(1.5);
});

test('a long run keeps means of rates and peaks of levels', () => {
  const at = Array.from({ length: 1_200 }, (_, second) => (second + 1) * 1_000);
  const values = at.map((_, second) => (second % 2 === 0 ? 3 : 1));
  const kept = thinned({ member: 'a', service: 'a', source: 'proc', at, figures: { cpu: values, memoryBytes: values } });
  expect([kept.at.length, kept.at[0], kept.figures.cpu?.[0], kept.figures.memoryBytes?.[0]]).toEqual([600, 2_000, 2, 3]);
});

test("a container's memory leaves out the page cache, in both versions of cgroups", () => {
  const cpu_stats = { cpu_usage: { total_usage: 2e9 } };
  const memory = (stats: Record<string, number>) => usageOf({ cpu_stats, memory_stats: { usage: 900, stats } }, {})?.memoryBytes;
  expect([memory({ anon: 70, file_mapped: 5, file: 800 }), memory({ total_rss: 70, total_mapped_file: 5 }), memory({})]).toEqual([
    75, 75, 900,
  ]);
  const io_service_bytes_recursive = [
    { op: 'Write', value: 3 },
    { op: 'write', value: 4 },
    { op: 'Total', value: 7 },
  ];
  expect(usageOf({ cpu_stats, blkio_stats: { io_service_bytes_recursive } }, {})).toMatchObject({
    cpuSeconds: 2,
    diskWrittenBytes: 7,
    diskReadBytes: 0,
  });
  expect(usageOf({ cpu_stats, blkio_stats: { io_service_bytes_recursive: [] } }, {})?.diskWrittenBytes).toBeUndefined();
  expect(usageOf({ cpu_stats: { cpu_usage: { total_usage: 0 } } }, {})).toBeUndefined();
});

test("a member's own metrics say what it uses", () => {
  const text =
    '# TYPE process_cpu_seconds counter\nprocess_cpu_seconds_total 4.5\nprocess_cpu_seconds_created 1e9\nprocess_open_fds 9\nprocess_max_fds 1024\nprocess_resident_memory_bytes NaN';
  expect(reportedUsage(parseExposition(text))).toEqual({ cpuSeconds: 4.5, openFiles: 9, limits: { openFiles: 1_024 } });
  expect(reportedUsage(parseExposition('orders_total 3'))).toBeUndefined();
});

describe('a threshold', () => {
  const member = (name: string, figures: MemberResources['figures']): MemberResources => ({
    member: name,
    service: name.replace(/-\d/, ''),
    source: 'proc',
    at: [1_000, 2_000, 3_000, 4_000],
    figures,
  });
  const all = [
    member('api-1', { cpu: [1.9, 0.2, 0.4, 0.3], memoryBytes: [0, 100, 300, 500] }),
    member('api-2', { cpu: [1.9, 0.5, null, 0.75], memoryBytes: [9, 9, 9, 9] }),
    member('db', { cpu: [0, 1, 1, 1] }),
  ];
  const phases = [
    { phase: 'warmup', startMs: 0, endMs: 1_000 },
    { phase: 'baseline', startMs: 1_000, endMs: 4_000 },
  ] as const;

  test.each([
    ['cpu', 'max<2', { observed: 1, note: 'of db' }],
    ['cpu{member:api}', 'avg<0.5', { observed: 0.625, note: 'of api-2' }],
    ['cpu{member:api}', 'min>0.1', { observed: 0.2, note: 'of api-1' }],
    ['cpu{member:api-1,phase:warmup}', 'max<1', { observed: 1.9 }],
    ['memory{member:api-1}', 'rate<1', { observed: 200 }],
    [
      'memory{member:web}',
      'max<1',
      {
        note: "there are no resource figures for 'web'; they exist for api-1, api-2, db. Name one of those in the threshold's tag `member`",
      },
    ],
    ['heap', 'max<1', { note: expect.stringContaining('heap of the members is not known') as string }],
  ])('%s %s', (metric, text, expected) => {
    const { name, tags } = parseMetric(metric);
    expect(resourceFiguresOf(all, phases)(name as ResourceMetric, tags, parseExpression(text, name))).toEqual(expected);
  });

  test.each([
    ['memory', 'rate<1', { note: expect.stringContaining("includes a profiler's samples") }],
    ['memory', 'rate<300', { observed: 200 }],
    ['cpu', 'max<0.01', { observed: expect.any(Number) }],
  ])('%s %s of a profiled member', (name, text, expected) => {
    const profiled = all.map((each) => ({ ...each, profiled: true }));
    expect(resourceFiguresOf(profiled, phases)(name, { member: 'api-1' }, parseExpression(text, name))).toEqual(expected);
  });
});

test.each([
  ['# TYPE process_cpu_time_ns_total counter\nprocess_cpu_time_ns_total{application="shop"} 4.5E9', { cpuSeconds: 4.5 }],
  ['process_cpu_time_nanoseconds_total 2e9', { cpuSeconds: 2 }],
  [
    'process_working_set_bytes 8192\nprocess_private_memory_bytes 9999\nprocess_open_handles 7',
    { memoryBytes: 8_192, openFiles: 7 },
  ],
])('the metrics of Micrometer and prometheus-net are read: %s', (text, usage) => {
  expect(reportedUsage(parseExposition(text))).toEqual(usage);
});
