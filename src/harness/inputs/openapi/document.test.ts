import { expect, onTestFinished, test } from 'vitest';
import { httpServer } from '../../workloads/testing/servers.ts';
import { parseDocument, readDocument } from './document.ts';

const aliases = Array.from({ length: 12 }, (_, at) => `a${at + 1}: &a${at + 1} [${Array(9).fill(`*a${at}`).join(', ')}]`);

test.for([
  ['deep JSON', `{"a":${'['.repeat(5_000)}${']'.repeat(5_000)}}`, 'nested more than 100 levels'],
  ['deep YAML', `a: ${'['.repeat(100_000)}`, 'nested more than 100 levels'],
  ['an alias within itself', 'a: &a [*a]', 'nested more than 100 levels'],
  ['aliases that multiply', ['a0: &a0 x', ...aliases].join('\n'), 'alias count'],
  ['a page', '<!doctype html>', 'it is HTML or XML'],
  ['a syntax error', 'openapi: 3.0.0\npaths: a: b', 'line 2'],
  ['a syntax error after a CR', 'openapi: 3.0.0\rpaths: a: b', 'line 2'],
  ['an empty file', '', "no field 'openapi' or 'swagger'"],
  ['an old version', 'swagger: "1.2"', 'its version is 1.2'],
])('%s is refused', ([, text, message]) => {
  expect(() => parseDocument(text)).toThrow(message);
});

test('YAML may merge anchors, and leave its version unquoted', () => {
  expect(parseDocument('swagger: 2.0\na: &a { x: 1 }\nb: { <<: *a }')).toEqual({ swagger: 2, a: { x: 1 }, b: { x: 1 } });
});

test.for(['\n', '\r\n', '\r'])('the lines of YAML may end with %j', (end) => {
  const text = ['# The shop', 'openapi: 3.0.0', 'info:', '  title: "a\\rb"', '  description: |', '    c', '    d', ''].join(end);
  expect(parseDocument(text)).toEqual({ openapi: '3.0.0', info: { title: 'a\rb', description: 'c\nd\n' } });
});

test('a download follows redirects only within its server, and has a limit', async () => {
  const other = await httpServer((_, response) => response.end('openapi: 3.0.0'));
  const server = await httpServer(({ url }, response) => {
    if (url === '/near' || url === '/far')
      response.writeHead(302, { location: url === '/near' ? '/api' : `http://${other.address}/` }).end();
    else if (url === '/large') response.end(Buffer.alloc(33 << 20));
    else response.writeHead(url === '/api' ? 200 : 404).end('\ufeff{"openapi":"3.1.0"}');
  });
  onTestFinished(async () => void (await Promise.all([server.close(), other.close()])));
  expect(await readDocument(`http://${server.address}/near`)).toEqual({ openapi: '3.1.0' });
  await expect(readDocument(`http://${server.address}/far`)).rejects.toThrow('redirects to another server');
  expect(other.connections()).toBe(0);
  await expect(readDocument(`http://${server.address}/large`)).rejects.toThrow('larger than 32 MiB');
  await expect(readDocument(`http://ann:secret@${server.address}/none?key=secret`)).rejects.toThrow(
    `cannot read http://${server.address}/none: the server responded with HTTP 404`,
  );
});
