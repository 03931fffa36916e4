import { expect, test } from 'vitest';
import { callAt, makeRequests, repeat } from '../../calls/testing/builders.ts';
import { makeLinkEvidence } from '../testing/evidence.ts';
import { connectionPerRequest } from './connection-per-request.ts';

function detect(opened, requests, { ms = 2, gapMs = 100, use = {}, ...more } = {}) {
  const calls = repeat(opened, (at) =>
    callAt(gapMs * at, gapMs * at + ms, { kind: 'connect', name: 'connect', protocol: '', connection: `${at}` }),
  );
  const background = [
    callAt(0, 1, { connection: '0', ...use }),
    ...[{ from: 'worker' }, { to: 'cache' }].map((edge) => callAt(0, 9_000, { ...edge, connection: 'other' })),
  ];
  return connectionPerRequest.detect(makeLinkEvidence(makeRequests(requests), calls, { background, ...more }));
}
const ADVICE = 'Share one pool among the requests, and let it keep its idle connections.';
const EACH = 'a new connection to `db` for each request';

test('the handshakes are the cost', () => {
  expect(detect(3, 3)).toMatchObject([
    {
      service: 'api',
      subject: 'connections to db',
      peer: 'db',
      totalMs: 6,
      steps: { length: 3 },
      evidence: [
        'It opened 3 connections for 3 requests. Each handshake takes 2.00ms here, and longer across a network.',
        ADVICE,
      ],
    },
  ]);
});

test.for([
  [3, 10, {}, 'a new connection to `db` for 3 in 10 requests'],
  [3, 11, {}],
  [2, 2, { ms: 1 }],
  [9, 10, {}, EACH],
  [15, 10, {}, '2 new connections to `db` for each request'],
  [3, 3, { gapMs: 0 }],
  [3, 3, { links: { minMs: 30 } }],
  [3, 3, { use: { kind: 'call' } }],
  [3, 3, { use: { kind: 'call' }, ms: 30 }, EACH],
] as const)('%i connections for %i requests, with %j', ([opened, requests, more, text]) =>
  expect(detect(opened, requests, more)[0]?.sentence).toBe(text && `\`api\` opens ${text}`),
);

test.for([
  [{ file: 'a.py', library: 'django' }, 'In Django'],
  [{ name: 'sqlalchemy' }, 'In SQLAlchemy'],
  [{ file: 'a.go' }, "With Go's database/sql"],
  [{ file: 'A.kt' }, 'On the JVM'],
  [{ file: 'a.ts' }, 'In Node'],
  [{ file: 'a.mjs' }, 'In Node'],
  [{ file: 'django/a.go.kt.json/django', library: 'sqlalchemy-sqlalchemy' }, ''],
])('the setting for %j', ([place, start]) => {
  const advise = (service, use) =>
    [{ computing: [{ service }, { service, functions: [place] }] }, { callSites: [{ from: service, place }] }].map(
      (figures) =>
        detect(3, 3, { use, result: { survey: { routes: [{}, { figures }] } } })[0]
          .evidence[1].slice(ADVICE.length + 1)
          .split(',')[0],
    );
  expect([advise('api'), advise('bank'), advise('api', { protocol: 'redis' })]).toEqual([
    [start, start],
    ['', ''],
    ['', ''],
  ]);
});
