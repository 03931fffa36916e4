import { expect, test } from 'vitest';
import type { Failure } from '../../../result/schema.ts';
import { failureRows, phasesOfFailures } from './failures.ts';
import { recordFixedRoutes } from '../../../result/testing/sample-run.ts';

const failure = (load: string, count: number, more: Partial<Failure> = {}): Failure => ({
  load,
  operation: 'get',
  code: 'ECONNREFUSED',
  outcome: 'fail',
  phase: 'baseline',
  count,
  ...more,
});

test('a row for each load and code, that with most failures first, with its most frequent message', () => {
  const failures = [
    failure('a', 3, { message: 'one' }),
    failure('b', 4, { message: 'rare' }),
    failure('b', 5, { message: 'often', phase: 'fault' }),
    failure('b', 6, { message: 'often', operation: 'put' }),
    failure('b', 7),
    failure('a', 9, { code: 'HTTP_503' }),
  ];
  const rows = failureRows({ configuration: {}, faults: [], failures });
  expect(rows.map(({ load, code, count, sample }) => [load, code, count, sample])).toEqual([
    ['b', 'ECONNREFUSED', 22, 'often (and at least 1 other message); nothing listens there: is the service running?'],
    ['a', 'HTTP_503', 9, 'Service Unavailable'],
    ['a', 'ECONNREFUSED', 3, 'one; nothing listens there: is the service running?'],
  ]);
  expect(phasesOfFailures(rows)).toEqual(['baseline', 'fault']);
  expect(rows[0]?.phases.get('fault')).toBe(5);
  const [thrown] = failureRows({
    configuration: {},
    faults: [],
    failures: [failure('a', 1, { message: 'one', stack: 'at buy (shop.ts:7:5)' })],
  });
  expect(thrown?.stack).toBe('at buy (shop.ts:7:5)');
});

test.each([
  ['DEPTH_ZERO_SELF_SIGNED_CERT', /--cacert.*--insecure/],
  ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', /--cacert.*--insecure/],
  ['ENOENT', /no such socket/],
  ['invalid-response', /HTTP\/2 alone/],
])('%s comes with advice', (code, advice) => {
  const [row] = failureRows({ configuration: {}, faults: [], failures: [failure('a', 1, { code, message: 'why' })] });
  expect(row?.sample).toMatch(/^why; /);
  expect(row?.sample).toMatch(advice);
});

test('what a service says with an error status stands alone, without the name of the status', () => {
  const failures = [failure('a', 3, { code: 'HTTP_500', message: 'ECONNRESET' })];
  expect(failureRows({ configuration: {}, faults: [], failures })[0]?.sample).toBe('ECONNRESET');
});

test('a longer timeout is not advised if only a fault made requests late', () => {
  const failures = [failure('a', 3, { code: 'deadline-exceeded', phase: 'fault' })];
  expect(failureRows({ configuration: { operationTimeoutMs: 2_000 }, failures })[0]?.sample).toBe(
    'no response within operationTimeout (2.0s): the fault made requests hang',
  );
});

test('the option that ends an operation is named', () => {
  const failures = [
    failure('a', 3, { code: 'deadline-exceeded' }),
    failure('b', 1, { code: 'deadline-exceeded', message: 'late' }),
  ];
  const samples = failureRows({ configuration: { operationTimeoutMs: 2_000 }, failures }).map(({ sample }) => sample);
  expect(samples[0]).toBe('no response within operationTimeout (2.0s): raise --timeout if responses may take longer');
  expect(samples[1]).toMatch(/^late; not complete within operationTimeout/);
  const told = [failure('a', 3, { code: 'DEADLINE_EXCEEDED', message: 'no answer within 2 s' })];
  expect(failureRows({ configuration: { operationTimeoutMs: 2_000 }, failures: told })[0]?.sample).toBe(samples[0]);
  const loads = { a: { workload: { kind: 'http', timeoutMs: 300 } }, b: { workload: { kind: 'http' } } };
  const rows = failureRows({ configuration: { operationTimeoutMs: 2_000, loads }, failures });
  expect(rows.map(({ sample }) => sample)).toEqual([
    'no response within its timeout (300ms): raise it if responses may take longer',
    samples[1],
  ]);
});

test.each([
  ['http', 'HTTP_302', /^why; use the final URL, or .*followRedirects \(-L\).*--expect-status/],
  ['http', 'HTTP_304', /^why$/],
  ['function', 'HTTP_302', /^why; run --once/],
  ['function', 'HTTP_403', /^why; run --once shows each request and response$/],
])('the advice in a workload %s on %s', (kind, code, advice) => {
  const failures = [failure('a', 1, { code, message: 'why' })];
  const [row] = failureRows({
    configuration: {},
    faults: [],
    failures,
    stepFailures: kind === 'function' ? failures : [],
  });
  expect(row?.sample).toMatch(advice);
});

test.for([
  ['fault', [{ kind: 'crash', target: 'db' }], [], 'nothing listened there during or after the crash of db'],
  ['after', [{ kind: 'crash' }, { kind: 'pause' }], [], 'nothing listened there during or after a fault'],
  ['baseline', [], [{ member: 'db' }], 'nothing listened there, and db had ended'],
  ['baseline', [{ kind: 'crash', target: 'db' }], [], 'nothing listens there: is the service running?'],
])('a connection that is refused in the phase %s is explained by what the run did: %#', ([phase, faults, casualties, advice]) => {
  const failures = [failure('a', 1, { phase } as Partial<Failure>)];
  expect(failureRows({ configuration: {}, failures, faults, casualties } as never)[0]?.sample).toBe(advice);
});

test.each([
  { loads: { a: { workload: { kind: 'http', proxy: 'http://127.0.0.1:3128' } } } },
  { loads: { a: { workload: { kind: 'function' } } }, clients: { http: { proxy: 'http://127.0.0.1:3128' } } },
])('a refused connection of a load with a proxy is blamed on the proxy: %#', (configuration) => {
  const stepFailures = 'clients' in configuration ? [failure('a', 2)] : [];
  const rows = failureRows({ configuration, faults: [], stepFailures, failures: [failure('a', 2), failure('b', 1)] });
  expect(rows.map(({ sample }) => sample)).toEqual([
    'nothing listens there: is the proxy running?',
    'nothing listens there: is the service running?',
  ]);
});

test("the timeout of a flow's request is not blamed on operationTimeout, because its message names the limit", () => {
  const message = 'the stream did not end within 1.00s; to wait longer, raise the option timeout of the call';
  const failures = [failure('a', 1, { code: 'deadline-exceeded', message })];
  const scenario = { configuration: { operationTimeoutMs: 2_000 }, faults: [], failures };
  expect(failureRows({ ...scenario, stepFailures: failures })[0]?.sample).toBe(message);
  expect(failureRows(scenario)[0]?.sample).toContain('operationTimeout');
});

test.for([
  ['HTTP_301', 'redirects to /api/tags/', {}, /tags\/; use the final URL/],
  ['HTTP_301', 'redirects to /authors/', {}, /authors\/; use the final URL/],
  ['HTTP_301', 'redirects to /login/', {}, /login\/; use the final URL/],
  ['HTTP_302', 'redirects to /users/sign_in', {}, /a login page means that the session is not accepted; send .*-H/],
  ['HTTP_401', 'why', {}, /^why; send .*with -H, such as in the header Authorization$/],
  ['HTTP_403', 'why', { Cookie: '***' }, /^why; check the credentials in the header Cookie \(-H\)$/],
])('the advice for one URL on %s: %s', ([code, message, headers, advice]) => {
  const configuration = { loads: { a: { workload: { kind: 'http', method: 'GET', url: '/', headers } } } };
  const [row] = failureRows({
    configuration,
    routes: recordFixedRoutes(configuration.loads),
    faults: [],
    failures: [failure('a', 1, { code, message })],
  });
  expect(row?.sample).toMatch(advice);
});

test.for([
  ['constant-arrival-rate', 200, 0, /, or lower --rate, because single requests were quick enough$/],
  ['constant-vus', 200, 0, /, or lower --vus/],
  ['constant-arrival-rate', 3_000, 0, /take longer$/],
  ['constant-arrival-rate', 200, 1, /take longer$/],
] as const)('a timeout under %s, after %i ms and %i failures alone', ([executor, max, failed, advice]) => {
  const [row] = failureRows({
    configuration: { operationTimeoutMs: 2_000, loads: { a: { executor } } },
    survey: { routes: [{ load: 'a', failed, figures: { timeMs: { max } } }] },
    failures: [failure('a', 3, { code: 'deadline-exceeded' })],
  });
  expect(row?.sample).toMatch(advice);
});

test('a redirect that the client of a checked workload did not follow names the option of its requests', () => {
  const configuration = { loads: { a: { workload: { kind: 'registers', hasClient: true } } } };
  const failures = [failure('a', 1, { code: 'HTTP_307', message: 'redirects to http://db-2/key' })];
  expect(failureRows({ configuration, faults: [], failures })[0]?.sample).toMatch(/the option `redirects: 1`$/);
});
