import { expect, test } from 'vitest';
import { callAt, makeRequests, requestAt, TO_DB } from '../../calls/testing/builders.ts';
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

const STALLED = [requestAt(0, 400), requestAt(30, 405), requestAt(60, 410)];
const later = (ms) => [1_000, 2_000, 3_000].map((fromMs) => requestAt(fromMs, fromMs + ms));
test.for([
  ['of one stall', STALLED, { background: [callAt(500)] }, 0],
  ['of one stall of a service without calls', STALLED, {}, 0],
  ['of one stall, and two more', [...STALLED, ...later(100).slice(1)], {}, 0],
  ['of one stall, and three within the noise', [...STALLED, ...later(59)], {}, 0],
  ['of one stall, and three beyond the noise', [...STALLED, ...later(60)], {}, 1],
  ['during which the service made calls', STALLED, { background: [callAt(140), callAt(280)] }, 1],
  ['that are all requests', STALLED, { links: { minMs: 0 } }, 1],
] as const)('slow requests %s', ([, sent, more, count]) => {
  const result = { calls, instrument: { cpu: 0, eventLoopDelay: { p99: 20 } } };
  const evidence = makeLinkEvidence(sent, [], { result, links: { minMs: 30 }, ...more });
  expect(refusedConnections.detect(evidence)).toHaveLength(count);
});
