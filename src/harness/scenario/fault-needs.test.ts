import { expect, test } from 'vitest';
import { needsFaultControl, needsLinks } from './fault-needs.ts';

test('only a fault of the network needs links, and only one of a clock or a disk needs fault control', () => {
  const faults = ['crash', 'latency', 'clock-skew', 'slow-disk'].map((kind) => ({ kind }));
  expect(faults.filter(needsLinks)).toEqual([{ kind: 'latency' }]);
  expect(faults.filter(needsFaultControl)).toEqual([{ kind: 'clock-skew' }, { kind: 'slow-disk' }]);
});
