import { expect, test } from 'vitest';
import { Decoys } from './decoys.ts';

const get = (path) => ({ method: 'GET', origin: 'http://127.0.0.1', path });

test.for([
  ['GET /app/tags', '/app/tags?page=2', '/app/qzxz?page=2'],
  ['GET /tags/:id/', '/tags/7/', '/qzxz/7/'],
  ['GET /tags/:slug', '/tags/red-wool-socks', '/qzxz/red-wool-socks'],
  ['GET /feed.xml', '/feed.xml', '/qzxz.xml'],
  ['GET /index.php tags', '/index.php?action=tags&id=7', '/index.php?action=qzxz&id=7'],
  ['POST /tags', '/tags', undefined],
  ['GET /tags', '/items', undefined],
])('with a decoy for %s, a request to %s goes to %s', ([operation, path, expected]) => {
  const decoys = new Decoys();
  decoys.target = { load: 'web', operation };
  expect(decoys.divert(get(path))).toBe(expected);
});

test('a named request is known by its earlier URL, and its redirects stay', () => {
  const decoys = new Decoys();
  const named = { load: 'web', operation: 'one tag' };
  expect(decoys.divert(get('/tags/1'))).toBeUndefined();
  decoys.endRequest(named);
  decoys.target = named;
  expect([decoys.divert(get('/tags/2')), decoys.divert(get('/tags/3'))]).toEqual(['/qzxz/2', undefined]);
});
