import { expect, test } from 'vitest';
import { makeEvidence, NOISY, profileWith, stepAt, stepsOf } from '../testing/evidence.ts';
import { blockedThread } from './blocked-thread.ts';

const steps = stepsOf('own', [100]);
const api = { busiestThread: [0.07, 0] };
const detect = (more) => blockedThread.detect(makeEvidence({ steps, api, ...more }));

test('a stall in which the thread computes', () => {
  expect(detect({ language: 'ruby', steps: [...steps, stepAt('own', 0, 100, { service: 'bank' })] })).toEqual([
    {
      service: 'api',
      place: expect.stringMatching(/^A CPU profile would name the function/),
      figure: 'up to 100ms',
      sentence: '`api` computes for up to 100ms at a stretch, and serves no request meanwhile',
      steps,
      link: { to: 'chart', chart: 'cpu', member: 'api-1' },
      evidence: [
        'Its traces show no progress in that time, while one of its threads was busy.',
        'Garbage collection could also be the cause: the service sends no metrics about it.',
        "A CPU profile would name the function: record one with its runtime's own profiler.",
      ],
    },
  ]);
  expect(detect({ result: profileWith('hash', 1) })).toMatchObject([
    { evidence: { length: 2 }, link: { to: 'profile', member: 'api-2' } },
  ]);
  expect(detect({ api: { ...api, gcMsPerSecond: 0 } })[0].evidence).toHaveLength(2);
});

test.for([
  ['little more CPU than usual', { api: { busiestThread: [0.1, 0.04] } }, 0],
  ['no quiet second', { api: { busiestThread: 0.23 } }, 1],
  ['99 ms', { steps: stepsOf('own', [99]) }, 0],
  ['more time than CPU', { steps: stepsOf('own', [101]) }, 0],
  ['a small share', { meanMs: 400 }, 0],
  ['noise', { result: NOISY }, 0],
  ['only a statement', { steps: stepsOf('statement', [100]) }, 0],
  ['an internal span too', { steps: [stepAt('statement', 0, 100), stepAt('internal', 0, 100)] }, 1],
])('a stall with %s', ([, more, count]) => expect(detect(more)).toHaveLength(count));
