import { expect, test } from 'vitest';
import { between, mapOf } from '../observe/calls/testing/builders.ts';
import { indexSamples } from './request-profiles.ts';

test('a request gets the samples and waits that began within 1 ms of it, from all members of a service', () => {
  const recorded = (...times) => ({ samples: times.map((atMs) => ({ atMs })), waits: times.map((ms) => between(ms, 99)) });
  const samplesOf = indexSamples([
    { service: 'api', processes: [recorded(22, 21, 9)] },
    { service: 'api', processes: [recorded(9.5)] },
    { service: 'db', processes: [] },
  ]);
  expect(samplesOf(between(10, 20))).toEqual(mapOf({ api: recorded(9.5, 21) }));
});
