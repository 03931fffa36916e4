import { expect, test } from 'vitest';
import { logRange } from './client/values.ts';

test('a logarithmic axis has room for the dots of requests, below and above the lines', () => {
  expect(logRange({ requests: [{ value: 28 }, { value: 1_000 }] }, 140, 366)).toEqual([20, 1_400]);
  expect(logRange({}, 140, 1_000)).toEqual([100, 1_400]);
  expect(logRange({}, null, null)).toEqual([1 / 1.4, 14]);
});
