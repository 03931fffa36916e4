import { expect, test } from 'vitest';
import { makeEvidence, makeMember, stepAt, stepsOf } from './testing/evidence.ts';
import { verdictOf } from './verdict.ts';

const traces = { spansLost: 0, spansDropped: 0, list: [{ keptFor: ['slowest'] }] };
const left = (kind, ms, more) => makeEvidence({ steps: stepsOf(kind, [ms]), ...more });
const findings = [{ load: 'other' }, { load: 'web' }];
const fault = (more) => ({
  faults: [{ proof: { proven: false } }, { proof: { proven: true }, nodes: ['other', 'api-1'], startMs: 0, endMs: 9, ...more }],
  memberResources: [makeMember('api'), makeMember('db')],
});
const ALL = 'named parts account for 100% of p99';

test.for([
  [[left('own', 10), left('own', 50)], {}, 'complete', 'named parts account for 50% of p99'],
  [[left('own', 51)], {}, 'partial', '51% of p99 has no known cause'],
  [
    [makeEvidence({ steps: [stepAt('other', 0, 20), stepAt('own', 0, 10)], meanMs: 50 })],
    {},
    'partial',
    '60% of p99 has no known cause',
  ],
  [[left('other', 60)], {}, 'partial', '60% of p99 is unexplained: the system sends no spans for it'],
  [[left('own', 29, { meanMs: 50 })], {}, 'partial', 'nothing stands out; 58% of p99, 29.0ms, lies outside named spans'],
  [[left('own', 29, { meanMs: 50 })], { findings }, 'partial', '58% of p99 has no known cause'],
  [[left('call', 30, { meanMs: 50 })], { findings }, 'partial', 'findings account for only 40% of p99'],
  [[left('call', 60)], { findings: findings.slice(0, 1) }, 'complete', `1 finding and ${ALL}`],
  [
    [left('call', 50), left('call', 29, { meanMs: 29 }), left('call', 90, { sample: { phase: 'fault' } })],
    { findings },
    'complete',
    `2 findings and ${ALL}`,
  ],
  [[left('call', 1)], { notKnown: [{}] }, 'partial', `${ALL}, but some causes are unknown`],
  [
    [left('own', 1, { sample: { group: 'typical' } }), left('own', 1, { sample: { requests: [] } })],
    {},
    'partial',
    'timeline and fault windows; no traces of the slowest requests',
  ],
  [[left('own', 1)], { traces: { ...traces, spansLost: 5, lostBecause: 'a crash' } }, 'partial', '5 spans were lost: a crash'],
  ...[{}, { nodes: ['api'] }].map((more) => [[left('own', 60)], fault(more), 'complete', ALL]),
  ...[{ nodes: ['db-1'] }, { endMs: 0 }, { proof: { proven: false } }].map((more) => [
    [left('own', 60)],
    fault(more),
    'partial',
    '60% of p99 has no known cause',
  ]),
])('the verdict (%#)', ([samples, { findings = [], notKnown = [], ...more }, explained, summary]) => {
  expect(verdictOf({ traces, faults: [], loads: [], ...more }, samples, { findings, notKnown }, false)).toEqual({
    explained,
    summary,
  });
});
