import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { CallTally } from './recorder/tap/call-tally.ts';
import { labelRequest } from './protocols/http-labels.ts';
import { createPendingCall } from './protocols/wire-protocol.ts';
import { RouteNames } from './route-names.ts';

const LOWER = 'abcdefghijklmnopqrstuvwxyz';
const ALPHABETS = [
  LOWER,
  LOWER.toUpperCase(),
  `${LOWER}0123456789`,
  `${LOWER}${LOWER.toUpperCase()}0123456789-_`,
  '0123456789abcdef',
];

const drawTokens = (alphabet: string, length: number, count: number): string[] =>
  Array.from({ length: count }, (_, at) =>
    Array.from(
      createHash('sha256').update(String(at)).digest().subarray(0, length),
      (byte) => alphabet[byte % alphabet.length],
    ).join(''),
  );

function namePaths(paths: readonly string[], names = new RouteNames()): string[] {
  const routes = paths.map((path) => ['api', labelRequest('GET', path, undefined).name] as const);
  const rename = names.settle(routes);
  return [...new Set(routes.map((each) => rename(...each).slice('GET '.length)))];
}

test.each(ALPHABETS)('no token of %s stays, and a route beside them does', (alphabet) => {
  for (const length of [6, 8, 12, 21]) {
    const paths = drawTokens(alphabet, length, 200).flatMap((token) => [`/sessions/${token}`, `/teams/${token}/keys/${token}`]);
    expect(namePaths([...paths, '/sessions/count'])).toEqual(['/sessions/{id}', '/teams/{id}/keys/{id}', '/sessions/count']);
  }
});

test('a long token goes even if it never varies', () => {
  expect(namePaths(['/hooks/kXqPzRwvNbTjHsLmYcDfG'])).toEqual(['/hooks/{id}']);
});

test('the routes of a service stay apart', () => {
  const words = 'healthz readyz livez metrics graphql oauth2 jwks.json xmlrpc.php getUserById listPDFs webhooks by-sku _msearch';
  const paths = words.split(' ').map((word) => `/v2/${word}`);
  expect(namePaths(paths)).toEqual(paths);
});

test('very many words in one place are values, unless the document names them', () => {
  const parts = 'red blue green tall small old new fast slow'.split(' ');
  const names = new RouteNames();
  names.document('GET /posts/latest');
  const paths = parts.flatMap((first) => parts.map((second) => `/posts/${first}-${second}`));
  expect(namePaths([...paths, '/posts/latest'], names)).toEqual(['/posts/{id}', '/posts/latest']);
});

test('thirty slugs are one path, but thirty operations are not', () => {
  const names = 'train feed wash ride draw name'
    .split(' ')
    .flatMap((verb) => 'dragon cat horse robot dog'.split(' ').map((noun) => `${verb}-your-${noun}`));
  const articles = names.flatMap((name) => [`/articles/how-to-${name}`, `/articles/${name}/comments`]);
  expect(namePaths([...articles, '/articles/feed'])).toEqual(['/articles/{id}', '/articles/{id}/comments', '/articles/feed']);
  for (const prefix of ['', '/api', '/shop/v2']) expect(namePaths(names.map((name) => `${prefix}/${name}`))).toHaveLength(30);
  expect(namePaths(names.slice(0, 8).map((name) => `/account/${name}`))).toHaveLength(8);
});

test("a document's parameter is a value at once", () => {
  const names = new RouteNames();
  for (const route of ['GET /users/{name}', 'GET /users/me', 'GET /{slug}']) names.document(route);
  expect(namePaths(['/users/alice', '/users/me', '/rates'], names)).toEqual(['/users/{id}', '/users/me', '/rates']);
});

test("tokens do not crowd other routes out of a link's report", () => {
  const tally = new CallTally();
  const connection = tally.open({ from: 'api', to: 'auth' }, 0);
  for (const path of [...drawTokens(LOWER, 8, 2_000).map((token) => `/sessions/${token}`), '/keys'])
    tally.addCall(connection, createPendingCall(labelRequest('GET', path, undefined), 0, 0), 1);
  expect(namePaths(tally.take().totals.map(({ name }) => name.slice('GET '.length)))).toEqual(['/sessions/{id}', '/keys']);
});

test('among tokens of many lengths, one that looks like a word goes even if no other has its length', () => {
  const tokens = [10, 12, 15, 17, 20].flatMap((length) => drawTokens(LOWER, length, 3));
  expect(namePaths(['hassoveo', ...tokens, 'count'].map((each) => `/keys/${each}`))).toEqual(['/keys/{id}', '/keys/count']);
});
