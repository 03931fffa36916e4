import { expect, test } from 'vitest';
import type { Microbenchmark } from '../../result/schema.ts';
import { compareCounts, compareMicrobenchmark } from './microbenchmarks.ts';

function counted(frames: number, tolerance: number): Microbenchmark {
  const counts = { operations: 1, counted: { frames }, tolerances: { frames: tolerance } };
  return { id: 'a/b', status: 'ok', samples: 0, operationsPerSample: 0, counts };
}

test.each([
  [100, 125, 'same'],
  [100, 126, 'more'],
  [100, 80, 'same'],
  [100, 79, 'fewer'],
  [0, 0, 'same'],
  [0, 1, 'more'],
])("%i and then %i is '%s' by the tolerance of BASE, whatever HEAD allows", (base, head, verdict) => {
  expect(compareCounts([counted(base, 0.25), counted(head, 1)])).toMatchObject([{ verdict, tolerance: 0.25 }]);
});

test('a benchmark that is only counted has no time to compare', () => {
  expect(compareMicrobenchmark([counted(1, 0), counted(1, 0)])).toEqual([]);
});
