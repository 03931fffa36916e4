import { expect, test } from 'vitest';
import type { Benchmark } from './benchmark.ts';
import { runSuites } from './runner.ts';

const run = (count: unknown) =>
  runSuites([{ name: 'a', prepare: () => ({ benchmarks: [{ name: 'b', kind: 'count', count } as Benchmark] }) }]);

const COUNTS = { operations: 2, counted: { frames: 8 }, tolerances: { frames: 0.1 } };

test("a benchmark of the kind 'count' has counts, and no time", async () => {
  expect(await run(() => COUNTS)).toEqual([{ id: 'a/b', status: 'ok', samples: 0, operationsPerSample: 0, counts: COUNTS }]);
});

let calls = 0;

test.each([
  ['needs a function count()', undefined],
  ['must return { operations, counted }', () => {}],
  ['must be deterministic', () => ({ ...COUNTS, operations: ++calls })],
  ['a whole number >= 1, not 0', () => ({ ...COUNTS, operations: 0 })],
  ['not 1.5. Round it', () => ({ ...COUNTS, counted: { frames: 1.5 } })],
  ["'frame' has a tolerance, but is not counted", () => ({ ...COUNTS, tolerances: { frame: 0.1 } })],
  ['such as 0.1 for 10 %, not 10', () => ({ ...COUNTS, tolerances: { frames: 10 } })],
])('a mistake is named: %s', async (message, count) => {
  expect(await run(count)).toMatchObject([{ status: 'failed', error: expect.stringContaining(message) }]);
});
