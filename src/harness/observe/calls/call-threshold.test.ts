import { expect, test } from 'vitest';
import { observeCalls } from './call-threshold.ts';
import { makeCalls, requestAt, TO_DB } from './testing/builders.ts';

const single = [
  requestAt(0, 1, { calls: makeCalls(1) }),
  requestAt(0, 1, { calls: makeCalls(2) }),
  requestAt(0, 1, { load: 'admin', name: 'GET /b', calls: makeCalls(6, { forwardedTo: ['replica'] }) }),
];
const counted = { single, routes: single, dependencies: [TO_DB, { from: 'db', to: 'replica' }], hasPass: true };
const gaps = [{ reason: 'of a cluster' }];

test.for([
  ['min', {}, { observed: 1 }],
  ['med', {}, { observed: 2 }],
  ['avg', {}, { observed: 3 }],
  ['max', {}, { observed: 6, note: 'in GET /b' }],
  ['max', { load: 'web' }, { observed: 2 }],
  ['min', { operation: 'GET /b' }, { observed: 6 }],
  ['avg', { member: 'replica' }, { observed: 2 }],
])('the %s of the calls with the tags %j', ([kind, tags, expected]) =>
  expect(observeCalls(counted, tags, { kind })).toEqual(expected),
);

test.for([
  [
    { dependencies: [] },
    'no query or call between the services was seen; load a route that calls a dependency, or remove this threshold',
  ],
  [
    { dependencies: [{ ...TO_DB, unread: ['tls'] }] },
    "the calls from api to db were not seen; choose another dependency with the threshold's tag `member`",
  ],
  [{ gaps }, 'some calls were not seen, because of a cluster; choose a dependency with the tag `member`'],
  [{ single: single.slice(0, 2) }, 'GET /b succeeded too rarely in the survey to count its calls; fix its failures first'],
  [
    { single: [], routes: [] },
    "no such request has succeeded; compare the threshold's tags with the routes in the report, and fix their failures",
  ],
  [
    { single: [single[0], { ...single[2], doubtful: makeCalls(1) }] },
    'between 3.5 and 4, because some calls could not be told from background work during GET /b',
  ],
])('a threshold without a value says why (%#)', ([more, note]) =>
  expect(observeCalls({ ...counted, ...more }, {}, { kind: 'avg' })).toEqual({ note }),
);

test('a gap does not concern a chosen dependency', () =>
  expect(observeCalls({ ...counted, gaps }, { member: 'db' }, { kind: 'min' })).toEqual({ observed: 1 }));
