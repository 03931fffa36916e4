import { expect, test } from 'vitest';
import { createOpenApiFlow } from './openapi-flow.ts';

const schema = { type: 'object', properties: { id: { type: 'integer' } } };
const post = { responses: { 201: { content: { 'application/json': { schema } } } } };
const remove = { responses: { 204: {}, 404: {} } };
const PATHS = { '/issues': { post }, '/issues/{issueId}/times': { post, delete: remove } };
const listDeletions = (paths) =>
  createOpenApiFlow({ openapi: '3.0.0', paths }, undefined, { isTypeScript: false, writes: true }).operations.filter((name) =>
    name.startsWith('DELETE'),
  );

test('a collection that may answer 404 is cleared only if the flow has not deleted its only item', () => {
  expect(listDeletions(PATHS)).toEqual(['DELETE /issues/{issueId}/times']);
  expect(listDeletions({ ...PATHS, '/issues/{issueId}/times/{id}': { delete: remove } })).toEqual([
    'DELETE /issues/{issueId}/times/{id}',
  ]);
});
