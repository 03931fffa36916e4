import { expect, test } from 'vitest';
import { WrittenBytes } from './written-bytes.ts';

const MIB = 2 ** 20;

test.for([
  ['whole pages count', [{ written: 4_096, callBytes: 100, calls: 1 }], false, 4_096],
  [
    'a large folio counts only as far as the call can have dirtied it',
    [{ written: MIB, callBytes: 100, calls: 1 }],
    false,
    8_292,
  ],
  ['writes through a mapping count whole', [{ written: MIB }], true, MIB],
  [
    'a long call counts when it ends',
    [{ written: MIB }, { written: 2 * MIB }, { written: 3 * MIB, callBytes: 3 * MIB, calls: 1 }],
    false,
    3 * MIB,
  ],
  [
    'a file that is deleted before its sync does not count',
    [{ written: MIB, callBytes: MIB, calls: 1, cancelled: MIB }],
    false,
    0,
  ],
])('%s', ([, readings, isMapped, expected]) => {
  const left = readings.map((each) => ({ read: 0, written: 0, cancelled: 0, callBytes: 0, calls: 0, ...each }));
  const bytes = new WrittenBytes(1, { diskOf: () => left.shift(), writesWithoutCalls: () => isMapped });
  while (left.length > 0) bytes.read();
  expect(bytes.total).toBe(expected);
});
