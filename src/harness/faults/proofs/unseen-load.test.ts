import { expect, test } from 'vitest';
import type { FaultWindow } from '../../result/schema.ts';
import { kubernetesKind } from '../../systems/kinds/kubernetes/kubernetes.ts';
import { kubernetes, kubernetesSchema } from '../../systems/kinds/kubernetes/options.ts';
import { withUnseenLoad } from './unseen-load.ts';

const services = { redis: { labels: { app: 'redis' } }, api: { labels: { app: 'api' }, count: 2, address: 'api:80' } };
const facts = kubernetesKind.facts(kubernetesSchema.parse(kubernetes({ services })));
const proof = { proven: true, observations: ['it ended'] };
const crash: FaultWindow = { kind: 'crash', target: 'api-1', nodes: ['api-1'], startMs: 1, endMs: 2, proof, errors: 0 };

test('a fault on one of several pods that no request noticed stays proven, with a doubt', () => {
  const doubt = expect.stringMatching(/^no request failed, but api-1 may have received none: .* pod of api .*connection: close/);
  expect(withUnseenLoad(crash, facts).proof).toEqual({
    proven: true,
    observations: ['it ended', doubt],
    doubt,
    doubtKind: 'unseen-load',
  });
});

test.each<[string, Partial<FaultWindow>]>([
  ['a request failed', { errors: 1 }],
  ['requests had to wait', { unavailableMs: 900 }],
  ['the victim is the only pod', { nodes: ['redis'] }],
  ['all pods are victims', { nodes: ['api-1', 'api-2'] }],
  ['there is no victim', { nodes: [] }],
])('there is no doubt if %s', (_, change) => expect(withUnseenLoad({ ...crash, ...change }, facts).proof).toEqual(proof));

test('there is no doubt if the run addresses each member itself', () => {
  expect(withUnseenLoad(crash, { members: facts.members }).proof).toEqual(proof);
});
