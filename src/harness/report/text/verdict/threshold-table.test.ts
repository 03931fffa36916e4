import { expect, test } from 'vitest';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { decide } from '../../../verdict/decide.ts';
import { describeReason } from './reason-sentences.ts';
import { thresholdNote } from './threshold-table.ts';

test.each([
  ['response_time', 5, '5 operations failed after the warm-up, and have no time'],
  ['response_time{load:a,phase:fault}', 1, '1 operation failed, and has no time'],
  ['first_event', 2, '2 streams had no event, and have no time'],
])('the note on %s says which operations it left out', (metric, untimed, note) => {
  expect(thresholdNote({ metric, threshold: 'p(50)<200', passed: true, untimed })).toBe(note);
});

const HELD = { metric: 'http_req_duration', threshold: 'p(95)<600', observed: 349, passed: true, aborted: false };

test('a percentile of few samples gets a note', () => {
  expect(thresholdNote({ ...HELD, fewSamples: 120 })).toBe('is based on only 120 samples, so another run may differ');
  expect(thresholdNote(HELD)).toBeUndefined();
});

test('a threshold that holds only without the warm-up is a warning with the other value', () => {
  const scenario = { ...sampleRun().scenarios[0], subjects: [], thresholds: [{ ...HELD, withWarmUp: 806 }] };
  const reasons = decide(scenario);
  expect(reasons).toEqual([{ kind: 'held-without-warm-up', exitCode: 0, threshold: 0 }]);
  expect(describeReason(reasons[0], scenario)).toMatch(
    /^threshold http_req_duration p\(95\)<600 holds only without the warm-up of 2\S*s: with it, the value is 806ms; a warm-up of 0s/,
  );
});
