import { expect, test } from 'vitest';
import { excludeEachOther, harmsSyncedData, isBearable } from './together.ts';

test.each([
  ['latency', 'crash', true],
  ['slow-disk', 'power-failure', true],
  ['latency', 'latency', false],
  ['partition', 'crash', false],
  ['slow-disk', 'crash', false],
  ['pause', 'power-failure', false],
])('while a %s lasts, a %s can prove itself: %s', (lasting, kind, expected) => {
  expect(isBearable({ kind: lasting }, { kind })).toBe(expected);
});

test.each([
  ['crash', 'clock-skew', true],
  ['clock-skew', 'clock-skew', true],
  ['clock-skew', 'slow-disk', false],
  ['slow-disk', 'power-failure', false],
  ['crash', 'latency', false],
])('a %s and a %s exclude each other on one process: %s', (one, other, expected) => {
  expect(excludeEachOther({ kind: one }, { kind: other })).toBe(expected);
  expect(excludeEachOther({ kind: other }, { kind: one })).toBe(expected);
});

test('only faults that delete or damage files harm synced data', () => {
  const kinds = ['wipe', 'corrupt-file', 'power-failure', 'crash'];
  expect(kinds.filter((kind) => harmsSyncedData({ kind }))).toEqual(['wipe', 'corrupt-file']);
});
