import { expect, test } from 'vitest';
import { findQuietMs } from './quiet-time.ts';

/** 120 samples of code that takes `codeMs`, on a machine that is `slowness` times as slow as it can be. */
function quietMs(codeMs: (at: number) => number, slowness: (at: number) => number = () => 1): number {
  return findQuietMs(Array.from({ length: 120 }, (_, at) => ({ ms: codeMs(at) * slowness(at), checkMs: 0.02 * slowness(at) })));
}

const mostlySlow = (at: number): number => (at % 7 < 5 ? 1.7 : 1);

test('a machine that is slow most of the time does not move it', () => {
  expect(quietMs(() => 2, mostlySlow)).toBe(2);
});

test('garbage collections keep their share, also on such a machine', () => {
  expect(quietMs((at) => (at % 4 === 0 ? 4 : 2), mostlySlow)).toBeGreaterThan(2.3);
  expect(quietMs((at) => (at % 2 === 0 ? 4 : 2), mostlySlow)).toBeGreaterThan(2.8);
});

test('a slow call that is rarer than the best stretch still counts', () => {
  expect(quietMs((at) => (at === 60 ? 242 : 2))).toBeCloseTo(0.9 * 4);
});

test('such a call also counts if the machine was slow just then', () => {
  expect(quietMs((at) => (at === 7 ? 242 : 2), mostlySlow)).toBeGreaterThan(3.5);
});

test('a little noise that the fixed work has not met is left out', () => {
  expect(quietMs((at) => (at === 60 ? 20 : 2))).toBe(2);
});

test('samples that are shorter than a stretch give their mean', () => {
  expect(findQuietMs([1, 3].map((ms) => ({ ms, checkMs: 0.02 })))).toBe(2);
});
