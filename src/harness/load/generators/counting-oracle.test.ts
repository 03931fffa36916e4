// Random operations of several generators take the way of a run: batches, the wire, the recorder
// and its listeners. The oracle filters and sorts the list of all operations.

import { deserialize, serialize } from 'node:v8';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { NetworkRecorder } from '../statistics/requests/network-recorder.ts';
import { Recorder } from '../statistics/recorder.ts';
import { HarnessMetrics } from '../../observe/metrics/harness-metrics.ts';
import { LatencyHistogram } from '../../result/statistics/histogram.ts';
import type { Failure, Phase } from '../../result/schema.ts';
import { type EventBatch, EventBatchReader, EventBatchWriter } from './event-batch.ts';

const PHASES: readonly Phase[] = ['warmup', 'baseline', 'fault', 'recovery', 'after'];
const phaseAt = (ms: number) => PHASES[Math.floor(ms / 1_000)] ?? 'after';
const GENERATORS = 5;

const random = new Random(21);
const all = Array.from({ length: 15_000 }, (_, number) => {
  const scheduledMs = number / 3;
  const sentMs = scheduledMs + random.exponential(0.3);
  const atMs = sentMs + random.exponential(random.chance(0.1) ? 50 : 2);
  const outcome = random.chance(0.8) ? 'ok' : random.pick(['fail', 'info'] as const);
  const isCaught = phaseAt(scheduledMs) === 'baseline' && atMs >= 2_000;
  return {
    generator: number % GENERATORS,
    load: random.pick(['a', 'b']),
    operation: random.pick(['GET', 'PUT']),
    outcome,
    phase: isCaught ? 'fault' : phaseAt(scheduledMs),
    code: outcome === 'ok' ? undefined : random.pick(['timeout', 'refused']),
    message: outcome === 'ok' || random.chance(0.5) ? undefined : 'why',
    scheduledMs,
    sentMs,
    atMs,
    exchange: { firstByteMs: atMs - sentMs, bytesSent: number, connectMs: random.chance(0.2) ? random.float() : undefined },
  } as const;
}).sort((a, b) => a.atMs - b.atMs);
type Operation = (typeof all)[number];

const network = new NetworkRecorder(phaseAt);
const loads = { a: ['GET'], b: [] };
const metrics = new HarnessMetrics({
  loads,
  faults: [],
  phaseAt,
  elapsedMs: () => 0,
  readLinks: undefined,
  generators: () => [],
});
const recorder = new Recorder(phaseAt, 0, [network, metrics]);
afterAll(() => metrics.close());

beforeAll(() => {
  const wires = Array.from({ length: GENERATORS }, () => [new EventBatchWriter(), new EventBatchReader(recorder)] as const);
  for (const ended of Map.groupBy(all, ({ atMs }) => Math.floor(atMs / 100)).values()) {
    for (const [generator, [writer, reader]] of wires.entries()) {
      for (const each of ended) if (each.generator === generator) write(writer, each);
      reader.read(deserialize(serialize(writer.take())) as EventBatch);
    }
  }
  while (recorder.unfinishedSeconds > 0) recorder.finishSecond();
});

function write(writer: EventBatchWriter, each: Operation): void {
  const { load, operation: method, scheduledMs, sentMs } = each;
  const operation = { load, operation: method, isRead: method === 'GET' };
  writer.scheduled(scheduledMs);
  writer.record({ type: 'invoke', process: 0, scheduledMs, atMs: sentMs, operation });
  writer.record({ ...each, type: each.outcome, process: 0, operation, value: undefined });
}

function where(wanted: Partial<Operation>): Operation[] {
  const keys = Object.keys(wanted) as (keyof Operation)[];
  return all.filter((each) => keys.every((key) => each[key] === wanted[key]));
}

const responseMs = ({ scheduledMs, atMs }: Operation) => atMs - scheduledMs;
const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0);

/** The sample at the percentile, rounded up to the end of its bucket of 11 bits. */
function percentileMs(timesMs: readonly number[], p: number): number {
  const us = Math.round((timesMs.toSorted((a, b) => a - b)[Math.ceil((p * timesMs.length) / 100) - 1] as number) * 1_000);
  const bits = us.toString(2);
  return Number.parseInt(bits.slice(0, 11).padEnd(bits.length, '1'), 2) / 1_000;
}

function encoded(timesMs: readonly number[]): string {
  const histogram = new LatencyHistogram();
  for (const ms of timesMs) histogram.record(ms * 1_000);
  return histogram.encode();
}

test('every load, operation, outcome and phase has the histograms of exactly its operations', () => {
  const statistics = recorder.statistics();
  expect(sum(statistics.map(({ count }) => count))).toBe(all.length);
  for (const { load, operation, outcome, phase, responseTime, serviceTime } of statistics) {
    const own = where({ load, operation, outcome, phase });
    expect(responseTime.p50).toBe(percentileMs(own.map(responseMs), 50));
    expect(responseTime.histogram).toBe(encoded(own.map(responseMs)));
    expect(serviceTime.histogram).toBe(encoded(own.map(({ sentMs, atMs }) => atMs - sentMs)));
  }
});

test('every second has the percentiles of the successes that ended in it', () => {
  const expected = PHASES.map((_, second) => {
    const times = where({ outcome: 'ok' }).flatMap((each) => (Math.floor(each.atMs / 1_000) === second ? responseMs(each) : []));
    return { ok: times.length, p50: percentileMs(times, 50), p95: percentileMs(times, 95), p99: percentileMs(times, 99) };
  });
  expect(recorder.timeline().slice(0, PHASES.length)).toMatchObject(expected);
});

test('failures are told apart by code, message and phase', () => {
  const keyOf = ({ load, operation, outcome, phase, code, message }: Operation | Failure) =>
    [load, operation, outcome, phase, code, message].join();
  const groups = Map.groupBy([...where({ outcome: 'fail' }), ...where({ outcome: 'info' })], keyOf);
  const counted = recorder.failures().map((failure) => `${keyOf(failure)} ${failure.count}`);
  expect(counted.sort()).toEqual([...groups].map(([key, { length }]) => `${key} ${length}`).sort());
});

test('the first write after an instant is found, although generators report in turn', () => {
  const writes = where({ operation: 'PUT', outcome: 'ok' });
  for (let ms = 0; ms < 5_100; ms += 7)
    expect(recorder.writes.firstSentAfter(ms)).toBe(writes.find(({ sentMs }) => sentMs >= ms)?.atMs);
});

test('the use of the network is that of all operations, and the times of responses leave out the warm-up', () => {
  const own = where({ load: 'b' }).filter(({ phase }) => phase !== 'warmup');
  const firstBytes = own.flatMap(({ outcome, exchange }) => (outcome === 'ok' ? (exchange.firstByteMs ?? []) : []));
  const connects = where({ load: 'b' }).flatMap(({ exchange }) => exchange.connectMs ?? []);
  expect(network.results().find(({ load }) => load === 'b')).toMatchObject({
    bytesSent: sum(where({ load: 'b' }).map(({ exchange }) => exchange.bytesSent)),
    firstByte: { p99: percentileMs(firstBytes, 99) },
    connect: { p50: percentileMs(connects, 50) },
  });
});

test('the metrics have the same counts', async () => {
  const lines = (await metrics.expose()).text.split('\n');
  const labels = 'load="b",operation="PUT"';
  const times = where({ load: 'b', operation: 'PUT', outcome: 'ok' }).map(responseMs);
  const failed = where({ load: 'b', operation: 'PUT', outcome: 'fail', phase: 'fault' });
  for (const line of [
    '# TYPE distributed_load_offered_total counter',
    `distributed_load_offered_total ${all.length}`,
    `distributed_load_operations_total{${labels},outcome="fail",phase="fault"} ${failed.length}`,
    `distributed_load_response_time_seconds_bucket{le="0.01",${labels}} ${times.filter((ms) => ms <= 10).length}`,
    `distributed_load_response_time_seconds_count{${labels}} ${times.length}`,
  ])
    expect(lines).toContain(line);
});
