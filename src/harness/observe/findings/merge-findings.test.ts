import { expect, test } from 'vitest';
import { computingRoute } from './detectors/computing-route.ts';
import { connectionPerRequest } from './detectors/connection-per-request.ts';
import { mergeFindings } from './merge-findings.ts';

function found(detector, name, costMs) {
  const route = { load: 'a', name };
  return {
    detector,
    detection: { service: 'web' },
    finding: { kind: detector.kind, headline: name, evidence: [], routes: [route] },
    sample: { phase: 'baseline', group: 'typical', links: { route }, requests: [] },
    share: 0.35,
    costMs,
  };
}

test.for([
  [['/a'], computingRoute],
  [['/a', '/b', '/c'], connectionPerRequest],
])('a cause in the routes %j ranks by its time in all of them', ([routes, first]) => {
  const all = [found(computingRoute, '/a', 33), ...routes.map((name) => found(connectionPerRequest, name, 22))];
  expect(mergeFindings(all)[0].kind).toBe(first.kind);
});
