import { expect, test } from 'vitest';
import { range, repeat } from '../calls/testing/builders.ts';
import { canProfile, failureWords, hotFunction, named, percent, profileOf, routeWords, whereWords } from './format.ts';
import { findRoutes } from './headline.ts';
import { makeEvidence } from './testing/evidence.ts';

test('a tiny share is 0%', () => expect([0.0004, 0.0005].map((share) => percent(share))).toEqual(['0%', '0.1%']));

test('only a statement is shortened in its middle', () => {
  const text = `SELECT ${'some_column, '.repeat(20)}id FROM orders`;
  expect([text, `cannot ${text}`].map((each) => named(each).includes('FROM orders'))).toEqual([true, false]);
});

test.for([
  ['baseline', '1 of 10 requests after the warm-up'],
  ['after', '2 of 20 requests'],
])('failures are counted in their load and the phase %s', ([phase, text]) => {
  const failures = [
    ['web', 'baseline', 'A', 1],
    ['web', 'after', 'A', 2],
    ['other', phase, 'A', 4],
    ['web', 'warmup', 'A', 8],
  ].map(([load, phase, code, count]) => ({ load, phase, code, count }));
  const statistics = failures.map((each) => ({ ...each, count: 10 * each.count }));
  expect(failureWords(makeEvidence({ sample: { phase, code: 'A' }, result: { failures, statistics } }))).toBe(
    `${text} failed with \`A\``,
  );
});

test("a service's profile is that of its busiest member", () => {
  const profiles = [
    ['api', 1],
    ['api', 2],
    ['db', 3],
  ].map(([service, busyMs]) => ({ service, busyMs }));
  expect(profileOf({ profiles }, 'api')).toEqual(profiles[1]);
  expect([undefined, 'go', 'ruby'].map(canProfile)).toEqual([true, true, false]);
});

const SPREAD = "No single function stands out: each takes less than 20% of the service's CPU time.";
test.for([
  [[], '', SPREAD],
  [[0.19], '', SPREAD],
  [[0.2], ', above all in `f`', '20% of its CPU profile is in `f`.'],
  [[0.5], ', above all in `f`', '50% of its CPU profile is in `f`.'],
  [[0.51], ', mostly in `f`', '51% of its CPU profile is in `f`.'],
])('the hot function with the shares %j', ([shares, clause, evidence]) => {
  expect(hotFunction({ ownFunctions: shares.map((share) => ({ name: 'f', share })) })).toEqual({ clause, evidence });
});

const links = { route: 'GET /a' };
test.for([
  [{ load: 'web' }, 1, ''],
  [{ load: 'web', phase: 'after', links }, 2, ' (load `web`, phase after)'],
  [{ load: '' }, 2, ''],
  [{ load: 'url1' }, 2, ' (`GET /a`)'],
  [{ load: 'url1', links }, 2, ''],
])('the place of %j among %i loads', ([sample, length, text]) => {
  expect(
    whereWords(
      { phase: 'baseline', ...sample },
      { loads: { length }, routes: [{ load: 'url1', name: 'GET /a', isFixed: true }] },
    ),
  ).toBe(text);
});

const detection = { service: 'api', subject: 'q', minCalls: 5 };
const guilty = { from: 'api', name: 'q', calls: range(5) };
const innocent = [
  { ...guilty, from: 'bank' },
  { ...guilty, name: 'r' },
  { ...guilty, calls: range(4) },
];
const callsOf = (count) => ({
  byName: innocent,
  routes: [
    ...repeat(count, (at) => ({ load: `load${at}`, name: `r${at}`, byName: [...innocent, guilty] })),
    { load: 'load0', name: 'other', byName: innocent },
  ],
});

test.for([
  [3, undefined, {}, ['This call is made for `r0`, `r1`, `r2`.']],
  [5, 'r0', {}, ['This call is also made for `r1`, `r2`, `r3` and 1 more.']],
  [1, 'r0', {}, []],
  [0, undefined, {}, ['Add --count-calls to see which routes cause it.']],
  [0, undefined, { survey: {} }, []],
  [0, undefined, { calls: undefined }, []],
] as const)('a call of %i routes, of which %s is mentioned (%#)', ([count, mentioned, more, expected]) => {
  expect(routeWords(detection, { configuration: {}, calls: callsOf(count), ...more }, mentioned)).toEqual(expected);
});

test.for([
  ['', ['r0', 'r1']],
  ['load0', ['r0']],
])('the routes of a finding in the load "%s"', ([load, names]) => {
  expect(findRoutes(detection, { load }, { calls: callsOf(2) }).map(({ name }) => name)).toEqual(names);
});
