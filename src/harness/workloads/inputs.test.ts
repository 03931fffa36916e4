import { expect, test } from 'vitest';
import { external, reference, type System } from '../scenario/scenario.ts';
import { validateScenario } from '../scenario/validate.ts';

function scenario(workload: unknown, more: Readonly<Record<string, unknown>> = {}) {
  const load = { executor: 'constant-vus', vus: 1, duration: '10s' };
  return { name: 'test', description: 'A test.', loads: { a: { ...load, workload }, ...more } };
}

const validated = (workload: unknown) => validateScenario(scenario(workload), 'test').loads['a']?.workload;

test.each<[unknown, unknown]>([
  [{ kind: 'append' }, { kind: 'append', keys: 10, mix: { append: 1, read: 1 }, appendsPerKey: 50, distribution: 'uniform' }],
  [
    { kind: 'bank', mix: { transfer: 1 } },
    { kind: 'bank', accounts: 10, initialBalance: 100, maxTransfer: 5, mix: { transfer: 1, read: 0 } },
  ],
  [
    {
      kind: 'sql',
      statements: [{ sql: 'select 1' }, { name: 'put', sql: 'x', params: [{ unique: true }, 1, 'a', null], weight: 2 }],
    },
    {
      kind: 'sql',
      setup: [],
      statements: [
        { name: 'sql1', sql: 'select 1', params: [], weight: 1 },
        { name: 'put', sql: 'x', params: [{ unique: true }, 1, 'a', null], weight: 2 },
      ],
    },
  ],
  [
    { kind: 'http', url: '/query', body: { query: 'select 1' } },
    {
      kind: 'http',
      url: '/query',
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: '{"query":"select 1"}',
      expectStatus: undefined,
    },
  ],
  [
    { kind: 'http', url: '/', method: 'PUT', body: [1], headers: { 'Content-Type': 'text/x' } },
    { kind: 'http', url: '/', method: 'PUT', headers: { 'Content-Type': 'text/x' }, body: '[1]', expectStatus: undefined },
  ],
  [
    { kind: 'http', url: '/', body: 'text' },
    { kind: 'http', url: '/', method: 'POST', headers: {}, body: 'text', expectStatus: undefined },
  ],
  [
    { kind: 'http', url: 'http://a/b' },
    { kind: 'http', url: 'http://a/b', method: 'GET', headers: {}, body: undefined },
  ],
  [
    { kind: 'grpc', proto: 'x.proto', method: 'a.b.C/D' },
    {
      kind: 'grpc',
      proto: 'x.proto',
      method: 'a.b.C/D',
      importPaths: [],
      request: {},
      metadata: {},
      isChecked: false,
      timeoutMs: undefined,
      tls: undefined,
    },
  ],
  [
    { kind: 'grpc', method: 'a.B/C', request: { id: '5' }, check: () => true, timeout: '1s', tls: true },
    {
      kind: 'grpc',
      method: 'a.B/C',
      importPaths: [],
      request: { id: '5' },
      metadata: {},
      isChecked: true,
      timeoutMs: 1_000,
      tls: { insecure: false },
    },
  ],
  [
    { kind: 'grpc', method: 'a.B/C', request: () => ({}), connections: 5, tls: { ca: 'ca.pem' } },
    {
      kind: 'grpc',
      method: 'a.B/C',
      importPaths: [],
      request: undefined,
      metadata: {},
      isChecked: false,
      connections: 5,
      timeoutMs: undefined,
      tls: { ca: 'ca.pem', insecure: false },
    },
  ],
  // The function is not data.
  [{ kind: 'function', run: async () => {} }, { kind: 'function' }],
])('%j has its defaults', (workload, expected) => {
  expect(validated(workload)).toEqual(expected);
});

test.each<[unknown, string]>([
  [{ kind: 'appendd' }, "did you mean 'append'?"],
  [{ kind: 'append', mix: { append: 0 } }, 'loads.a.workload.mix must have at least one weight above 0'],
  [{ kind: 'append', appendsPerKey: 0 }, 'loads.a.workload.appendsPerKey must be a whole number from 1 to 10,000, not 0'],
  [{ kind: 'bank', accounts: 1 }, 'loads.a.workload.accounts must be a whole number from 2 to 1,000, not 1'],
  [{ kind: 'bank', mix: { transfer: 0, read: 0 } }, 'loads.a.workload.mix must have at least one weight above 0'],
  [{ kind: 'sql', statements: [] }, 'loads.a.workload.statements must be a list of at least one statement, not []'],
  [
    { kind: 'sql', statements: [{ sql: 'select ?', params: [{ integer: [2, 1] }] }] },
    'loads.a.workload.statements[0].params[0] must be a number, text, null, { integer: [low, high] } or { unique: true }',
  ],
  [{ kind: 'sql', statements: [{ sql: ' ' }] }, 'loads.a.workload.statements[0].sql must be an SQL statement'],
  [{ kind: 'http', url: 'query' }, "loads.a.workload.url must be a path such as '/query' or a URL"],
  [{ kind: 'http', url: '/', body: () => 5 }, 'loads.a.workload.body must be text, bytes, a form or JSON, not a function'],
  [{ kind: 'http', url: 'http://a:port/' }, "loads.a.workload.url must be a URL, not 'http://a:port/'"],
  [
    { kind: 'http', url: '/', headers: { 'Content-Length': '5' } },
    "loads.a.workload.headers must not have 'Content-Length': it is computed from the body",
  ],
  [
    { kind: 'http', url: '/', headers: { 'two words': 'x' } },
    "loads.a.workload.headers['two words'] must be a header that HTTP allows: a name without spaces, and a value of Latin-1 on one line",
  ],
  [
    { kind: 'http', url: '/', headers: { a: 'x\r\nb: y' } },
    "loads.a.workload.headers['a'] must be a header that HTTP allows: a name without spaces, and a value of Latin-1 on one line",
  ],
  [
    { kind: 'http', url: '/', expectStatus: [99] },
    'loads.a.workload.expectStatus[0] must be a whole number from 100 to 599, not 99',
  ],
  [
    { kind: 'grpc', proto: 'x', method: 'D' },
    "loads.a.workload.method must be a method such as 'package.Service/Method', not 'D'",
  ],
  [
    { kind: 'grpc', proto: 'x', method: 'a.B/D', metadata: { Upper: 'x' } },
    "loads.a.workload.metadata['Upper'] must be a key of lower case letters",
  ],
  [
    { kind: 'grpc', proto: 'x', method: 'a.B/D', metadata: { 'a-bin': '?' } },
    "loads.a.workload.metadata['a-bin'] must be bytes in base64",
  ],
  [{ kind: 'grpc', proto: 'x', method: 'a.B/D', metadata: { a: 'ü' } }, "loads.a.workload.metadata['a'] must be printable ASCII"],
  [
    { kind: 'grpc', method: 'a.B/D', connection: 5 },
    "loads.a.workload has no option 'connection'; did you mean 'connections'? There are kind, method, request, metadata, replies, service, check, timeout, connections, maxAnswerBytes, proto, importPaths, tls",
  ],
  [
    { kind: 'grpc', method: 'a.B/D', tls: { cafile: 'x' } },
    "loads.a.workload.tls has no option 'cafile'; there are ca, cert, key",
  ],
  [{ kind: 'grpc', method: 'a.B/D', request: 5 }, 'loads.a.workload.request must be an object, a list of objects, or a function'],
  [{ kind: 'function', run: 5 }, 'loads.a.workload.run must be a function that returns a promise, not 5'],
])('%j is refused', (workload, message) => {
  expect(() => validated(workload)).toThrow(message);
});

test('a request of values that JSON lacks can be written to a result', () => {
  const request = { id: 2n ** 63n, raw: Buffer.from('x'), at: [new Date(0)] };
  const expected = { id: '9223372036854775808', raw: 'eA==', at: ['1970-01-01T00:00:00.000Z'] };
  expect(validated({ kind: 'grpc', method: 'a.B/C', request })).toMatchObject({ request: expected });
});

test('all loads of a bank agree on what is in it', () => {
  const bank = (more: object) => ({ executor: 'constant-vus', vus: 1, duration: '10s', workload: { kind: 'bank', ...more } });
  const loads = (b: object, c: object) => () => validateScenario(scenario({ kind: 'set' }, { b: bank(b), c: bank(c) }), 'test');
  expect(loads({ accounts: 5 }, { accounts: 5, mix: { read: 1 } })).not.toThrow();
  expect(loads({ accounts: 5 }, { accounts: 6 })).toThrow(
    'test: loads.c.workload.accounts must be that of loads.b (5), not 6: all bank loads share their data',
  );
  expect(loads({}, { initialBalance: 7 })).toThrow('loads.c.workload.initialBalance must be that of loads.b (100), not 7');
});

test('a path needs a system with HTTP servers', () => {
  const on = (system: System) => () => validateScenario({ ...scenario({ kind: 'http', url: '/a' }), system }, 'test');
  expect(on(reference())).not.toThrow();
  expect(on(external({ httpEndpoints: ['127.0.0.1:80'] }))).not.toThrow();
  expect(on(external({ endpoints: ['127.0.0.1:80'] }))).toThrow(
    "test: loads.a.workload.url must be a whole URL, not the path '/a', or the system must have HTTP servers: external({ httpEndpoints: ['host:port'] })",
  );
});

test('a method needs a system with gRPC servers', () => {
  const system = external({ httpEndpoints: ['127.0.0.1:80'] });
  expect(() => validateScenario({ ...scenario({ kind: 'grpc', proto: 'x', method: 'a.B/C' }), system }, 'test')).toThrow(
    "test: loads.a.workload needs a gRPC server: external({ endpoints: ['host:port'] }), or --endpoint host:port",
  );
});

test('requests can be meant for a service that the system has', () => {
  const shop = external({ services: { api: ['127.0.0.1:80'], web: ['127.0.0.1:81'] } });
  const on = (workload: object, system: System = shop) => {
    return () => validateScenario({ ...scenario(workload), system }, 'test');
  };
  const call = { kind: 'grpc', proto: 'x', method: 'a.B/C' };
  expect(on({ kind: 'http', url: '/a', service: 'api' })).not.toThrow();
  expect(on({ ...call, service: 'api' })).not.toThrow();
  const message = "test: loads.a.workload.service must be one of api, web, not 'apy'; did you mean 'api'?";
  expect(on({ kind: 'http', url: '/a', service: 'apy' })).toThrow(message);
  expect(on({ ...call, service: 'apy' })).toThrow(message);
  expect(on({ ...call, service: 'api' }, reference())).toThrow(
    'service must be left out, because the system has no named services',
  );
  expect(on({ kind: 'http', url: 'http://a/', service: 'api' })).toThrow("url must be a path on the service 'api'");
});
