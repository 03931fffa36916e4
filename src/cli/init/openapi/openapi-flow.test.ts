// Each flow is generated, loaded as a module, and run against a server that records its requests.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { Ajv } from 'ajv';
import { expect, onTestFinished, test, vi } from 'vitest';
import { flowOf } from '../../../harness/workloads/testing/flow-of.ts';
import { httpServer } from '../../../harness/workloads/testing/servers.ts';
import { writeScenario } from './init-openapi.ts';
import { createOpenApiFlow } from './openapi-flow.ts';

const MODULE = fileURLToPath(new URL('../../../harness/scenario/scenario.ts', import.meta.url));
const NOT_OWNED = 'it could change data that the flow did not create';
const [STRING, INTEGER] = [{ type: 'string' }, { type: 'integer' }];

const object = (properties, required = Object.keys(properties)) => ({ type: 'object', properties, required });
const content = (schema, more = {}) => ({ content: { 'application/json': { schema, ...more } } });
const sends = (schema, more = {}) => ({ requestBody: content(schema, more) });
const returns = (schema, status = 200) => ({ responses: { [status]: content(schema) } });
const creates = (body = object({}), result = object({ id: INTEGER })) => ({ post: { ...sends(body), ...returns(result, 201) } });
const inPath = (name, schema) => ({ parameters: [{ name, in: 'path', required: true, schema }] });
const documentOf = (paths, more = {}) => ({ openapi: '3.1.0', servers: [{ url: 'http://127.0.0.1' }], paths, ...more });
const generate = (document, url?) => createOpenApiFlow(document, url, { isTypeScript: true });
const reasons = ({ leftOut }) => Object.fromEntries(leftOut.map(({ operation, reason }) => [operation, reason]));

/** By default the server gives each POST the next id from 0. */
async function run(document, respond = (_line) => undefined, { iterations = 1, extension = 'mts' } = {}) {
  const requests = [];
  let id = 0;
  const answer = async (request, response) => {
    const line = `${request.method} ${request.url}`;
    const body = await text(request);
    requests.push({ line, body, headers: request.headers, json: () => JSON.parse(body) });
    const [status, value, headers] = respond(line) ?? [200, request.method === 'POST' ? { id: id++ } : {}];
    response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(value));
  };
  const server = await httpServer((request, response) => void answer(request, response));
  const folder = mkdtempSync(join(tmpdir(), 'openapi-'));
  onTestFinished(() => (rmSync(folder, { recursive: true }), server.close()));
  const flow = createOpenApiFlow(document, undefined, { isTypeScript: extension === 'mts' });
  const file = join(folder, `api.${extension}`);
  writeFileSync(file, writeScenario(flow, 'api', MODULE));
  const scenario = (await import(pathToFileURL(file).href)).default;
  const driver = await flowOf(scenario.loads.users.workload.run, { httpEndpoints: [server.address] });
  const answers = [];
  for (let user = 0; user < iterations; user++) answers.push(await driver.as(user));
  return {
    flow,
    requests,
    lines: requests.map(({ line }) => line),
    answer: answers[0],
    names: driver.requests.map(({ name }) => name),
  };
}

const SHOP = documentOf({
  '/shops/{shopId}/items/{id}': { delete: {}, patch: sends(object({ price: INTEGER })), get: {} },
  '/shops/{id}/items': { delete: {}, ...creates() },
  '/shops/{id}': { delete: {}, get: {} },
  '/shops': creates(),
  '/health': { get: {} },
});

test.for(['mts', 'mjs'])('a flow in a .%s file creates parents first, and deletes them last', async (extension) => {
  const { lines, names, answer, flow } = await run(SHOP, undefined, { extension });
  expect(lines).toEqual([
    'POST /shops',
    'POST /shops/0/items',
    'GET /health',
    'GET /shops/0',
    'GET /shops/0/items/1',
    'PATCH /shops/0/items/1',
    'DELETE /shops/0/items/1',
    'DELETE /shops/0/items',
    'DELETE /shops/0',
  ]);
  expect(names).toEqual(flow.operations);
  expect([answer.outcome, flow.warnings]).toEqual(['ok', []]);
});

test.for([
  [500, 'HTTP_500'],
  [201, 'VALUE_NOT_FOUND'],
])('after a %i without an id, only the dependent requests are skipped', async ([status, code]) => {
  const { lines, answer } = await run(SHOP, (line) => (line === 'POST /shops/0/items' ? [status, {}] : undefined));
  expect(lines.slice(2)).toEqual(['GET /health', 'GET /shops/0', 'DELETE /shops/0/items', 'DELETE /shops/0']);
  expect(answer.code).toBe(code);
});

test('nothing that existed before is changed', async () => {
  const note = object({ id: { ...INTEGER, example: 7 }, text: STRING }, []);
  const { lines, requests, flow } = await run(
    documentOf({
      '/notes': { ...creates(note), put: sends(note), patch: sends(note), delete: {} },
      '/archive/notes/{id}': { delete: {} },
      '/users': { get: returns({ type: 'array', items: object({ id: INTEGER }) }) },
      '/users/{id}': { get: {}, put: {}, delete: {} },
      '/users/{id}/roles': { post: sends(object({ role: STRING })) },
      '/plans/{id}': { ...inPath('id', { ...INTEGER, example: 3 }), get: {}, delete: {} },
      '/orders': creates(undefined, object({ id: INTEGER, customerId: INTEGER })),
      '/orders/{customerId}': { delete: {} },
      '/settings': { post: sends(note), put: sends(note) },
      '/admin/reset': { get: {}, post: {} },
    }),
    (line) => (line === 'GET /users' ? [200, [{ id: 9 }]] : undefined),
  );
  expect(lines.toSorted((a, b) => a.localeCompare(b))).toEqual([
    'GET /plans/3',
    'GET /users',
    'GET /users/9',
    'POST /notes',
    'POST /orders',
    'PUT /notes',
  ]);
  expect(requests.filter(({ line }) => line.endsWith('/notes')).map(({ json }) => json().id)).toEqual([undefined, 0]);
  expect(Object.values(reasons(flow))).toEqual(Array(12).fill(NOT_OWNED));
  expect(flow.warnings).toEqual(['the flow does not delete what it creates with POST /notes, POST /orders']);
});

test.for([
  ['an envelope', { data: { id: 'a/b' } }, {}, ['DELETE /notes/a%2Fb']],
  ['the header Location', {}, { location: '/notes/n5' }, ['DELETE /notes/n5']],
  ['the Location of something else', {}, { location: '/jobs/5' }, []],
  ['a count', 1, {}, []],
])('an undocumented response with %s', async ([, body, headers, expected]) => {
  const { lines } = await run(documentOf({ '/notes': { post: {} }, '/notes/{id}': { delete: {} } }), () => [201, body, headers]);
  expect(lines.slice(1)).toEqual(expected);
});

test('ids come from links, from other paths with the same schema, and go into bodies', async () => {
  const repo = { $ref: '#/components/schemas/Repo' };
  const links = { show: { operationId: 'track', parameters: { code: '$response.body#/parcel/code' } } };
  const { lines, requests } = await run(
    documentOf(
      {
        '/orders': { post: { ...sends(object({ repo_id: INTEGER })), responses: { 201: { links } } } },
        '/tracking/{code}': { get: { operationId: 'track' } },
        '/user/repos': creates(undefined, repo),
        '/repos/{owner}/{repo}': { get: returns(repo), delete: {} },
      },
      { components: { schemas: { Repo: object({ id: INTEGER, name: STRING, owner: object({ login: STRING }) }) } } },
    ),
    () => [200, { id: 4, name: 'tea', owner: { login: 'ann' }, parcel: { code: 'p1' } }],
  );
  expect(lines).toEqual(['POST /user/repos', 'POST /orders', 'GET /repos/ann/tea', 'GET /tracking/p1', 'DELETE /repos/ann/tea']);
  expect(requests[1].json()).toEqual({ repo_id: 4 });
});

test('the flow chooses a new name where the client names the object', async () => {
  const { lines, requests } = await run(
    documentOf({
      '/buckets/{name}': { put: {}, delete: {} },
      '/users': { post: sends(object({ username: { ...STRING, example: 'admin' } })) },
      '/users/{username}': { delete: {} },
    }),
  );
  const bucket = lines.find((line) => line.startsWith('PUT')).slice(4);
  const { username } = requests[0].json();
  expect(`${bucket} ${username}`).toMatch(/^\/buckets\/wt[a-z]{10} wt[a-z]{10}$/);
  expect(lines.slice(2)).toEqual([`DELETE ${bucket}`, `DELETE /users/${username}`]);
});

test('bodies fit their schema, and fields that may have to be unique differ between users', async () => {
  const schema = object({
    title: { ...STRING, minLength: 30 },
    email: { ...STRING, example: 'ann@shop.example' },
    sku: { ...STRING, pattern: '^[A-Z]{3}-\\d{4}$' },
    color: { ...STRING, pattern: '^#[0-9a-f]{6}$' },
    short: { ...STRING, maxLength: 2 },
    level: { enum: [null, 'low'] },
    price: { type: 'number', exclusiveMinimum: 0, exclusiveMaximum: 1 },
    amount: { ...INTEGER, minimum: 11, multipleOf: 5 },
    tags: { type: 'array', minItems: 3, uniqueItems: true, items: STRING },
    owner: { anyOf: [{ type: 'null' }, { allOf: [object({ a: { const: 1 } }), object({ b: { type: 'boolean' } })] }] },
  });
  const { requests } = await run(documentOf({ '/items': creates(schema) }), undefined, { iterations: 2 });
  const [first, second] = requests.map(({ json }) => json());
  const validate = new Ajv({ strict: false }).compile(schema);
  expect([validate(first), validate.errors]).toEqual([true, null]);
  expect(Object.keys(first).filter((key) => JSON.stringify(first[key]) !== JSON.stringify(second[key]))).toEqual([
    'title',
    'email',
    'sku',
  ]);
});

test('examples are sent, without fields that are read-only', async () => {
  const schema = object({ name: STRING, age: INTEGER, created: { ...STRING, readOnly: true } });
  const parameters = [
    { name: 'kinds', in: 'query', required: true, explode: false, schema: { type: 'array' }, example: ['a', 'b'] },
    { name: 'X-Tenant', in: 'header', required: true, schema: INTEGER, example: 5 },
  ];
  const examples = { one: { value: { name: 'Rex', age: 3, created: 'now' } } };
  const [request] = (await run(documentOf({ '/pets': { post: { ...sends(schema, { examples }), parameters } } }))).requests;
  expect([request.line, request.headers['x-tenant'], request.json()]).toEqual([
    'POST /pets?kinds=a%2Cb',
    '5',
    { name: 'Rex', age: 3 },
  ]);
});

test('Swagger 2 has a base path, forms and files', async () => {
  const field = (name, type) => ({ name, type, in: 'formData', required: true });
  const { flow, requests } = await run({
    swagger: '2.0',
    host: 'shop.example',
    schemes: ['https'],
    basePath: '/v1/',
    paths: {
      '/notes': { post: { parameters: [{ in: 'body', name: 'note', schema: object({ level: INTEGER }) }] } },
      '/votes': { post: { parameters: [field('stars', 'integer')] } },
      '/photos': { post: { parameters: [field('photo', 'file')] } },
      '/cards': { post: { consumes: ['multipart/form-data'], parameters: [field('size', 'integer')] } },
    },
  });
  expect(flow.origin).toBe('https://shop.example');
  expect(requests.map(({ line, body }) => `${line} ${body}`)).toEqual([
    'POST /v1/notes {"level":1}',
    'POST /v1/votes stars=1',
    expect.stringContaining('name="photo"; filename="sample.txt"'),
    expect.stringContaining('name="size"\r\n\r\n1'),
  ]);
});

test('credentials come from the environment', async () => {
  const securitySchemes = {
    bearer: { type: 'http', scheme: 'Bearer' },
    basic: { type: 'http', scheme: 'basic' },
    key: { type: 'apiKey', in: 'query', name: 'api_key' },
    cookie: { type: 'apiKey', in: 'cookie', name: 'HOME' },
  };
  const paths = Object.fromEntries(
    Object.keys(securitySchemes).map((name) => [`/${name}`, { get: { security: [{ [name]: [] }] } }]),
  );
  const document = documentOf(paths, { components: { securitySchemes } });
  await expect(run(document)).rejects.toThrow('set the environment variable API_TOKEN');
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const name of generate(document).variables) vi.stubEnv(name, name.slice(4).toLowerCase());
  const { requests } = await run(document);
  expect(requests.map(({ line, headers }) => headers.authorization ?? headers.cookie ?? line)).toEqual([
    'Bearer token',
    `Basic ${btoa('user:password')}`,
    'GET /key?api_key=key',
    'HOME=home',
  ]);
});

test('the text of a document stays text', async () => {
  const odd = 'a\'"`${b}\\*/\n\u2028throw 1;';
  const { requests, lines, answer } = await run(
    documentOf({
      "/class`'$": creates(object({ [odd]: { example: odd }, ['__proto__']: { example: 1 } }), object({ [odd]: STRING })),
      "/class`'$/{a`b}": { get: {} },
      [`/${odd}`]: { get: {} },
      '/b': { post: sends({ $ref: odd }) },
    }),
  );
  expect(Object.entries(requests[0].json())).toEqual([
    [odd, odd],
    ['__proto__', 1],
  ]);
  expect([lines[1], answer.outcome]).toEqual(["GET /class%60'$/0", 'ok']);
});

test('operations that cannot be filled are listed with the reason', () => {
  const schemas = { Loop: object({ next: { $ref: '#/components/schemas/Loop' } }) };
  const paths = {
    '/ok': { get: {} },
    '/files': creates({ $ref: 'other.yaml#/File' }),
    '/files/{id}': { get: {} },
    '/loops': creates({ $ref: '#/components/schemas/Loop' }),
    '/texts': creates(object({ a: { ...STRING, minLength: 1e9 } })),
    '/lists': creates({ type: 'array', minItems: 1e9 }),
    '/slows': creates(object({ a: { ...STRING, minLength: 60, pattern: '^(.*)*(.*)*!$' } })),
    '/jobs/{id}': { get: {} },
    '/far': { get: { servers: [{ url: 'https://other.example' }] } },
    '/events': { get: { responses: { 200: { content: { 'text/event-stream': {} } } } } },
  };
  expect(reasons(generate(documentOf(paths, { components: { schemas } })))).toEqual({
    'POST /files': expect.stringContaining('other.yaml#/File, which was not read'),
    'GET /files/{id}': '{id} comes from POST /files, which is left out',
    'POST /loops': expect.stringContaining('requires itself'),
    'POST /texts': 'it needs a text of more than 10,000 characters',
    'POST /lists': 'its request needs more than 1,000 values',
    'POST /slows': expect.stringContaining('takes too long'),
    'GET /jobs/{id}': 'no operation creates or lists {id}, and it has no example; give one with --param',
    'GET /far': 'it belongs to another server, https://other.example',
    'GET /events': expect.stringContaining('stream'),
  });
  expect(() => generate(documentOf({ '/all': { delete: {} } }))).toThrow(
    `no operation that a flow can call:\n  DELETE /all: ${NOT_OWNED}`,
  );
});

test.for([
  [['https://shop.example/v1', 'http://localhost:3000/v1'], undefined, 'http://localhost:3000'],
  [['https://shop.example/v1'], 'http://127.0.0.1:81/openapi.json', 'http://127.0.0.1:81'],
  [['https://shop.example/v1'], 'https://docs.example/openapi.json', 'https://shop.example'],
  [['/v1'], 'https://shop.example/openapi.json', 'https://shop.example'],
  [['/v1'], undefined, undefined],
] as const)('with the servers %j, a document from %s goes to %s', ([urls, source, origin]) => {
  const flow = generate(documentOf({ '/a': { get: {} } }, { servers: urls.map((url) => ({ url })) }), source && new URL(source));
  expect(flow.origin).toBe(origin);
  expect(flow.workload).toContain("http.get('/v1/a'");
});

test('an object that is created below its parent is deleted at the top, unless that path has objects of its own', async () => {
  const paths = { '/books': creates(), '/books/{id}/reviews': creates(), '/reviews/{reviewId}': { delete: {} } };
  expect((await run(documentOf(paths))).lines).toEqual(['POST /books', 'POST /books/0/reviews', 'DELETE /reviews/1']);
  expect(reasons(generate(documentOf({ ...paths, '/reviews': { get: {} } })))).toEqual({
    'DELETE /reviews/{reviewId}': NOT_OWNED,
  });
});
