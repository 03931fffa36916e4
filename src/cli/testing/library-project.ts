// A compose project with the obstacles of a real one: a migration, a profile, a job, a broken service and a forbidden operation.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { stringify } from 'yaml';

const list = { get: { responses: { 200: { description: 'a list' } } } };
const DOCUMENT = { openapi: '3.0.3', paths: { '/books': list, '/authors': list, '/audits': list } };

const API = `http.createServer((request, response) => {
  const send = (status, body) => {
    console.log(request.url, status);
    if (!response.headersSent) response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  };
  if (request.url === '/openapi.json') return send(200, ${JSON.stringify(DOCUMENT)});
  if (request.url === '/audits') return send(403, { error: 'for administrators' });
  if (!fs.existsSync('/tmp/migrated')) return send(500, { error: 'no such table' });
  http.get({ host: 'db', port: 7000, agent: false }, (reply) => send(reply.resume().statusCode, [])).on('error', () => send(503, {}));
}).listen(8000)`;

/** The flags without which the project does not work. */
export const LIBRARY_FLAGS: readonly string[] = [
  '--profile',
  'store',
  '--without',
  'mail',
  '--setup',
  'api: touch /tmp/migrated',
];

/** @param image an image with Node */
export function writeLibraryProject(folder: string, image: string): void {
  const db = 'http.createServer((_, response) => response.end()).listen(7000)';
  const services = {
    db: { image, command: ['node', '-e', db], expose: [7000], profiles: ['store'] },
    api: { image, command: ['node', '-e', API], ports: ['8000'], depends_on: ['mail'] },
    mail: { image, command: ['false'] },
    tests: { image, command: ['true'], ports: ['9323'] },
  };
  writeFileSync(join(folder, 'compose.yaml'), stringify({ services }));
}
