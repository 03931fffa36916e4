// From a generator's batch to thresholds, the result and Prometheus.

import { expect, test } from 'vitest';
import { VirtualClock } from '../../../../runtime/virtual-clock.ts';
import { EventBatchReader, EventBatchWriter } from '../../generators/event-batch.ts';
import { closedLoop, scenarioOf } from '../../users/testing/fake-server.ts';
import { HarnessMetrics } from '../../../observe/metrics/harness-metrics.ts';
import { ownMetrics } from '../../../workloads/function/own-metrics.ts';
import { Recorder } from '../recorder.ts';
import { evaluateThresholds } from '../thresholds/threshold-verdicts.ts';

const phaseAt = () => 'baseline' as const;
const tenSeconds = ({ phase }: { phase: string }) => (phase === 'baseline' ? 10_000 : 0);
const harness = new HarnessMetrics({
  loads: {},
  faults: [],
  phaseAt,
  elapsedMs: () => 0,
  readLinks: undefined,
  generators: () => [],
});
const recorder = new Recorder(phaseAt, 0, [harness]);

// Two generators have the values 1 to 200 between them.
for (const generator of [0, 1]) {
  const writer = new EventBatchWriter();
  writer.request('a', 'in the warm-up of the system', 0, 1, { outcome: 'ok' });
  writer.measureFrom(new VirtualClock(), 0);
  const { check, count, rate, trend } = ownMetrics('a', writer);
  for (let value = 1 + generator; value <= 200; value += 2) {
    check('has "stock"', value > 20);
    count('orders', 2);
    rate('cached', value % 4 === 0);
    trend('balance', (value - 50) * 1e6);
    writer.sample('a', value <= 10 ? 'first_event' : 'event_gap', 'chat', value);
    const exchange = { firstByteMs: 1, waitMs: 0.5 };
    writer.request('a', 'buy', 0, 2, value <= 10 ? { outcome: 'fail', code: 'HTTP_503', exchange } : { outcome: 'ok', exchange });
  }
  new EventBatchReader(recorder).read(writer.take());
}
recorder.ended({
  load: 'a',
  operation: 'function',
  isRead: false,
  outcome: 'ok',
  code: undefined,
  scheduledMs: 0,
  sentMs: 0,
  atMs: 900,
});
harness.close();

function judged(metric: string, expression: string) {
  const workload = { kind: 'function', run: () => Promise.resolve() } as const;
  const { thresholds } = scenarioOf({ a: closedLoop(1, '10s', { workload }) }, { thresholds: { [metric]: [expression] } });
  return evaluateThresholds(thresholds, recorder, tenSeconds)[0];
}

test.each([
  ['checks', 'rate>0.99', 0.9, false],
  ['checks{name:has "stock"}', 'count==200', 200, true],
  ['counter{name:orders}', 'count>400', 400, false],
  ['counter{name:orders}', 'rate>=40', 40, true],
  ['rate{name:cached}', 'rate<0.3', 0.25, true],
  ['trend{name:balance}', 'p(90)<1e8', 130e6, false],
  ['trend{name:balance}', 'min>-5e7', -49e6, true],
  ['requests', 'count==200', 200, true],
  ['requests_failed', 'rate<0.01', 0.05, false],
  ['operations_failed', 'rate<0.01', 0, true],
  ['errors{operation:buy,code:503}', 'count==0', 10, false],
  ['request_time', 'max<2', 1.5, true],
  ['first_byte{operation:buy}', 'p(90)<1', 1, false],
  ['first_event{operation:chat}', 'max<=10', 10, true],
  ['event_gap', 'avg<100', 105.5, false],
  ['events', 'rate==20', 20, true],
])('%s %s sees %d', (metric, expression, observed, passed) => {
  expect(judged(metric, expression)).toMatchObject({ observed, passed });
});

test('a threshold on a name that never came lists those that did', () => {
  expect(judged('trend{name:balanse}', 'max<1')).toMatchObject({
    passed: false,
    note: "no trend was called 'balanse'; did you mean 'balance'?",
  });
  expect(judged('counter{name:order}', 'count==0')).toMatchObject({
    passed: false,
    undecided: true,
    note: "no counter was called 'order'; did you mean 'orders'?",
  });
  expect(judged('counter{name:refunds}', 'count==0')).toMatchObject({
    passed: true,
    unsampled: true,
    note: "no counter was called 'refunds'; there were orders",
  });
  expect(judged('checks{name:stock}', 'rate!=0')).toMatchObject({
    passed: false,
    note: `no check was called 'stock'; there were has "stock"`,
  });
  expect(judged('counter{name:cached}', 'count==0')).toMatchObject({ observed: 0 });
});

test('the result has them', () => {
  expect(recorder.samples.ownMetrics(tenSeconds)).toEqual([
    { kind: 'check', load: 'a', name: 'has "stock"', count: 200, passed: 180 },
    { kind: 'rate', load: 'a', name: 'cached', count: 200, passed: 50 },
    { kind: 'counter', load: 'a', name: 'orders', sum: 400, perSecond: 40 },
    {
      kind: 'trend',
      load: 'a',
      name: 'balance',
      count: 200,
      min: -49e6,
      mean: 50.5e6,
      max: 150e6,
      p50: 50e6,
      p90: 130e6,
      p95: 140e6,
      p99: 148e6,
    },
  ]);
  expect(recorder.samples.streams(tenSeconds)).toMatchObject([
    { operation: 'chat', events: 200, eventsPerSecond: 20, firstEvent: { count: 10 }, gap: { count: 190, p50: 105 } },
  ]);
});

test('Prometheus has them', async () => {
  expect((await harness.expose()).text.split('\n')).toEqual(
    expect.arrayContaining([
      'distributed_flow_checks_total{load="a",name="has \\"stock\\"",value="false"} 20',
      'distributed_flow_counter_total{load="a",name="orders"} 400',
      'distributed_flow_rate_values_total{load="a",name="cached",value="true"} 50',
      'distributed_flow_trend_accumulated{load="a",name="balance"} 10100000000',
      'distributed_flow_requests_total{load="a",name="buy",outcome="fail"} 10',
      'distributed_flow_request_time_seconds_count{load="a",name="buy"} 190',
    ]),
  );
});

test('a value that would always pass, or is no number, is refused', () => {
  const { check, trend, count } = ownMetrics('a', undefined);
  expect(() => check('status', () => false)).toThrow('not a function: call it');
  expect(() => check('status', Promise.resolve(false))).toThrow('not a promise: await it');
  expect(() => check({ status: 200 } as never, {})).toThrow('the first argument of a check is its name');
  expect(() => trend('price', '007' as never)).toThrow("the trend 'price' takes a number, not the string 007");
  expect(() => Array.from({ length: 101 }, (_, id) => count(`order ${id}`))).toThrow('exceeds the limit of 100 counter names');
});
