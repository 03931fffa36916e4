import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { httpServer } from '../../workloads/testing/servers.ts';
import { readOpenApiFlow } from './openapi-flow.ts';

const posts = (reference) => `{ requestBody: { content: { application/json: { schema: { $ref: '${reference}' } } } } }`;
const FILES = {
  '/api/api.yaml': `openapi: 3.0.3
paths: { $ref: parts/paths.yaml }
components: { schemas: { $ref: 'all schemas.yaml' } }`,
  '/api/parts/paths.yaml': `/boxes: { post: { $ref: create-box.yaml } }
/bags: { post: { $ref: missing.yaml } }
/keys: { post: ${posts('../../api-private/key.yaml')} }
/links: { post: ${posts('../link.yaml')} }
/loops: { $ref: '#/~1loops' }`,
  '/api/parts/create-box.yaml': posts('../api.yaml#/components/schemas/Box'),
  '/api/all schemas.yaml': `Box: { required: [size], properties: { size: { $ref: '#/Size' } } }
Size: { enum: [small] }`,
  '/api-private/key.yaml': 'example: private',
};

function checkFlow({ operations, workload, warnings, leftOut }) {
  expect(operations).toEqual(['POST /boxes']);
  expect(workload).toContain("json: { size: 'small' }");
  expect(warnings).toContain(
    "../../api-private/key.yaml was not read: it is outside the document's folder; move it into that folder, or bundle the document into one file",
  );
  expect(leftOut).toContainEqual({
    operation: 'POST /bags',
    reason: 'it refers to missing.yaml, which was not read; bundle the document into one file',
  });
}

test("files in and below the document's folder are read, and the others are named", async () => {
  const folder = mkdtempSync(join(tmpdir(), 'openapi-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [path, text] of Object.entries(FILES)) {
    mkdirSync(dirname(folder + path), { recursive: true });
    writeFileSync(folder + path, text);
  }
  symlinkSync(`${folder}/api-private/key.yaml`, `${folder}/api/link.yaml`);
  const flow = await readOpenApiFlow(`${folder}/api/api.yaml`, { isTypeScript: true });
  checkFlow(flow);
  expect(flow.warnings).toContain(
    "../link.yaml was not read: it is outside the document's folder; move it into that folder, or bundle the document into one file",
  );
});

test('a served document has the same rule', async () => {
  const paths = [];
  const server = await httpServer((request, response) => {
    const text = FILES[decodeURI(request.url)];
    paths.push(request.url);
    response.writeHead(text === undefined ? 404 : 200).end(text);
  });
  onTestFinished(() => server.close());
  checkFlow(await readOpenApiFlow(`http://${server.address}/api/api.yaml`, { isTypeScript: true }));
  expect(paths.filter((path) => !path.startsWith('/api/'))).toEqual([]);
});
