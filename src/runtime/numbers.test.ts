import { expect, test } from 'vitest';
import { formatBytes, formatCount, formatLatency, formatNanoseconds, formatRate, formatShare, plural } from './numbers.ts';

test.each([
  [0.42, '0.42ns'],
  [86.42, '86.4ns'],
  [121.3, '121ns'],
  [9.996, '10.0ns'],
  [99.97, '100ns'],
  [999.6, '1.00us'],
  [1_420, '1.42us'],
  [251_300, '251us'],
  [2_310_000, '2.31ms'],
  [1.5e9, '1.50s'],
])('%d ns is %s', (ns, text) => expect(formatNanoseconds(ns)).toBe(text));

test.each([
  [0, '0 B'],
  [312, '312 B'],
  [1_024, '1 KiB'],
  [1_204, '1.2 KiB'],
  [25_769_803_776, '24 GiB'],
])('%d bytes are %s', (bytes, text) => expect(formatBytes(bytes)).toBe(text));

test.each([
  [0, '0%'],
  [0.000_123, '0.012%'],
  [0.0264, '2.64%'],
  [1, '100%'],
])('a share of %d is %s', (share, text) => expect(formatShare(share)).toBe(text));

test('counts and rates', () => {
  expect([formatCount(12_405), formatCount(0), formatRate(495.44), formatRate(500), formatRate(812_430.2)]).toEqual([
    '12,405',
    '0',
    '495.4',
    '500',
    '812,430',
  ]);
});

test('a latency that was not measured is a dash', () => {
  expect([formatLatency(undefined), formatLatency(12.34)]).toEqual(['–', '12.3ms']);
});

test('a count has the singular or the plural of its noun', () => {
  expect([0, 1, 1_200].map((count) => plural(count, 'worker'))).toEqual(['0 workers', '1 worker', '1,200 workers']);
  expect(plural(2, 'retry', 'retries')).toBe('2 retries');
});
