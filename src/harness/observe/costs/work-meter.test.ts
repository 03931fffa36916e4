import { expect, test } from 'vitest';
import { subtractDisks, subtractMemory } from './work-meter.ts';

test.for([
  ['has started since counts from 0', 120, [['db', { memoryBytes: 5_010 }]]],
  ['was found late leaves the figure out', 80, []],
])('a process that %s', ([, startedTicks, expected]) => {
  const known = (memoryBytes) => [1, { member: 'db', startedTicks: 50, memoryBytes }];
  const before = { processes: new Map([known(100)]), uptimeTicks: 100 };
  const after = { processes: new Map([known(110), [2, { member: 'db', startedTicks, memoryBytes: 5_000 }]]) };
  expect([...subtractMemory(after, before)]).toEqual(expected);
});

test('the bytes to disk are absent if a member was found late', () => {
  const reading = (totals) => ({ diskBytes: new Map(Object.entries(totals)) });
  expect([...subtractDisks(reading({ a: 30 }), reading({ a: 10 }))]).toEqual([['a', { diskBytes: 20 }]]);
  expect([...subtractDisks(reading({ a: 30, b: 0 }), reading({ a: 10 }))]).toEqual([]);
});
