import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  ProtobufLogsSerializer,
  JsonLogsSerializer,
  JsonMetricsSerializer,
  ProtobufMetricsSerializer,
} from '@opentelemetry/otlp-transformer';
import { describe, expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { resourceOf } from '../../../telemetry/readable-span.ts';
import { formatFamilies } from '../metrics/exposition.ts';
import { OtlpError } from './otlp-error.ts';
import { MemberSignals } from './member-signals.ts';
import { PushedMetrics } from './pushed-metrics.ts';

const NOW = Date.UTC(2026, 11, 26);
const TIME: [number, number] = [NOW / 1_000 - 1, 0];

function receiver() {
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-signals-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const latest = new Map<string, string[]>();
  const signals = new MemberSignals({
    members: [{ id: 'api-1', service: 'api', hasRoles: false }],
    folder,
    clock: { ...systemClock, wallTime: () => NOW },
    onMetrics: (member, { answer }) =>
      latest.set(
        member,
        'families' in answer
          ? formatFamilies(answer.families, false)
              .split('\n')
              .filter((line) => /^\w/.test(line))
          : [],
      ),
    onNote: () => {},
  });
  return { signals, latest, folder };
}

/** As the SDK holds it. Its types of points are histogram 0, exponential 1, gauge 2, sum 3. */
const metric = (name: string, unit: string, dataPointType: number, value: unknown, more = {}) => ({
  descriptor: { name, unit, description: '', valueType: 1 },
  aggregationTemporality: 1,
  dataPointType,
  dataPoints: [{ startTime: TIME, endTime: TIME, attributes: { 'http.route': '/a' }, value }],
  ...more,
});

describe.each([
  ['protobuf', ProtobufMetricsSerializer, ProtobufLogsSerializer],
  ['json', JsonMetricsSerializer, JsonLogsSerializer],
] as const)("what OpenTelemetry's SDK writes as %s", (format, ofMetrics, ofLogs) => {
  const request = (metrics: object[], attributes: Record<string, string | number> = { 'windtunnel.member': 'api-1' }) =>
    Buffer.from(
      ofMetrics.serializeRequest({
        resource: resourceOf(attributes),
        scopeMetrics: [{ scope: { name: 's' }, metrics }],
      } as never) ?? [],
    );

  test("becomes series with Prometheus's names", () => {
    const { signals, latest } = receiver();
    const positive = { offset: 1, bucketCounts: [1, 2] };
    const metrics = [
      metric('queue.size', '{job}', 2, 0),
      metric('sent', 'By', 3, 7, { isMonotonic: true, descriptor: { name: 'sent', unit: 'By', valueType: 0 } }),
      metric('wait', 's', 0, { count: 6, sum: 2.5, buckets: { boundaries: [0.1, 1], counts: [1, 2, 3] } }),
      metric('size', '', 1, { count: 4, sum: 7, scale: 1, zeroCount: 1, positive, negative: { offset: 0, bucketCounts: [] } }),
    ];
    signals.receive('metrics', request(metrics), format);
    expect(latest.get('api-1')?.filter((line) => !line.startsWith('size_bucket') || /le="[124]"/.test(line))).toEqual([
      'queue_size{http_route="/a"} 0',
      'sent_bytes_total{http_route="/a"} 7',
      'wait_seconds_bucket{http_route="/a",le="0.1"} 1',
      'wait_seconds_bucket{http_route="/a",le="1"} 3',
      'wait_seconds_bucket{http_route="/a",le="+Inf"} 6',
      'wait_seconds_sum{http_route="/a"} 2.5',
      'wait_seconds_count{http_route="/a"} 6',
      'size_bucket{http_route="/a",le="1"} 1',
      'size_bucket{http_route="/a",le="2"} 2',
      'size_bucket{http_route="/a",le="4"} 4',
      'size_sum{http_route="/a"} 7',
      'size_count{http_route="/a"} 4',
    ]);
  });

  test('is added up if it is a delta, kept apart by process, and forgotten when the member ends', () => {
    const { signals, latest } = receiver();
    const send = (pid: number, aggregationTemporality: number) =>
      signals.receive(
        'metrics',
        request([metric('orders', '', 3, 2, { isMonotonic: true, aggregationTemporality })], {
          'service.name': '../shop',
          'process.pid': pid,
        }),
        format,
      );
    for (const pid of [1, 2, 1, 2]) send(pid, pid - 1);
    expect([...latest]).toEqual([
      ['_._shop', ['orders_total{http_route="/a"} 4', 'orders_total{process="2",http_route="/a"} 2']],
    ]);
    signals.exited('_._shop');
    send(1, 0);
    expect(latest.get('_._shop')).toEqual(['orders_total{http_route="/a"} 2']);
  });

  test('becomes lines of a log, at their own times', async () => {
    const { signals, folder } = receiver();
    const attributes = { 'exception.type': 'TypeError', 'exception.message': 'no sku', 'exception.stacktrace': 'at a\nat b' };
    const common = {
      resource: resourceOf({ 'windtunnel.member': 'api-1' }),
      instrumentationScope: { name: 's' },
      hrTime: TIME,
      hrTimeObserved: TIME,
    };
    const records = [
      { ...common, severityNumber: 17, body: 'order failed', attributes },
      { ...common, severityText: 'info', body: { items: 3 }, attributes: {} },
    ];
    signals.receive('logs', Buffer.from(ofLogs.serializeRequest(records as never) ?? []), format);
    await signals.close();
    const lines = ['ERROR order failed: TypeError: no sku', '  at a', '  at b', 'INFO items=3'];
    expect(readFileSync(join(folder, 'api-1.otlp.log'), 'utf8')).toBe(
      lines.map((line) => `2026-12-25T23:59:59.000Z ${line}\n`).join(''),
    );
  });
});

test('a process that falls silent loses its series, and gets the same ones back', () => {
  const metrics = new PushedMetrics();
  const items = [
    { name: 'up', unit: '', gauge: { dataPoints: [{ attributes: new Map(), asInt: 1 }], aggregationTemporality: false } },
  ];
  const send = (pid: string, atMs: number) => {
    metrics.add({ resource: new Map([['process.pid', pid]]), items }, atMs);
    return metrics.families().map(({ samples }) => samples[0]?.labels);
  };
  for (const atMs of [0, 1_000]) for (const pid of ['7', '8']) send(pid, atMs);
  expect([send('7', 9_000), send('8', 9_500)]).toEqual([[''], ['', 'process="2"']]);
  expect([8_999, 9_200].map((wallMs) => metrics.isBehind(wallMs))).toEqual([false, true]);
});

test('a request that is no OTLP is refused with the reason', () => {
  const { signals } = receiver();
  expect(() => signals.receive('metrics', Buffer.from([10, 99, 1]), 'protobuf')).toThrow(OtlpError);
  expect(() => signals.receive('logs', Buffer.from('{"resourceLogs":[{"scopeLogs":7}]}'), 'json')).toThrow(
    /resourceLogs\.0\.scopeLogs/,
  );
});
