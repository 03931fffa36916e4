import { expect, test } from 'vitest';
import { repeat } from '../../calls/testing/builders.ts';
import { countRequests, makeEvidence, NOISY, readAloud, stepAt, stepsOf, STRAINED } from '../testing/evidence.ts';
import { tooFewWorkers } from './too-few-workers.ts';

function detect(workers, { caller, language, ...more } = {}) {
  const steps = stepsOf('queue', [100], { caller, waitsFor: language && { resource: { 'telemetry.sdk.language': language } } });
  return tooFewWorkers.detect(
    makeEvidence({
      steps,
      spans: [...repeat(workers, () => stepAt('own', 0, 100)), stepAt('call', 0, 100)],
      result: countRequests(1),
      ...more,
    }),
  );
}
const fastest = (min) => ({
  result: {
    statistics: [
      ['web', 'ok', min],
      ['web', 'ok', 99],
      ['web', 'fail', 1],
      ['other', 'ok', 1],
    ].map(([load, outcome, ms]) => ({ load, outcome, responseTime: { min: ms } })),
  },
});

test('the limit may also be that of the caller', () => {
  expect(readAloud(detect(2, { caller: 'proxy' }))).toEqual([
    '`api` has too few workers, or `proxy` has too few connections to it: it handles 2 requests at once, and others wait 100ms in a queue',
    'It never handled more, and was at that limit while requests waited. Each request takes 100ms, so it can serve about 20 a second.',
    '50% of that time went to `GET /rates`, which takes 100ms.',
  ]);
});

test.for([
  [1, {}, 1],
  [0, {}, 0],
  [1, { language: 'nodejs' }, 0],
  [2, { language: 'nodejs' }, 1],
  [2, { meanMs: 400 }, 0],
  [2, { result: { ...NOISY, ...countRequests(1) } }, 0],
  [2, { api: STRAINED }, 0],
  [2, { wholeSinceMs: 1 }, 0],
  [2, fastest(50), 1],
  [2, fastest(51), 0],
])('%i workers with %j (%#)', ([workers, more, count]) => {
  expect(detect(workers, more)).toHaveLength(count);
});
