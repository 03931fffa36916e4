import { expect, test } from 'vitest';
import type { Second } from '../../../result/schema.ts';
import { tailNameOf, tailOf, windowWords } from './seconds.ts';

const second = (given: Partial<Second>): Second => {
  const none = { scheduled: 0, started: 0, ok: 0, fail: 0, info: 0, dropped: 0 };
  return { atMs: 0, phase: 'baseline', ...none, ...given };
};
const slow = second({ p50: 1, max: 9 });
const busy = second({ p50: 1, p95: 5, p99: 8, max: 9, windows: { p99: 4 } });

test('the tail of a second is its highest percentile', () => {
  expect(tailOf(busy)).toEqual({ name: 'p99', ms: 8, seconds: 4 });
  expect(tailOf(slow)).toEqual({ name: 'p50', ms: 1, seconds: 1 });
  expect(tailOf(second({}))).toBeUndefined();
});

test('that of a run is one that most of its seconds have; those without an answer do not count', () => {
  expect(tailNameOf([busy, busy, slow, second({}), second({})])).toBe('p99');
  expect(tailNameOf([busy, slow, slow])).toBe('p50');
  expect(tailNameOf([second({})])).toBeUndefined();
});

test('windows are told by their lengths', () => {
  expect(windowWords([busy, busy], 'p99')).toBe('p99 over 4s');
  expect(windowWords([busy, second({ p99: 3 }), second({})], 'p99')).toBe('p99 over 1 to 4s');
  expect(windowWords([slow], 'p99')).toBeUndefined();
});
