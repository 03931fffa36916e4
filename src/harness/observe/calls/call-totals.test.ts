import { expect, test } from 'vitest';
import type { CallTotals } from '../../links/call-report.ts';
import { CallSums, MAX_NAMES } from './call-totals.ts';

function totalsOf(name: string, ms: number, more: Partial<CallTotals> = {}): CallTotals {
  const figures = { calls: 1, errors: 0, totalMs: ms, minMs: ms, maxMs: ms, requestBytes: 0, responseBytes: 0 };
  return { from: 'api', to: 'db', protocol: 'postgresql', kind: 'statement', name, ...figures, ...more };
}

test('the slowest statement keeps its name, however late it comes', () => {
  const sums = new CallSums((member) => member);
  for (let report = 0; report < 2 * MAX_NAMES + 200; report++) sums.add({ totals: [totalsOf(`TABLE t${report}`, 1)], edges: [] });
  const busy = totalsOf('TABLE busy', 2, { calls: 5_000, totalMs: 10_000 });
  sums.add({ totals: [totalsOf('TABLE quick', 1), totalsOf('TABLE slow', 90), busy], edges: [] });
  const names = sums.byName().map(({ name }) => name);
  expect(names.slice(0, 3)).toEqual(['TABLE busy', '(other)', 'TABLE slow']);
  expect(names).toHaveLength(2 * MAX_NAMES + 3);
  expect(sums.dependencies()).toMatchObject([{ calls: 2 * MAX_NAMES + 200 + 5_002 }]);
});

test('a batch adds its time, but no call', () => {
  const sums = new CallSums((member) => member);
  const batches = Array.from({ length: 100 }, (_, at) => totalsOf(`(batch) a; t${at}`, 1, { role: 'control' }));
  sums.add({ totals: [...batches, totalsOf('a', 0, { calls: 200, affectedRows: 7 })], edges: [] });
  expect(sums.dependencies()).toMatchObject([{ calls: 200, meanMs: 0.5 }]);
  expect(sums.byName()[0]).toMatchObject({ name: '(batch)', totalMs: 50 });
  expect(sums.byName().at(-1)).toMatchObject({ affectedRows: 7 });
});
