import { expect, test } from 'vitest';
import { callAt, makeRequests, TO_DB } from '../../calls/testing/builders.ts';
import { makeLinkEvidence } from '../testing/evidence.ts';
import { refusedConnections } from './refused-connections.ts';

const calls = { dependencies: [TO_DB, { from: 'api', to: 'cache', refused: true }] };
const detect = (callMs, meanMs, faults = []) =>
  refusedConnections.detect(
    makeLinkEvidence(makeRequests(2), [callAt(0, 2 * callMs), callAt(0, 90, { from: 'bank' })], {
      meanMs,
      result: { calls, faults },
    }),
  );

test('refusals may explain the time outside calls', () => {
  expect(detect(70, 100)).toEqual([
    {
      service: 'api',
      remedy: expect.stringMatching(/^Check that `cache` listens/),
      subject: 'refusals of cache',
      peer: 'cache',
      sentence: '`cache` refuses the connections of `api`, which probably retries while requests wait',
      steps: [],
      isUndecided: true,
      evidence: [
        'The port was closed for most of the load, and calls do not account for 30.0ms of p99.',
        'Check that `cache` listens on that port. If it is optional, turn off the retries of its client.',
      ],
    },
  ]);
});

test('a short time, a small share and a fault rule them out', () =>
  expect([detect(1, 30), detect(141, 200), detect(70, 100, [{}])]).toEqual([[], [], []]));
