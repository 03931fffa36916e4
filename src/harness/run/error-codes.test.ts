import { expect, test } from 'vitest';
import { arrivals, scenarioOf } from '../load/users/testing/fake-server.ts';
import { codeProblems } from './error-codes.ts';

const loads = { own: arrivals(10, '5s', { workload: { kind: 'http', url: '/query' } }), registers: arrivals(10, '5s') };
const problemsOf = (metric: string) => codeProblems(scenarioOf(loads, { thresholds: { [metric]: ['count==0'] } }));

test.each(['errors', 'errors{load:registers,code:deadline-exceeded}', 'errors{load:own,code:503}', 'errors{code:503}'])(
  '%s may be measured',
  async (metric) => expect(await problemsOf(metric)).toEqual([]),
);

test('a code that no error of the loads has is refused, with a suggestion', async () => {
  expect(await problemsOf('errors{load:registers,code:deadline-exceded}')).toEqual([
    "test: thresholds['errors{load:registers,code:deadline-exceded}'] names the code 'deadline-exceded', which no error has; did you mean 'deadline-exceeded'?",
  ]);
  // This code means an answer, not an error.
  expect((await problemsOf('errors{load:registers,code:cas-mismatch}')).join()).toContain(
    'which no error has; there are not-leader, ',
  );
});

test("a user's client may have any code", async () => {
  const client = () => ({ read: () => Promise.resolve(1), write: () => Promise.resolve() });
  const own = arrivals(10, '5s', { workload: { kind: 'registers', client } });
  expect(await codeProblems(scenarioOf({ own }, { thresholds: { 'errors{code:HTTP_503}': ['count==0'] } }))).toEqual([]);
});

test.each([
  ...['500', '4xx', 'http_503', 'econnrefused', 'DeadlineExceeded', 'CERT_HAS_EXPIRED'].map((code) => [code, 0] as const),
  ...['200', '2xx', '5OO', 'timeout', 'UNAVAILABLE', 'no-leader'].map((code) => [code, 1] as const),
])('code:%s of an HTTP load has %i problems', async (code, problems) =>
  expect(await problemsOf(`errors{load:own,code:${code}}`)).toHaveLength(problems),
);

test('an expected status is no error', async () => {
  const own = arrivals(10, '5s', { workload: { kind: 'http', url: '/query', expectStatus: [404] } });
  const thresholds = { 'errors{code:404}': ['count==0'], 'errors{code:200}': ['count==0'] };
  expect(await codeProblems(scenarioOf({ own }, { thresholds }))).toEqual([expect.stringContaining("the code '404'")]);
});

test('a code must fit the other tags and options', async () => {
  // A GET changes nothing, so its outcome is never in doubt.
  expect((await problemsOf('errors{load:own,code:500,outcome:info}')).join()).toContain('no error with the outcome info has');
  expect(await problemsOf('errors{load:own,code:500,outcome:fail}')).toEqual([]);
  expect(await problemsOf('errors{load:own,code:CHECK_FAILED}')).toHaveLength(1);
  const client = () => ({ read: () => Promise.resolve(1), write: () => Promise.resolve() });
  const own = arrivals(10, '5s', { workload: { kind: 'registers', client } });
  expect(await codeProblems(scenarioOf({ own }, { thresholds: { 'errors{code:cas-mismatch}': ['count==0'] } }))).toHaveLength(1);
});
