import { expect, test } from 'vitest';
import { RedirectCounts } from '../load/statistics/requests/redirect-counts.ts';
import { findRedirectedFlows } from './redirected-flows.ts';

const LOGIN = { count: 1, place: '/login', isLogin: true };
const HOME = { count: 1, place: '/home' };
const FLOW = [{ kind: 'request', load: 'a', name: 'GET /account', periods: [] }];

test.each([
  ['every request of a flow ends at the login', [LOGIN], FLOW, [99]],
  ['every request of the workload http ends there, in a stored result', [LOGIN], [], [99]],
  ['a k6 script, which counts each redirect, ends there', [undefined, { ...LOGIN, areCounted: true }], FLOW, [99]],
  ['two of three requests end at two logins', [undefined, LOGIN, { ...LOGIN, place: '/sso' }], FLOW, [99]],
  ['a flow is sent to the login, and then logs in', [LOGIN, undefined], FLOW, []],
  ['a flow always ends at another page', [HOME], FLOW, [0]],
  ['the workload http always ends at another page', [HOME], [], []],
])('%s', (_name, iteration, subjects, exitCodes) => {
  const counts = new RedirectCounts();
  for (let round = 0; round < 10; round++) for (const redirected of iteration) counts.add(redirected);
  const reasons = findRedirectedFlows({ network: [{ load: 'a', ...counts.result() }], subjects });
  expect(reasons.map(({ exitCode }) => exitCode)).toEqual(exitCodes);
});
