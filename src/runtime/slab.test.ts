import { expect, test } from 'vitest';
import { lastingCopy } from './slab.ts';

test('copies keep their bytes, and keep little else alive', () => {
  const sizes = Array.from({ length: 1_000 }, (_, at) => (at % 100 === 0 ? 5_000 : at % 200));
  const copies = sizes.map((size, at) => {
    const message = Buffer.allocUnsafe(20_000).fill(at);
    const copy = lastingCopy(message.subarray(0, size));
    message.fill(0);
    return copy;
  });
  expect(copies.map(({ length }) => length)).toEqual(sizes);
  expect(copies.filter((copy, at) => copy.some((byte) => byte !== at % 256))).toEqual([]);
  const held = [...new Set(copies.map(({ buffer }) => buffer))].reduce((sum, { byteLength }) => sum + byteLength, 0);
  expect(held).toBeLessThan(2 * sizes.reduce((sum, size) => sum + size));
});
