import { expect, test } from 'vitest';
import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import { latencyOf } from '../../../result/parts/latency.ts';
import type { Outcome, Phase, Statistic } from '../../../result/schema.ts';
import { terminalLines } from '../layout/terminal-renderer.ts';
import { latencySection } from '../sections/latency.ts';
import { groupsOf, numbers } from './latency-table.ts';
import { styleOf } from '../layout/text.ts';

function step(operation: string, outcome: Outcome, count: number, phase: Phase = 'baseline'): Statistic {
  const histogram = new LatencyHistogram();
  for (let at = 0; at < count; at++) histogram.record(2_000);
  const time = latencyOf(histogram);
  return { load: 'a', operation, outcome, phase, count, responseTime: time, serviceTime: time };
}

test('a step that failed is named, also when its flow caught every error', () => {
  const steps = [step('login', 'info', 20), step('buy', 'ok', 18), step('buy', 'fail', 2), step('pay', 'ok', 5)];
  const groups = groupsOf({ statistics: [], steps, loads: [] });
  expect(groups.map(({ label }) => label)).toEqual(['login (20 failed)', 'buy (2 failed)', 'pay']);
  expect(groups.map((group) => numbers(group, 'responseTime', groups).at(-1))).toEqual(['–', '2.00ms', '2.00ms']);
});

test('only the phases in which arrivals were dropped have lower bounds, and what contains them', () => {
  const statistics = [step('buy', 'ok', 20), step('buy', 'ok', 20, 'fault'), step('look', 'ok', 20)];
  const load = { load: 'a', ended: 60, ok: 60, failed: 0, dropped: 3, runningMs: 1_000, okPerSecond: 60 };
  const boundsOf = (loads: Parameters<typeof groupsOf>[0]['loads']) =>
    groupsOf({ statistics, loads }).flatMap(({ label, isLowerBound }) => (isLowerBound ? [label] : []));
  expect(boundsOf([{ ...load, droppedIn: ['fault'] }])).toEqual(['fault', 'buy']);
  expect(boundsOf([{ ...load, dropped: 0 }])).toEqual([]);
});

test('an operation that always fails has a row, also in the warm-up and with a long name', () => {
  const long = 'shop.orders.v1.Orders/CancelOrder';
  const statistics = [
    step('look', 'ok', 9),
    step('login', 'ok', 1, 'warmup'),
    step('pay', 'fail', 3, 'warmup'),
    step(long, 'info', 7),
  ];
  const labels = groupsOf({ statistics, loads: [] }).flatMap(({ group, label }) => (group === 'operation' ? [label] : []));
  expect(labels).toEqual(['look', 'login (warmup)', 'pay (3 failed)', `${long} (7 failed)`]);
  for (const width of [72, 80, 120, 140]) {
    const lines = terminalLines([latencySection(groupsOf({ statistics, loads: [] }), width)], styleOf(false), width);
    expect(lines.join('\n')).toContain('(7 failed)');
    expect(lines.filter((line) => line.length > width)).toEqual([]);
  }
});
