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

test.each([
  [{ version: { type: 'string', default: 'none' } }, '{ size: 3, version: unique() }'],
  [{ version: { type: 'string', enum: ['a'] } }, '{ size: 3 }'],
  [{ name: { type: 'string' }, version: { type: 'string' } }, '{ size: 3, name: unique() }'],
])('two users do not send equal new objects, which a server may store only once (%#)', (more, expected) => {
  const body = { type: 'object', required: ['size'], properties: { size: { type: 'integer', example: 3 }, ...more } };
  const requestBody = { content: { 'application/json': { schema: body } } };
  const paths = { '/schemas': { post: { ...post, requestBody } }, '/schemas/{id}': { delete: remove } };
  const { workload } = createOpenApiFlow({ openapi: '3.0.0', paths }, undefined, { isTypeScript: false, writes: true });
  expect(workload).toContain(`json: ${expected}`);
});
