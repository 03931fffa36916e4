import { expect, test } from 'vitest';
import { SuiteTail } from './suite-tail.ts';

test("a runner's totals outlast the failures that follow them", () => {
  const tail = new SuiteTail();
  const totals = ['  18 passing (2s)', '  30 failing'];
  for (const line of [...totals, ...Array.from({ length: 30 }, (_, at) => `  ${at + 1}) lists`)]) tail.add(line);
  expect(tail.text.split('\n').slice(-3)).toEqual(['  30) lists', ...totals]);
});
