import { expect, test } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { createOpenApiFlow, type OpenApiFlow } from './openapi-flow.ts';
import { settleFlow } from './trial/settle-flow.ts';

const TEXT = { type: 'string' };
const NOTE = { id: { type: 'integer' }, title: TEXT };
const object = (properties: object) => ({ type: 'object', required: Object.keys(properties), properties });
const json = (schema: object) => ({ content: { 'application/json': { schema } } });
const write = (fields: object = { title: TEXT }) => ({ requestBody: json(object(fields)) });
const create = (fields: object = NOTE, status = 201) => ({ ...write(), responses: { [status]: json(object(fields)) } });
const list = (fields: object = NOTE) => ({ responses: { 200: json({ type: 'array', items: object(fields) }) } });
const parameter = (name: string, place: string, schema: object) => ({
  parameters: [{ name, in: place, required: true, schema }],
});
const NOTES = { '/notes': { get: list(), post: create() }, '/notes/{id}': { get: {}, put: write(), delete: {} } };

/** Tries the flow on a server that responds to one operation with 404. Its lists are empty if the flow can add to them. */
async function settle(refused: string, paths: object): Promise<OpenApiFlow> {
  const first = createOpenApiFlow({ openapi: '3.1.0', paths }, undefined, {});
  const isFilled = !first.operations.includes('POST /notes');
  const connect = async ({ operations, planned }: OpenApiFlow) => ({
    playRound: async () => ({
      requests: operations
        .filter((name) => isFilled || !planned.get(name).needs.includes('GET /notes'))
        .map((name) => ({ name, durationMs: 1, failure: name === refused ? { code: 'HTTP_404' } : undefined })),
    }),
    async [Symbol.asyncDispose]() {},
  });
  return (await settleFlow(first, { connect, minRate: 0, clock: new VirtualClock(), signal: new AbortController().signal })).flow;
}

test.for<[string, string, object]>([
  ['a new object', 'GET /notes/{id}', NOTES],
  ['an update', 'PUT /notes/{id}', NOTES],
  ['a deletion', 'DELETE /notes/{id}', NOTES],
  ['a listed object', 'GET /notes/{id}', { '/notes': { get: list() }, '/notes/{id}': { get: {} } }],
  ['an undocumented response', 'GET /notes/{noteId}', { '/notes': { post: write() }, '/notes/{noteId}': { get: {} } }],
  ['a returned slug', 'GET /notes/{slug}', { '/notes': { post: create({ slug: TEXT }) }, '/notes/{slug}': { get: {} } }],
  [
    'a child',
    'GET /notes/{id}/tags/{tagId}',
    { ...NOTES, '/notes/{id}/tags': { post: create() }, '/notes/{id}/tags/{tagId}': { get: {} } },
  ],
])('404 for %s is a failure of the server: %s', async ([, operation, paths]) => {
  const flow = await settle(operation, paths);
  expect(flow.leftOut).toMatchObject([{ operation, serverError: 'HTTP_404' }]);
  expect(flow.withBroken().operations).toContain(operation);
});

test.for<[string, string, object]>([
  ['a part', 'GET /notes/{id}/attachment', { ...NOTES, '/notes/{id}/attachment': { get: {} } }],
  ['another collection', 'GET /archive/{noteId}', { ...NOTES, '/archive/{noteId}': { get: {} } }],
  ['an id in place of a slug', 'GET /notes/{slug}', { '/notes': { post: create() }, '/notes/{slug}': { get: {} } }],
  ['an id in place of a UUID', 'GET /notes/{uuid}', { '/notes': { post: create() }, '/notes/{uuid}': { get: {} } }],
  ['a number in place of a text', 'GET /notes/{id}', { ...NOTES, '/notes/{id}': { get: parameter('id', 'path', TEXT) } }],
  ['a made-up parameter', 'GET /notes/{id}', { ...NOTES, '/notes/{id}': { get: parameter('version', 'query', TEXT) } }],
  ['a made-up field', 'PUT /notes/{id}', { ...NOTES, '/notes/{id}': { put: write({ folder: TEXT }) } }],
  ['an object that is created later', 'GET /notes/{id}', { ...NOTES, '/notes': { get: list(), post: create(NOTE, 202) } }],
  ['a draft', 'GET /notes/{id}', { ...NOTES, '/notes': { post: create({ ...NOTE, publishedAt: TEXT }) } }],
  ['an archived object', 'DELETE /notes/{id}', { ...NOTES, '/notes/{id}/archive': { post: {} } }],
])('404 for %s may be right, and is the reason to leave out %s', async ([, operation, paths]) => {
  expect((await settle(operation, paths)).withBroken().leftOut).toMatchObject([
    { operation, reason: 'it fails without any fault (HTTP_404)', serverError: undefined },
  ]);
});
