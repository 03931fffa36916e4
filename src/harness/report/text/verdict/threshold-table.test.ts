import { expect, test } from 'vitest';
import { thresholdNote } from './threshold-table.ts';

test.each([
  ['response_time', 5, '5 operations failed after the warm-up, and have no time'],
  ['response_time{load:a,phase:fault}', 1, '1 operation failed, and has no time'],
  ['first_event', 2, '2 streams had no event, and have no time'],
])('the note on %s says which operations it left out', (metric, untimed, note) => {
  expect(thresholdNote({ metric, threshold: 'p(50)<200', passed: true, untimed })).toBe(note);
});
