import { expect, test } from 'vitest';
import { parseMinChange } from './min-change.ts';

test('takes a share, a duration or both', () => {
  expect([undefined, '100%', '0.5ms', '1s,20%'].map(parseMinChange)).toEqual([
    {},
    { minChange: 1 },
    { minChangeMs: 0.5 },
    { minChange: 0.2, minChangeMs: 1_000 },
  ]);
});

test.for(['', '5', '0ms', '0%', '-5ms', '5ms,6ms', 'fast'])("refuses '%s'", (value) => {
  expect(() => parseMinChange(value)).toThrow('a duration such as 5ms');
});
