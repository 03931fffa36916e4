import { expect, test } from 'vitest';
import { Random } from '../../../../runtime/random.ts';
import { operationTimelines } from '../../../result/parts/operation-timelines.ts';
import { OperationRecorder } from './operation-recorder.ts';

const ended = (operation: string, atMs: number, tookMs: number, outcome: 'ok' | 'fail' = 'ok') =>
  ({ load: 'shop', operation, outcome, scheduledMs: atMs - tookMs, atMs }) as const;
const resultOf = (recorder: OperationRecorder) => operationTimelines.parse(recorder.result().operationTimelines);

test('one operation needs no course of its own', () => {
  const recorder = new OperationRecorder();
  recorder.ended(ended('list', 100, 5));
  expect(recorder.result()).toEqual({});
});

test('each operation and step has its counts and times, and failures have no time', () => {
  const recorder = new OperationRecorder();
  recorder.ended(ended('list', 2_100, 5));
  recorder.ended(ended('buy', 900, 800));
  recorder.ended(ended('buy', 1_200, 1, 'fail'));
  recorder.stepEnded(ended('buy', 500, 40));
  expect(resultOf(recorder)).toMatchObject({
    intervalMs: 1_000,
    operations: [
      { operation: 'list', ok: [0, 0, 1], failed: [0, 0, 0], p50: [null, null, 5], max: [null, null, 5] },
      { operation: 'buy', ok: [1, 0, 0], failed: [0, 1, 0], p50: [800, null, null], p99: [null, null, null] },
      { operation: 'buy', isStep: true, max: [40, null, null] },
    ],
  });
});

test('estimated percentiles are near the exact ones', () => {
  const random = new Random(7);
  const times = Array.from({ length: 5_000 }, () => 2 * 100 ** random.float()).sort((a, b) => a - b);
  const recorder = new OperationRecorder();
  recorder.ended(ended('other', 500, 1));
  for (const ms of times) recorder.ended(ended('list', 500, ms));
  const { p50, p99 } = resultOf(recorder).operations[1] ?? {};
  expect(Math.abs(Number(p50?.[0]) / Number(times[2_499]) - 1)).toBeLessThan(0.03);
  expect(Math.abs(Number(p99?.[0]) / Number(times[4_949]) - 1)).toBeLessThan(0.03);
});

test('a long run with many names stays small, and loses no operation', () => {
  const recorder = new OperationRecorder();
  for (let second = 0; second < 2_000; second++)
    recorder.ended(ended(`op${second % 50}`, second * 1_000 + 999, second === 3 ? 900 : 2));
  const { intervalMs, operations } = resultOf(recorder);
  expect([intervalMs, operations.length, operations.at(-1)?.operation]).toEqual([8_000, 12, '(other)']);
  expect(operations.flatMap(({ ok }) => ok).reduce((sum, count) => sum + count)).toBe(2_000);
  expect(operations[3]?.max[0]).toBe(900);
});
