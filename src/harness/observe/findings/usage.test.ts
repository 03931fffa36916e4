import { expect, test } from 'vitest';
import { between } from '../calls/testing/builders.ts';
import { makeMember, PHASE } from './testing/evidence.ts';
import { busyShareOf, meanOf, othersShareOf, readingsOf } from './usage.ts';

test('a mean weights the readings that overlap a window by their time', () => {
  const member = { at: [1_000, 2_000, 5_000, 6_000], figures: { cpu: [1, null, 5, 9] } };
  const windows = [between(0, 1), between(1_500, 5_000)];
  expect(readingsOf(member, 'cpu', windows)).toEqual([
    { ...between(0, 1_000), value: 1 },
    { ...between(2_000, 5_000), value: 5 },
  ]);
  expect([meanOf(member, 'cpu', windows), meanOf(member, 'cpuWait', windows)]).toEqual([4, 0]);
});

test('other programs have what neither the members nor the harness use', () => {
  const result = {
    machineUse: { cores: 4, at: [-1, 0, 10_000, 10_001], busyCores: [0, 2, 4, 0] },
    instrument: { cpu: 0.5 },
    memberResources: [makeMember('api', { cpu: 1.5 })],
  };
  expect([
    busyShareOf(result, PHASE),
    othersShareOf(result, PHASE),
    busyShareOf(result, between(1, 2)),
    othersShareOf({ instrument: { cpu: 1 } }, PHASE),
  ]).toEqual([0.75, 0.25, 0, 0]);
});
