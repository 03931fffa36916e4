import { expect, test } from 'vitest';
import { CallSums } from '../calls/call-totals.ts';
import { CallMetrics } from './call-metrics.ts';
import { SeriesReaders } from './series-readers.ts';

test('the series of calls are bounded whatever the services send, and lose no call', () => {
  const sums = new CallSums((member) => member);
  const totals = Array.from({ length: 16 * 16 * 128 }, (_, at) => ({
    from: `caller${at % 16}`,
    to: `db${(at >> 4) % 16}`,
    name: `SELECT * FROM table${at >> 8}`,
    protocol: 'postgresql',
    kind: 'statement' as const,
    calls: 1,
    errors: 1,
    totalMs: 1_000,
    minMs: 1_000,
    maxMs: 1_000,
    requestBytes: 1,
    responseBytes: 1,
  }));
  sums.add({ totals, edges: [] });
  const registry = new SeriesReaders();
  new CallMetrics(registry).update(sums.byName());

  expect(registry.families()).toHaveLength(3);
  for (const { samples } of registry.families()) {
    expect(samples.length).toBeLessThan(2_000);
    expect(samples.reduce((total, { value }) => total + Number(value), 0)).toBe(totals.length);
  }
});
