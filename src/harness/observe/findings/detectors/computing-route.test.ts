import { expect, test } from 'vitest';
import { makeEvidence, makeMember } from '../testing/evidence.ts';
import { computingRoute } from './computing-route.ts';

const detect = (computing, more) =>
  computingRoute.detect(
    makeEvidence({ sample: { computing: [{ service: 'api', cpuMs: 60, minCpuMs: 30, ...computing }] }, ...more }),
  );
const MEDIAN = 'That is the median CPU time of one request without other load (minimum 30.0ms).';
const SENTENCE = '`api` computes for 60.0ms in each request';
const hot = { name: 'merge', file: 'a.js', line: 7, share: 0.51 };

test('a route without a profile', () => {
  expect(detect({}, { api: {}, members: [makeMember('db')] })).toEqual([
    {
      service: 'api',
      remedy: expect.stringMatching(/^To find the function, profile/),
      subject: 'p99',
      figure: '60.0ms of CPU',
      sentence: SENTENCE,
      steps: [],
      totalMs: 60,
      group: 'no hot function',
      isInOwnCode: false,
      link: { to: 'chart', chart: 'cpu', member: 'api-1' },
      evidence: [
        MEDIAN,
        'To find the function, profile the service. Windtunnel can profile Node, Python and the JVM, with --passes both or --cpu-profile.',
      ],
    },
  ]);
  expect(computingRoute.describeGroup([{}, {}])).toBe(
    'The service also uses much CPU time in 2 other routes. The table of routes has their CPU times.',
  );
});

test.for([
  [
    {},
    {
      subject: 'merge a.js ',
      figure: '60.0ms of CPU, mostly in merge',
      group: undefined,
      isInOwnCode: true,
      evidence: [MEDIAN, '51% of that CPU time is in `merge` (`a.js:7`).'],
    },
  ],
  [{ library: 'json' }, { sentence: `${SENTENCE}, mostly in \`merge\` (\`a.js:7\`)`, isInOwnCode: false }],
  [{ name: '(anonymous)' }, { subject: '(anonymous) a.js 7', figure: '60.0ms of CPU, mostly in a.js:7' }],
  [
    { name: '(anonymous)', file: undefined },
    { figure: '60.0ms of CPU, mostly in (anonymous)', isInOwnCode: false },
  ],
  ...[0.5, 0.2].map((share) => [
    { share },
    { sentence: `${SENTENCE}, above all in \`merge\` (\`a.js:7\`)`, figure: '60.0ms of CPU', isInOwnCode: false },
  ]),
  [
    { share: 0.19 },
    { sentence: SENTENCE, evidence: [MEDIAN, expect.stringMatching(/^19%/), expect.stringMatching(/^No function stands out/)] },
  ],
])('a function with %j', ([more, expected]) => expect(detect({ functions: [{ ...hot, ...more }] })).toMatchObject([expected]));

const calledWith = (kind) => ({
  result: {
    memberResources: undefined,
    calls: {
      byName: [
        { to: 'db', kind: 'statement' },
        { to: 'api', kind },
      ],
    },
  },
});
test.for([
  [{ minCpuMs: 29 }, {}, 0],
  [{}, { meanMs: 200 }, 1],
  [{}, { meanMs: 201 }, 0],
  [{ cpuMs: 100 }, { meanMs: 9_000 }, 1],
  [{}, calledWith('statement'), 0],
  [{}, calledWith('call'), 1],
])('%j with %j is reported %i times', ([computing, more, count]) => {
  expect(detect(computing, more)).toHaveLength(count);
});
