// A server that does not find the notes that it has just created.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';
import { httpServer } from '../../../src/harness/workloads/testing/servers.ts';

const folder = scenarioFolder('openapi-not-found');

test('404 for a new object fails the run, and 404 for its attachment does not', async () => {
  const server = await httpServer(({ method, url }, response) => {
    const status = method === 'GET' && url !== '/notes' ? 404 : 200;
    response.writeHead(status, { 'content-type': 'application/json' }).end(method === 'POST' ? '{"id":7}' : '[]');
  });
  onTestFinished(() => server.close());
  const paths = {
    '/notes': { get: {}, post: {} },
    '/notes/{id}': { get: {}, delete: {} },
    '/notes/{id}/attachment': { get: {} },
  };
  writeFileSync(join(folder.path, 'api.json'), JSON.stringify({ openapi: '3.1.0', paths }));
  const args = ['run', `http://${server.address}`, '--openapi=api.json', '--writes', '--vus=1', '--duration=2s', '--timeout=1m'];

  const broken = await windtunnelIn(folder.path, args);
  expect(broken.code, broken.err + broken.out).toBe(99);
  expect(broken.err).toMatch(/The server fails on GET \/notes\/\{id\} \(HTTP_404\), .* --exclude 'GET \/notes\/\{id\}'/);

  const excluded = await windtunnelIn(folder.path, [...args, '--exclude=GET /notes/{id}', '--verbose']);
  expect(excluded.code, excluded.err + excluded.out).toBe(0);
  expect(excluded.err).toContain('GET /notes/{id}/attachment is left out: it fails without any fault (HTTP_404');
});
