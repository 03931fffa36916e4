import { expect, test } from 'vitest';
import { between, range, repeat } from '../calls/testing/builders.ts';
import { describeCallSites, isIssuedOnHotLine, listSurveySamples } from './survey-samples.ts';

const route = { load: 'web', name: 'GET /a' };
const sample = (computing, { open, p50 } = {}) =>
  listSurveySamples({
    survey: { routes: [route, { ...route, open, figures: { timeMs: range(100), computing: [computing] } }] },
    requests: p50 === undefined ? [] : [{ load: 'web', name: 'GET', p50 }],
  });

test('a route that computes is a sample of one typical request', () => {
  const samples = sample({ cpuMs: 80 }, { p50: 40 });
  expect(samples).toEqual([
    {
      group: 'tail',
      words: 'the time of `GET /a`',
      noun: 'request',
      phase: 'baseline',
      load: 'web',
      during: between(0, 100),
      meanMs: 100,
      requests: [],
      cold: [],
      computing: [{ cpuMs: 80 }],
      links: {
        route: 'GET /a',
        minMs: 0,
        sent: [{ ...route, ...between(0, 100), operation: 'GET', outcome: 'ok' }],
        calls: [],
        aloneMs: expect.any(Function),
        areRoutesKnown: true,
      },
    },
  ]);
  expect(samples[0].links.aloneMs()).toBe(100);
});

test.for([
  [{ cpuMs: 80 }, { p50: 39 }, 0],
  [{ cpuMs: 300 }, { p50: 50 }, 1],
  [{ cpuMs: 80, minCpuMs: 60 }, { open: 'a job' }, 1],
  [{ cpuMs: 80, minCpuMs: 59 }, { open: 'a job' }, 0],
])('%j with %j counts %i times', ([computing, more, count]) => {
  expect(sample(computing, more)[0].computing).toHaveLength(count);
});

test('the lines of a call are those of its route, or of three routes', () => {
  const site = { from: 'api', name: 'q', place: { name: 'list' } };
  const routes = [
    route,
    ...repeat(4, (at) => ({
      name: `r${at}`,
      figures: {
        callSites: [
          { ...site, from: 'bank' },
          { ...site, name: 'r' },
          { ...site, ...(at === 3 && { caller: { name: 'handle' } }) },
        ],
      },
    })),
  ];
  const say = (links) => describeCallSites({ service: 'api', subject: 'q' }, { links }, { survey: { routes } });
  expect([say(), say({ route: 'r3' })]).toEqual([
    repeat(3, (at) => `\`r${at}\` issues it in \`list\`.`),
    ['`r3` issues it in `list`, called from `handle`.'],
  ]);
});

test.for([
  [{}, {}, true],
  [{ library: undefined }, {}, false],
  [{ share: 0.5 }, {}, false],
  [{ line: 106 }, {}, false],
  [{}, { name: 'another query' }, false],
  [{}, { from: 'bank' }, false],
])('with the hottest function %j and the call site %j, the call is on the hot line: %s', ([hot, site, expected]) => {
  const place = { name: 'to_representation', file: 'serializers.py', line: 105 };
  const figures = {
    computing: [{ service: 'api', functions: [{ ...place, library: 'django', share: 0.57, ...hot }] }],
    callSites: [{ from: 'api', name: 'q', place, ...site }],
  };
  const survey = { routes: [{ name: 'GET /a', figures }] };
  expect(isIssuedOnHotLine({ service: 'api', subject: 'q' }, { links: { route: 'GET /a' } }, { survey })).toBe(expected);
});
