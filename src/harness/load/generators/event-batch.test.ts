import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { type LoadRecorder, runLoads } from '../users/run-loads.ts';
import type { Exchange, RequestLine, Step } from '../../workloads/operation.ts';
import type { Ended } from '../statistics/ended.ts';
import type { Invoke } from '../../workloads/driver.ts';
import { Recorder } from '../statistics/recorder.ts';
import { arrivals, closedLoop, fakeServer, recorderOf, scenarioOf } from '../users/testing/fake-server.ts';
import { EventBatchReader, EventBatchWriter } from './event-batch.ts';
import { sumByCode } from '../statistics/testing/sum-by-code.ts';

function stepsOf(random: Random): Step[] {
  const login = { name: 'login', startMs: 1, durationMs: random.float() * 10, outcome: 'ok' } as const;
  if (random.chance(0.5)) return [login];
  return [login, { name: 'pay', startMs: 20, durationMs: 3, outcome: 'fail', code: 'declined', message: 'no money' }];
}

test('what arrives in batches is counted as it would have been on the spot', async () => {
  for (let seed = 1; seed <= 5; seed++) {
    const clock = new VirtualClock();
    const random = new Random(seed);
    const invoke: Invoke = async (operation, signal) => {
      await fakeServer(clock, random.exponential(60))(operation, signal);
      if (random.chance(0.1))
        return {
          outcome: 'info',
          code: random.chance(0.5) ? 'timeout' : 'reset by peer',
          message: `at ${random.integer(1, 3)}`,
          stack: 'at buy (shop.ts:7:5)',
        };
      if (random.chance(0.3)) return { outcome: 'ok', steps: stepsOf(random) };
      return random.chance(0.2) ? { outcome: 'fail', code: 'cas-mismatch' } : { outcome: 'ok', value: 1 };
    };
    const statements = [
      { name: 'same', sql: 'select 1' },
      { name: 'same', sql: 'insert into t values (1)' },
    ];
    const scenario = scenarioOf(
      {
        open: arrivals(400, '3s', { arrivals: 'poisson', maxVUs: 20, gracefulStop: '50ms' }),
        closed: closedLoop(5, '3s', { workload: { kind: 'sql', statements } }),
      },
      { warmup: '1s' },
    );
    const [direct, batched] = [recorderOf(scenario), recorderOf(scenario)];
    const [writer, reader] = [new EventBatchWriter(), new EventBatchReader(batched)];
    const both: LoadRecorder = {
      scheduled: (atMs) => [direct, writer].forEach((each) => each.scheduled(atMs)),
      dropped: (load, atMs) => [direct, writer].forEach((each) => each.dropped(load, atMs)),
      record: (event) => [direct, writer].forEach((each) => each.record(event)),
    };
    let ended = false;
    const running = runLoads({ scenario, clock, random: new Random(seed), invoke, recorder: both }).finally(() => (ended = true));
    const isOver = () => ended || clock.now() > 60_000;
    while (!isOver()) {
      await clock.advanceAsync(137);
      // Copied like a message between threads.
      reader.read(structuredClone(writer.take()));
    }
    const { durationMs } = await running;
    reader.read(structuredClone(writer.take()));
    expect(writer.take().values).toHaveLength(0);

    expect(direct.totals(durationMs).dropped).toBeGreaterThan(0);
    expect(direct.totals(durationMs).ok).toBeGreaterThan(500);
    expect(batched.totals(durationMs)).toEqual(direct.totals(durationMs));
    expect(batched.statistics()).toEqual(direct.statistics());
    expect(batched.timeline()).toEqual(direct.timeline());
    expect(batched.failures()).toEqual(direct.failures());
    expect(batched.stepStatistics()).toEqual(direct.stepStatistics());
    expect(batched.steps().map(({ operation }) => operation)).toContain('pay');
    expect(batched.droppedByPhase()).toEqual(direct.droppedByPhase());
    expect(batched.lag.encode()).toBe(direct.lag.encode());
    // Two statements share a name, but only one of them writes.
    expect(batched.writes.longestGap(0, durationMs)).toBe(direct.writes.longestGap(0, durationMs));
    for (let ms = 0; ms < durationMs; ms += 37) expect(batched.writes.firstSentAfter(ms)).toBe(direct.writes.firstSentAfter(ms));
  }
});

test('five different messages of a kind are kept, and the others are counted without theirs', () => {
  const recorder = new Recorder(() => 'baseline');
  const [writer, reader] = [new EventBatchWriter(), new EventBatchReader(recorder)];
  const times = { scheduledMs: 1, sentMs: 1, atMs: 2 };
  const fail = (load: string, message?: string) =>
    writer.record({
      ...times,
      type: 'fail',
      process: 0,
      operation: { load, operation: 'call' },
      value: undefined,
      code: 'Error',
      message,
    });
  for (let at = 0; at < 40; at++) fail('a', `no order ${at % 8}`);
  reader.read(writer.take());
  fail('a');
  fail('b', 'no order 7');
  reader.read(writer.take());
  const kept = recorder.failures().map(({ load, message = 'none', count }) => `${load} ${message}: ${count}`);
  expect(kept.toSorted()).toEqual([
    'a no order 0: 5',
    'a no order 1: 5',
    'a no order 2: 5',
    'a no order 3: 5',
    'a no order 4: 5',
    'a none: 16',
    'b no order 7: 1',
  ]);
});

test('what the trace of an operation is made of arrives as it was, each request in its batch', () => {
  const ended: Ended[] = [];
  const recorder = new Recorder(() => 'baseline');
  const [writer, reader] = [
    new EventBatchWriter(),
    new EventBatchReader({
      scheduled: (atMs) => recorder.scheduled(atMs),
      dropped: (load, atMs) => recorder.dropped(load, atMs),
      started: (scheduledMs, atMs) => recorder.started(scheduledMs, atMs),
      ended: (event) => ended.push(event),
      stepEnded: (event) => recorder.stepEnded(event),
    }),
  ];
  const lineOf = (path: string): RequestLine => ({ method: 'GET', url: `http://127.0.0.1:80/${path}` });
  const [cart, order] = [lineOf('cart'), lineOf('order')];
  const end = (trace: number | undefined, line: RequestLine, more: Exchange = {}) =>
    writer.record({
      scheduledMs: 1,
      sentMs: 2,
      atMs: 9,
      type: 'ok',
      process: 0,
      operation: { load: 'shop', operation: 'call' },
      value: undefined,
      code: undefined,
      trace,
      exchange: { line, ...more },
    });
  const arrive = () => {
    reader.read(structuredClone(writer.take()));
    return ended.splice(0).map(({ trace, exchange }) => [trace, exchange]);
  };
  end(1, cart);
  end(undefined, cart);
  end(2, cart, { loopMs: 3.5, resent: 1, status: 503 });
  end(3, order);
  expect(arrive()).toEqual([
    [1, { line: cart }],
    [undefined, {}],
    [2, { line: cart, loopMs: 3.5, resent: 1, status: 503 }],
    [3, { line: order }],
  ]);
  end(4, order);
  expect(arrive()).toEqual([[4, { line: order }]]);
});

test("the first request of each name in a flow brings its line, which shows the route's service", () => {
  const lines: unknown[] = [];
  const ignore = (): void => {};
  const stepEnded = ({ exchange }: Ended): void => void lines.push(exchange?.line);
  const reader = new EventBatchReader({
    scheduled: ignore,
    dropped: ignore,
    started: ignore,
    ended: ignore,
    stepEnded,
  });
  const [writer, line] = [new EventBatchWriter(), { method: 'GET', url: 'http://127.0.0.1:80/' }];
  writer.measureFrom(new VirtualClock(), 0);
  for (const name of ['cart', 'cart', 'order']) writer.request('shop', name, 0, 1, { outcome: 'ok', exchange: { line } });
  reader.read(writer.take());
  expect(lines).toEqual([line, undefined, line]);
});

test('with ever new names, codes and messages, listeners get them all, and nothing else grows', () => {
  const heard: string[] = [];
  const listener = {
    ended: ({ operation, ownOperation = operation, code, message }: Ended) => heard.push(`${ownOperation} ${code} ${message}`),
    dropped() {},
  };
  const recorder = new Recorder(() => 'baseline', 0, [listener]);
  const [writer, reader] = [new EventBatchWriter(), new EventBatchReader(recorder)];
  const sent: string[] = [];
  let remembered = 0;
  for (let at = 0; at < 5_000; at++) {
    const [name, code, message] = at % 2 === 0 ? [`op${at}`, `E${at}`, `no ${at}`] : ['buy', 'E1', `no ${at}`];
    const operation = { load: 'a', operation: name } as const;
    writer.record({ scheduledMs: 1, sentMs: 1, atMs: 2, type: 'fail', process: 0, operation, value: undefined, code, message });
    sent.push(`${name} ${code} ${message}`);
    if (at % 100 !== 99) continue;
    const batch = structuredClone(writer.take());
    remembered += batch.labels.length;
    reader.read(batch);
  }
  expect(heard).toEqual(sent);
  expect(remembered).toBe(1_000);
  expect(recorder.measured()).toHaveLength(2_001);
  expect(sumByCode(recorder.failures())).toHaveLength(51);
  expect(sumByCode(recorder.failures()).slice(0, 2)).toMatchObject([
    { code: 'E1', count: 2_500 },
    { code: '(other)', count: 2_451 },
  ]);
  expect(recorder.failures().filter(({ message }) => message !== undefined)).toHaveLength(100);
});
