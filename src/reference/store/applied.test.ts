import { expect, test } from 'vitest';
import { appliedWith, NOTHING_APPLIED } from './applied.ts';

test('the checksum depends on data, term, index and order of every entry', () => {
  const of = (...log: (readonly [index: number, term: number, data: string])[]) =>
    appliedWith(
      NOTHING_APPLIED,
      log.map(([index, term, data]) => ({ index, term, data: Buffer.from(data) })),
    ).checksum;
  const checksums = [
    of([1, 1, 'one'], [2, 1, 'two']),
    of([1, 1, 'one'], [2, 2, 'two']),
    of([1, 1, 'two'], [2, 1, 'one']),
    of([1, 1, 'onet'], [2, 1, 'wo']),
    of([1, 1, ''], [2, 1, 'two']),
    of([1, 1, 'one']),
    of([1, 1, 'one'], [2, 1, 'two'], [3, 1, '']),
  ];
  expect(new Set(checksums).size).toBe(checksums.length);
});

test('the checksum is that of earlier versions, whatever the batches', () => {
  const log = ['one', 'two'].map((text, at) => ({ index: 2 ** 33 + at, term: at + 1, data: Buffer.from(text) }));
  const expected = { index: 2 ** 33 + 1, term: 2, checksum: 238939252 };
  expect(appliedWith(NOTHING_APPLIED, log)).toEqual(expected);
  expect(log.reduce((applied, entry) => appliedWith(applied, [entry]), NOTHING_APPLIED)).toEqual(expected);
});
