// Flags of `windtunnel http` and `windtunnel grpc`, as scenarios and as files of --write.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { loadScenarios } from '../harness/scenario/discover.ts';
import type { GrpcWorkload, HttpWorkload, Scenario } from '../harness/scenario/scenario.ts';
import { validateScenario } from '../harness/scenario/validate.ts';
import { parseInvocation } from './command.ts';
import { grpc, grpcRequest } from './commands/grpc.ts';
import { http, httpRequest } from './commands/http.ts';
import { provideValues, RequestVariables } from '../harness/inputs/source/request-variables.ts';
import type { PlainScenario } from '../harness/inputs/source/scenario-source.ts';
import { requestScenario, requestSource } from './request-scenario.ts';

let folder: string;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-request-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

async function scenarioOf(url: string, ...args: string[]) {
  const invocation = parseInvocation(http, args);
  return requestScenario(await httpRequest(url, invocation), invocation);
}

test('a URL alone is an even rate, with more users than can be busy', async () => {
  expect(validateScenario(await scenarioOf('localhost:3000/items/7?x=1'), 'test')).toMatchObject({
    name: 'get-localhost-3000-items-7',
    description: 'GET http://localhost:3000/items/7: 100 requests a second for 20s.',
    system: { kind: 'external' },
    operationTimeoutMs: 10_000,
    loads: {
      requests: {
        executor: 'constant-arrival-rate',
        rate: 100,
        durationMs: 20_000,
        preAllocatedVUs: 1_100,
        gracefulStopMs: 10_000,
        workload: { kind: 'http', url: 'http://localhost:3000/items/7?x=1', method: 'GET' },
      },
    },
    thresholds: [{ threshold: 'rate<0.01' }, { threshold: 'rate<1', abortOnFail: true }],
  });
});

test('a name and password in the URL are sent as curl sends them, and stand in no title', async () => {
  const scenario = await scenarioOf('http://me:s%40cret@localhost/a');
  const authorization = `Basic ${Buffer.from('me:s@cret').toString('base64')}`;
  expect(scenario.loads['requests']?.workload).toMatchObject({ url: 'http://localhost/a', headers: { authorization } });
  expect(JSON.stringify({ ...scenario, loads: {} })).not.toContain('cret');
  const given = { kind: 'http', url: 'http://me:secret@localhost/a' } as const;
  const loads = { requests: { executor: 'constant-vus', vus: 1, duration: '1s', workload: given } as const };
  expect(() => validateScenario({ ...scenario, loads }, 'test')).toThrow('url must have no name and password');
});

test.each([
  [['--rate', '30/m', '--timeout', '1s'], { executor: 'constant-arrival-rate', rate: 30, timeUnit: '1m', preAllocatedVUs: 1 }],
  [['--rate', '500', '--vus', '7'], { executor: 'constant-arrival-rate', rate: 500, preAllocatedVUs: 7 }],
  [['-c', '32', '--duration', '1m'], { executor: 'constant-vus', vus: 32, duration: '1m' }],
  [['--rate', '1.1k'], { rate: 1_100 }],
  [['--rate', '100/min'], { rate: 100, timeUnit: '1m' }],
  [['--rate', '5/100ms', '--timeout', '1s'], { rate: 5, timeUnit: '100ms', preAllocatedVUs: 100 }],
  [['-n', '10k', '-c', '1k'], { iterations: 10_000, vus: 1_000 }],
  [
    ['--stage', '30s:10,1m:10', '--stage', '5s:0'],
    {
      executor: 'ramping-vus',
      startVUs: 1,
      stages: [
        { duration: '30s', target: 10 },
        { duration: '1m', target: 10 },
        { duration: '5s', target: 0 },
      ],
    },
  ],
  [
    ['--stage', '30s:120/min', '--stage', '1m:1k/s'],
    { executor: 'ramping-arrival-rate', startRate: 0, stages: [{ target: 2 }, { target: 1_000 }] },
  ],
  [
    ['--rate', '50', '--stage', '30s:200'],
    { executor: 'ramping-arrival-rate', startRate: 50, stages: [{ target: 200 }], preAllocatedVUs: 2_200 },
  ],
  [['-n', '5'], { executor: 'shared-iterations', vus: 5, iterations: 5 }],
  [
    ['-n', '1000', '-c', '50', '--duration', '9s'],
    { executor: 'shared-iterations', vus: 50, iterations: 1_000, maxDuration: '9s' },
  ],
])('%j', async (args, load) => {
  const scenario = await scenarioOf('http://a/', ...args);
  expect(scenario.loads['requests']).toMatchObject(load);
  expect(() => validateScenario(scenario, 'test')).not.toThrow();
});

test.each([
  [['-d', '{"a":1}'], { method: 'POST', body: '{"a":1}', headers: { 'content-type': 'application/json' } }],
  [['-d', 'a=1'], { method: 'POST', body: 'a=1', headers: { 'content-type': 'application/x-www-form-urlencoded' } }],
  [['-X', 'put', '-d', 'x', '-H', 'Content-Type: text/plain'], { method: 'PUT', headers: { 'Content-Type': 'text/plain' } }],
  [
    ['-H', 'X-A: 1', '-H', 'x-a: 2', '-H', 'Cookie: a=1', '-H', 'Cookie: b=2'],
    { headers: { 'X-A': '1, 2', Cookie: 'a=1; b=2' } },
  ],
  [['-u', 'me:secret', '-H', 'Authorization: none'], { headers: { authorization: 'Basic bWU6c2VjcmV0' } }],
  [['-u', 'me:secret', '-H', 'X-A: b:c'], { headers: { 'X-A': 'b:c', authorization: 'Basic bWU6c2VjcmV0' } }],
  [['--expect-status', '200,404'], { expectStatus: [200, 404] }],
  [['-k', '--connections', '4', '--http2'], { tls: { insecure: true }, connections: 4, http2: true }],
  [['--cacert', 'ca.pem', '--unix-socket', '/run/a'], { tls: { ca: 'ca.pem' }, socketPath: '/run/a' }],
])('the request of %j', async (args, workload) => {
  expect((await scenarioOf('http://a/', ...args)).loads['requests']?.workload).toMatchObject(workload);
});

test.each([
  [['a', 'b'], /http takes one URL, not also 'b'/],
  [['ftp://a/'], /http takes a URL such as http:\/\/localhost:3000\/, not 'ftp:\/\/a\/'/],
  [['a', '-X', 'GET /'], /--request takes a method such as GET or PUT, .*not 'GET \/'/],
  [['a', '-H', 'nonsense'], /--header takes 'Name: value', not 'nonsense'/],
  [['a', '-d', '@/nonexistent'], /--data @\/nonexistent: ENOENT/],
  [['a', '--rate', '0'], /--rate takes .*, not '0'/],
  [['a', '--duration', '30'], /--duration takes a time such as '500ms', '30s' or '5m', not '30'/],
  [['a', '--timeout', '0s'], /--timeout takes a time .*, not '0s'/],
  [['a', '-n', '10', '--rate', '5'], /--iterations sends as fast as responses arrive; with --rate/],
  [['a', '--expect-status', '20x'], /--expect-status takes HTTP statuses such as '2xx,404', not '20x'/],
  [['a', '--stage', '30:10'], /--stage takes a time and a target, .*not '30:10'/],
  [['a', '--stage', '30s:10', '--duration', '1m'], /--duration cannot be used with --stage/],
  [['a', '--rate', '5/week'], /--rate takes .*, not '5\/week'/],
  [['curl a -b c=d'], /paste the curl command without quotes/],
  [['a', '-d', '30s'], /-d 30s is ambiguous: .* write --duration 30s; .* write --data-raw 30s/],
  [['a', '--write', 'notes.md'], /--write writes a module such as my\.scenario\.ts, not 'notes\.md'/],
])('http %j is refused', async (args, message) => {
  await expect(http.run(parseInvocation(http, args))).rejects.toThrow(message);
});

test.each([
  [['-z', '30s'], "unknown option '-z'; write --duration"],
  [['-rate=50'], 'long options have two dashes: write --rate=50'],
  [['--vu', '5'], "unknown option '--vu'; did you mean '--vus'?"],
  [['--josn'], "unknown option '--josn'; did you mean '--json'?"],
  [['--users', '5'], "unknown option '--users'; write --vus"],
  [['--no'], "unknown option '--no'; npx --no-install windtunnel http --help"],
  [['--trace-time'], "unknown option '--trace-time'; npx --no-install windtunnel http --help"],
  [['--quiet'], "unknown option '--quiet'; npx --no-install windtunnel http --help all lists the options"],
])('%j is answered with what to write', (args, message) => {
  expect(() => parseInvocation({ ...http, name: 'http' }, args)).toThrow(message);
});

test.each([
  [['localhost', 'a.B/C'], /grpc takes an address such as localhost:50051, not 'localhost'/],
  [['localhost:1', 'Get'], /grpc takes a method such as package\.Service\/Method, not 'Get'/],
  [['localhost:1', 'a.B/C', '-d', '7'], /--data must be a JSON object such as \{"id": 7\}, not 7/],
])('grpc %j is refused', async (args, message) => {
  await expect(grpc.run(parseInvocation(grpc, args))).rejects.toThrow(message);
});

test("a threshold on the service's metrics is refused, because nothing reads them", async () => {
  await expect(scenarioOf('http://a/', '--threshold', 'metric{name:errors_total}:count==0')).rejects.toThrow('--metrics URL');
});

test('no hint names an unrelated flag', () => {
  const { json: _, ...options } = http.options;
  expect(() => parseInvocation({ ...http, options }, ['--json'])).toThrow(/--help all lists the options/);
  expect(() => parseInvocation(grpc, ['--proxy'])).toThrow(/--help all lists the options/);
});

test("a bare limit on a rate is about failures; k6's metric of failures replaces the default; 2xx is a class", async () => {
  expect((await scenarioOf('a', '--threshold', 'rate<5%')).thresholds).toEqual({ operations_failed: ['rate<5%'] });
  const scenario = await scenarioOf('a', '--threshold', 'http_req_failed:rate<5%', '--expect-status', '2XX,404');
  expect(scenario.thresholds).toEqual({ http_req_failed: ['rate<5%'] });
  const { expectStatus } = validateScenario(scenario, 'test').loads['requests'].workload;
  expect(expectStatus).toEqual([...Array.from({ length: 100 }, (_, at) => 200 + at), 404]);
});

test("a threshold is the response time's unless it names a metric; without one of failures there is a default", async () => {
  const args = ['p(99)<250', 'operations_failed:rate<0.5', 'response_time{phase:baseline}: p(50)<9'];
  const flags = args.flatMap((word) => ['--threshold', word]);
  expect((await scenarioOf('http://a/', ...flags)).thresholds).toEqual({
    response_time: ['p(99)<250'],
    'response_time{phase:baseline}': ['p(50)<9'],
    operations_failed: ['rate<0.5'],
  });
  const [latency = ''] = args;
  expect((await scenarioOf('http://a/', '--threshold', latency)).thresholds).toMatchObject({
    operations_failed: ['rate<0.01', { abortOnFail: true }],
  });
});

/** Writes a scenario, and sets the variables that it reads. */
function writeWithVariables(scenario: PlainScenario, file: string): void {
  const variables = new RequestVariables();
  writeFileSync(file, requestSource(scenario, file, variables));
  vi.stubEnv('TMPDIR', folder);
  for (const [name, value] of Object.entries(provideValues(variables.values))) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
}

test('the file that is written is the scenario that runs, whatever its text contains', async () => {
  const body = `it's "\\quoted\\" \${x} \`tick\`\n\u0000\u2028 ü 🎈 */ //`;
  writeFileSync(join(folder, 'body.txt'), body);
  const file = join(folder, 'saved.scenario.ts');
  const args = ['-d', `@${join(folder, 'body.txt')}`, '-H', "x-name: it's", '-H', '__proto__: x', '--threshold', 'p(99)<250'];
  const invocation = parseInvocation(http, args);
  const scenario = requestScenario(await httpRequest("http://localhost:1/it's?a='b'", invocation), invocation, file);
  writeWithVariables(scenario, file);
  const [loaded] = await loadScenarios([file], folder);
  expect(loaded).toEqual({ ...validateScenario(scenario, 'test'), module: file });
  expect(loaded).toMatchObject({ name: 'saved', loads: { requests: { workload: { body } } } });
});

test('bytes that are no text are sent and saved as bytes', async () => {
  const body = Buffer.from([0, 255, 254, 10, 39]);
  writeFileSync(join(folder, 'body.bin'), body);
  const file = join(folder, 'bytes.ts');
  const invocation = parseInvocation(http, ['-d', `@${join(folder, 'body.bin')}`]);
  const scenario = requestScenario(await httpRequest('http://localhost:1/', invocation), invocation, file);
  writeWithVariables(scenario, file);
  const [loaded] = await loadScenarios([file], folder);
  expect(loaded).toEqual({ ...validateScenario(scenario, 'test'), module: file });
  expect(scenario.loads['requests']?.workload).toMatchObject({ body, headers: { 'content-type': 'application/octet-stream' } });
});

test('a gRPC call', async () => {
  const proto = join(import.meta.dirname, '../harness/workloads/grpc/testing/calls.proto');
  const invocation = parseInvocation(grpc, ['--proto', proto, '-d', '{"id": 7}', '-H', 'X-Tenant: tea']);
  const scenario = requestScenario(await grpcRequest('localhost:50051', 'shop.Items.Get', invocation), invocation);
  expect(validateScenario(scenario, 'test')).toMatchObject({
    name: 'grpc-localhost-50051-shop-items-get',
    system: { kind: 'external', endpoints: ['localhost:50051'] },
    loads: { requests: { workload: { method: 'shop.Items/Get', request: { id: 7 }, metadata: { 'x-tenant': 'tea' } } } },
  });
});

test('a saved scenario finds its files from every folder', async () => {
  const shared = relative(process.cwd(), join(import.meta.dirname, '../harness/workloads/grpc/testing'));
  const args = ['--proto', join(shared, 'calls.proto'), '--import-path', shared, '--cacert', 'ca `$x`.pem'];
  const invocation = parseInvocation(grpc, args);
  const file = join(folder, 'calls.ts');
  const request = await grpcRequest('a:1', 'windtunnel.test.Calls/Unary', invocation);
  writeFileSync(file, requestSource(requestScenario(request, invocation, file), file));
  const { default: own } = (await import(file)) as { default: Scenario };
  const { proto = '', importPaths = [], tls } = (own.loads['requests']?.workload ?? {}) as GrpcWorkload;
  expect([proto, ...importPaths].map((path) => resolve(path))).toEqual([resolve(shared, 'calls.proto'), resolve(shared)]);
  expect(typeof tls === 'object' && resolve(tls.ca ?? '')).toBe(resolve('ca `$x`.pem'));
});

test('what a saved scenario has as comments can be uncommented', async () => {
  const file = join(folder, 'ideas.ts');
  const invocation = parseInvocation(http, []);
  const source = requestSource(requestScenario(await httpRequest('http://localhost:1/', invocation), invocation, file), file);
  const more = source.replaceAll(/\/\/ ((?:request|check): )/g, '$1');
  expect(more).not.toBe(source);
  writeFileSync(file, more);
  const [scenario] = await loadScenarios([file], folder);
  expect(scenario).toMatchObject({ name: 'ideas' });
  const { default: own } = (await import(file)) as { default: Scenario };
  const workload = own.loads['requests']?.workload as HttpWorkload | undefined;
  const answer = { status: 200, headers: {}, body: Buffer.from('{}'), json: () => ({}) as unknown };
  expect(workload?.check?.(answer)).toBe('it has no id');
  expect(workload?.request?.({ iteration: 0, user: 0, random: { float: () => 0, integer: (low) => low } })).toEqual({
    path: '/items/1',
  });
});
