// Each flow is generated, loaded as a module, and run against a server that records its requests.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { Ajv } from 'ajv';
import { expect, onTestFinished, test, vi } from 'vitest';
import { flowOf } from '../../workloads/testing/flow-of.ts';
import { httpServer } from '../../workloads/testing/servers.ts';
import { writeScenario } from './standalone-source.ts';
import { createOpenApiFlow } from './openapi-flow.ts';

const MODULE = fileURLToPath(new URL('../../scenario/scenario.ts', import.meta.url));
const NOT_OWNED = 'it could change data that the load did not create; test such requests with a k6 script or a scenario';
const [STRING, INTEGER] = [{ type: 'string' }, { type: 'integer' }];

const object = (properties, required = Object.keys(properties)) => ({ type: 'object', properties, required });
const content = (schema, more = {}) => ({ content: { 'application/json': { schema, ...more } } });
const sends = (schema, more = {}) => ({ requestBody: content(schema, more) });
const returns = (schema, status = 200) => ({ responses: { [status]: content(schema) } });
const creates = (body = object({}), result = object({ id: INTEGER })) => ({ post: { ...sends(body), ...returns(result, 201) } });
const inPath = (name, schema) => ({ parameters: [{ name, in: 'path', required: true, schema }] });
const documentOf = (paths, more = {}) => ({ openapi: '3.1.0', servers: [{ url: 'http://127.0.0.1' }], paths, ...more });
const generate = (document, url?, options = {}) => createOpenApiFlow(document, url, { isTypeScript: true, ...options });
const reasons = ({ leftOut }) => Object.fromEntries(leftOut.map(({ operation, reason }) => [operation, reason]));

/** By default the server gives each POST the next id from 0. */
async function run(document, respond = (_line, _request) => undefined, { iterations = 1, extension = 'mts', ...options } = {}) {
  const requests = [];
  let id = 0;
  const answer = async (request, response) => {
    const line = `${request.method} ${request.url}`;
    const body = await text(request);
    requests.push({ line, body, headers: request.headers, json: () => JSON.parse(body) });
    const [status, value, headers] = respond(line, requests.at(-1)) ?? [200, request.method === 'POST' ? { id: id++ } : {}];
    response.writeHead(status, { 'content-type': 'application/json', ...headers }).end(JSON.stringify(value));
  };
  const server = await httpServer((request, response) => void answer(request, response));
  const folder = mkdtempSync(join(tmpdir(), 'openapi-'));
  onTestFinished(() => (rmSync(folder, { recursive: true }), server.close()));
  const flow = createOpenApiFlow(document, undefined, { isTypeScript: extension === 'mts', ...options });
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
  expect(flow.warnings).toEqual(['the load does not delete what it creates with POST /notes, POST /orders']);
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

test('a period ends after its start, and a required map has an entry', async () => {
  const [day, time] = ['date', 'date-time'].map((format) => ({ ...STRING, format }));
  const prices = { type: 'object', additionalProperties: INTEGER };
  const schema = object({ startDate: day, endDate: day, valid_from: time, valid_to: time, prices });
  const sent = (await run(documentOf({ '/stays': creates(schema) }))).requests[0].json();
  expect([sent.startDate < sent.endDate, sent.valid_from < sent.valid_to, sent.prices]).toEqual([true, true, { sample: 1 }]);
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
    'GET /files/{id}': '{id} comes from POST /files, which is left out; give an existing id with --param',
    'POST /loops': expect.stringContaining('requires itself'),
    'POST /texts': 'it needs a text of more than 10,000 characters; lower minLength in the document',
    'POST /lists': 'its request needs more than 1,000 values; require fewer fields or items in the document',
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

test('a new object is found in its list if the response has no id', async () => {
  const list = { get: returns({ type: 'array', items: object({ id: INTEGER, title: STRING }) }) };
  const paths = {
    '/posts': { ...creates(object({ title: { ...STRING, example: 'Tea' } }), object({})), ...list },
    '/posts/{id}': { delete: {} },
  };
  const posts = [{ id: 1, title: 'Tea' }];
  const { lines } = await run(documentOf(paths), (line, { json }) => [
    200,
    line === 'POST /posts' ? posts.push({ id: 8, ...json() }) : posts,
  ]);
  expect(lines.at(-1)).toBe('DELETE /posts/8');
});

test.for([
  ['described', returns({ type: 'array', items: object({ id: INTEGER, name: STRING }) })],
  ['not described', {}],
])('a read of an existing object takes none that another user may delete, if the list is %s', async ([, list]) => {
  const readsWith = async (items, deletion) => {
    const paths = { '/teams': { ...creates(), get: list }, '/teams/{id}': deletion, '/teams/{id}/owner': { get: {} } };
    const respond = (line) => (line === 'GET /teams' ? [200, items] : undefined);
    const { lines, answer } = await run(documentOf(paths), respond, { readsExisting: new Set(['GET /teams/{id}/owner']) });
    expect(answer).toMatchObject({ outcome: 'ok' });
    return lines.filter((line) => line.endsWith('/owner'));
  };
  const [ofLoad, seeded] = [
    { id: 7, name: 'wtabcdefghij' },
    { id: 8, name: 'Sales' },
  ];
  expect(await readsWith([ofLoad, seeded], { delete: {} })).toEqual(['GET /teams/8/owner']);
  expect(await readsWith([ofLoad], { delete: {} })).toEqual([]);
  expect(await readsWith([ofLoad], {})).toEqual(['GET /teams/7/owner']);
});

test('a PATCH sends no optional password', async () => {
  const patch = sends(object({ name: STRING, password: STRING }, []));
  const { requests } = await run(documentOf({ '/users': creates(), '/users/{id}': { patch } }));
  expect(Object.keys(requests[1].json())).toEqual(['name']);
});

test('the flow follows a slug that an update changes', async () => {
  const post = object({ slug: STRING });
  const paths = { '/posts': creates(undefined, post), '/posts/{slug}': { put: returns(post), delete: {} } };
  const { lines } = await run(documentOf(paths), (line) => [200, { slug: line.startsWith('PUT') ? 'new' : 'old' }]);
  expect(lines).toEqual(['POST /posts', 'PUT /posts/old', 'DELETE /posts/new']);
});

test.for([
  ['text/html', 'UNEXPECTED_MEDIA_TYPE'],
  ['application/hal+json; charset=utf-8', undefined],
])('a response of %s where the document promises JSON', async ([type, code]) => {
  const { answer } = await run(documentOf({ '/notes': { get: returns({}) } }), () => [200, '', { 'content-type': type }]);
  expect(answer.code).toBe(code);
});

const LIBRARY = documentOf(
  {
    '/books/': { get: { tags: ['Books'] }, ...creates(object({ pages: INTEGER, shelf: STRING }, [])) },
    '/books/{id}': { get: { tags: ['Books'], parameters: [{ name: 'lang', in: 'query', schema: STRING }] }, delete: {} },
    '/search': { post: { operationId: 'search' } },
  },
  { servers: [{ url: 'http://127.0.0.1/v1' }] },
);

test.for([
  [{ include: ['books', 'POST /v1/books'] }, ['POST /books/', 'GET /books/', 'GET /books/{id}']],
  [{ include: ['/books/*'], exclude: ['GET', 'PUT'] }, ['POST /books/', 'DELETE /books/{id}']],
  [{ include: ['search'] }, ['POST /search']],
  [{ isExternal: true }, ['GET /books/', 'GET /books/{id}']],
  [{ isExternal: true, writes: true, include: ['post'] }, ['POST /books/', 'POST /search']],
])('%j selects %j', ([options, operations]) => {
  expect(generate(LIBRARY, undefined, options).operations).toEqual(operations);
});

test('given values are sent, and the object that they name is not deleted', async () => {
  const params = new Map(Object.entries({ '/books/{id}': "a/'b", lang: 'de', pages: '12', shelf: '007' }));
  const { lines, requests } = await run(LIBRARY, undefined, { params, exclude: ['search'] });
  expect(lines).toEqual(['POST /v1/books/', 'GET /v1/books/', "GET /v1/books/a%2F'b?lang=de"]);
  expect(requests[0].json()).toEqual({ pages: 12, shelf: '007' });
});

test.for([
  [{ include: ['boks'] }, "--include 'boks' matches no operation of the document; did you mean 'Books'?"],
  [{ exclude: ['/admin/*'] }, 'matches no operation'],
  [{ exclude: ['*'] }, 'leaves no operation'],
  [{ params: new Map([['langg', 'de']]) }, "did you mean 'lang'?"],
  [{ params: new Map([['api_key', 'a']]) }, 'would store a credential'],
  [{ login: 'POST' }, 'matches both'],
  [{ register: '/books' }, '--register requires --login'],
] as const)('%o is refused', ([options, message]) => {
  expect(() => generate(LIBRARY, undefined, options)).toThrow(message);
});

const ACCOUNT = { API_USER: 'ada@example.com', API_PASSWORD: 'green-tea-42' };
const BEARER = { type: 'http', scheme: 'bearer' };
const LOGIN = { '/auth/login': { post: sends(object({ email: STRING, password: STRING })) } };
const oauth = (flow, tokenUrl) => ({ type: 'oauth2', flows: { [flow]: { tokenUrl } } });
const securedBy = (scheme, paths = {}) =>
  documentOf(
    { '/notes': { get: { security: [{ scheme: ['read'] }] } }, ...paths },
    { components: { securitySchemes: { scheme } } },
  );

function setVariables(variables) {
  onTestFinished(() => void vi.unstubAllEnvs());
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
}

const JSON_LOGIN = 'POST /auth/login {"email":"ada@example.com","password":"green-tea-42"}';

test.for([
  [
    'the password flow',
    securedBy(oauth('password', 'token')),
    {},
    'POST /token grant_type=password&username=ada%40example.com&password=green-tea-42&scope=read',
  ],
  ['an operation that looks like a login', securedBy(BEARER, LOGIN), {}, JSON_LOGIN],
  ['a password flow that takes JSON', securedBy(oauth('password', '/auth/login'), LOGIN), {}, JSON_LOGIN],
  ['a document without security', documentOf({ '/notes': { get: {} }, ...LOGIN }), {}, JSON_LOGIN],
  ['a path that the document lacks', securedBy(BEARER), { login: '/auth/login' }, JSON_LOGIN],
] as const)('all users share one login by %s', async ([, document, options, expected]) => {
  setVariables(ACCOUNT);
  const { requests, names, flow } = await run(document, () => [200, { access_token: 't1' }], { iterations: 2, ...options });
  expect(requests.filter(({ body }) => body !== '').map(({ line, body }) => `${line} ${body}`)).toEqual([expected]);
  expect([names, requests.at(-1).headers.authorization]).toEqual([['GET /notes', 'GET /notes'], 'Bearer t1']);
  expect(JSON.stringify(flow)).not.toMatch(/ada@|green-tea/);
});

test('client credentials go in the header, and else in the form', async () => {
  setVariables({ API_CLIENT_ID: 'app', API_CLIENT_SECRET: 'a:b' });
  const { requests } = await run(securedBy(oauth('clientCredentials', 'http://127.0.0.1/token')), (line, { body }) =>
    line === 'POST /token' && !body.endsWith('client_id=app&client_secret=a%3Ab') ? [400, {}] : [200, { access_token: 't1' }],
  );
  expect(requests.map(({ headers }) => headers.authorization)).toEqual([`Basic ${btoa('app:a%3Ab')}`, undefined, 'Bearer t1']);
});

test('a token or a header of the user takes the place of the login', async () => {
  const document = securedBy(BEARER, { ...LOGIN, '/signup': LOGIN['/auth/login'] });
  await expect(run(document)).rejects.toThrow(
    'to log in at /auth/login, or create an account with --register /signup, or set API_TOKEN',
  );
  expect((await run(document, undefined, { headerNames: ['Authorization'] })).lines).toEqual(['GET /notes']);
  setVariables({ API_TOKEN: 'own' });
  expect((await run(document, undefined, { environment: {} })).requests.map(({ headers }) => headers.authorization)).toEqual([
    'Bearer own',
  ]);
});

test('only the user can send credentials to another server', () => {
  const document = securedBy(oauth('password', 'https://id.example/token'));
  expect(() => generate(document, undefined, { environment: ACCOUNT })).toThrow('name that URL with --login');
  expect(generate(document, undefined, { login: 'id:/token' }).workload).toMatch(/post\('\/token', {\s+service: 'id'/);
});

test('a registered account logs in, with the scheme that the server accepts', async () => {
  const user = (fields) => object({ user: object({ email: STRING, password: STRING, ...fields }) });
  const paths = {
    '/users': creates(user({ username: STRING, passwordConfirm: STRING })),
    '/users/login': { post: sends(user({})) },
  };
  const { requests, answer } = await run(
    securedBy({ type: 'apiKey', in: 'header', name: 'Authorization' }, paths),
    (line, { headers }) =>
      line === 'GET /notes' && headers.authorization !== 'Token t1' ? [403, {}] : [200, { user: { token: 't1' } }],
    { register: '/users', extension: 'mjs' },
  );
  const [account, login, other] = requests.filter(({ body }) => body !== '').map(({ json }) => json().user);
  expect(login).toEqual({ email: account.email, password: account.passwordConfirm });
  expect([account.email, other.passwordConfirm, answer.outcome]).toEqual([expect.stringContaining('@'), other.password, 'ok']);
});

test('the own profile is changed only in a system of the run, and never its credentials', async () => {
  setVariables({ API_TOKEN: 'own' });
  const update = (required) => ({
    security: [{ scheme: [] }],
    ...sends(object({ email: STRING, password: STRING, bio: STRING }, required)),
  });
  const document = securedBy(BEARER, { '/me': { patch: update([]), put: update(['email']) } });
  expect(generate(document).operations).toEqual(['GET /notes']);
  const { requests } = await run(document, undefined, { isDisposable: true });
  expect(requests.slice(1).map(({ body }) => body)).toEqual(['{"bio":"sample-bio"}']);
});

test.for([
  [securedBy(BEARER, { '/health': { get: {} } }), 'HTTP 403'],
  [documentOf({ '/notes': { get: {} }, '/health': { get: {} } }), 'HTTP 401'],
])('public operations alone are no test (%#)', ([document, reason]) => {
  const without = (operation, why) => generate(document, undefined, { leaveOut: [{ operation, reason: why }] });
  expect(() => without('GET /notes', reason)).toThrow('no operation that needs a login can be tested:\n  GET /notes');
  expect(without('GET /health', 'HTTP 500').operations).toEqual(['GET /notes']);
});

test('a command is refused if the flow can call nothing behind the login', () => {
  const document = securedBy(BEARER, { '/notes': { get: {} }, '/jobs/{id}': { get: { security: [{ scheme: [] }] } } });
  expect(() => generate(document, undefined, { isExternal: true })).toThrow(
    'that needs a login can be tested:\n  GET /jobs/{id}',
  );
  expect(generate(document, undefined, { isExternal: true, include: ['/notes'] }).operations).toEqual(['GET /notes']);
});

const listOf = (item) => returns({ type: 'array', items: item });

test('a value that a response lacks skips only the requests that need it', async () => {
  const paths = {
    '/users': creates(undefined, object({ id: INTEGER, slug: STRING })),
    '/users/{id}': { get: {}, delete: {} },
    '/users/{slug}/page': { get: {} },
  };
  const { lines, answer } = await run(documentOf(paths));
  expect([lines, answer.code]).toEqual([['POST /users', 'GET /users/0', 'DELETE /users/0'], 'VALUE_NOT_FOUND']);
});

test.for([
  ['a search', { '/notes/search': { post: listOf(object({ id: INTEGER })) } }, [{ id: 7 }]],
  ['another path', { '/admin/notes': { get: listOf(object({ id: INTEGER })) } }, [{ id: 7 }]],
  ['a list without a schema', { '/notes': { get: {} } }, { count: 1, results: [{ id: 7 }] }],
  ['an item that the load did not create', { '/notes': { get: {} } }, [{ id: 8, title: 'wtabcdefghij' }, { id: 7 }]],
] as const)('a read takes its id from %s, and a deletion does not', async ([, paths, list]) => {
  const { lines } = await run(documentOf({ ...paths, '/notes/{id}': { get: {}, delete: {} } }), () => [200, list]);
  expect(lines.slice(1)).toEqual(['GET /notes/7']);
});

test('a foreign key may have the name of its model', async () => {
  const { requests } = await run(
    documentOf({ '/racks': creates(object({ site: INTEGER, height: INTEGER })), '/sites': creates() }),
  );
  expect(requests[1].json()).toEqual({ site: 0, height: 1 });
});

test('an object is also read by another field, but not deleted by it', async () => {
  const paths = {
    '/notes': creates(undefined, object({ id: INTEGER, tag: STRING })),
    '/notes/by-tag/{tag}': { get: {}, delete: {} },
  };
  expect((await run(documentOf(paths), () => [200, { tag: 'a' }])).lines).toEqual(['POST /notes', 'GET /notes/by-tag/a']);
});
