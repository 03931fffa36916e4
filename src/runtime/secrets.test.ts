import { Worker } from 'node:worker_threads';
import { once } from 'node:events';
import { expect, test } from 'vitest';
import { errorMessage } from './error-message.ts';
import { hideSecrets, rememberLoadSecret, rememberSecrets, shareLoadSecrets } from './secrets.ts';

const SECRET = 'plüm/4471 "&" lantern';

test.each([
  ['as it is', SECRET],
  ['in JSON', JSON.stringify(SECRET).slice(1, -1)],
  ["in Python's JSON", String.raw`pl\u00fcm/4471 \"&\" lantern`],
  ["in PHP's JSON", String.raw`plüm\/4471 \"&\" lantern`],
  ['in JSON within JSON', JSON.stringify(JSON.stringify(SECRET).slice(1, -1)).slice(1, -1)],
  ['in a URL', encodeURIComponent(SECRET)],
  ['in a form', 'pl%C3%BCm%2F4471+%22%26%22+lantern'],
  ['in HTML', 'plüm/4471 &quot;&amp;&quot; lantern'],
  ['in base64', Buffer.from(SECRET).toString('base64').replace(/=+$/, '')],
])('a secret is hidden %s', (_, spelling) => {
  expect(hideSecrets(`got ${spelling}, and ${spelling}!`, [SECRET])).toBe('got ***, and ***!');
});

test('a secret that a limit has cut is hidden, but not a text that only begins like it', () => {
  const secret = ['k7f3a90c1d2e55aa'];
  expect(hideSecrets('bad k7f3a90c1d', secret)).toBe('bad ***');
  expect(hideSecrets('bad k7f3a90c1d… (cut)', secret)).toBe('bad ***… (cut)');
  expect(hideSecrets('k7f3a90c is k7f3a90c1d2e55aa', secret)).toBe('k7f3a90c is ***');
});

test('a short secret is hidden only as a word', () => {
  expect(hideSecrets('tree, street, "tree"', ['tree'])).toBe('***, street, "***"');
});

test.each([
  ['connect postgres://ada:pw1@db:5432/shop failed', 'connect postgres://***@db:5432/shop failed'],
  ['GET /a?page=2&access_token=abc.def HTTP/1.1', 'GET /a?page=2&access_token=*** HTTP/1.1'],
  ['{"user":"ada","password":"a\\"b"}', '{"user":"ada","password":"***"}'],
  ['"GET /ok?page=2&sig=ZQdynsig1234 HTTP/1.1" 200', '"GET /ok?page=2&sig=*** HTTP/1.1" 200'],
  ["{ cookie: 'sid=ZQdyncookie1' }", "{ cookie: '***' }"],
  ['ERROR refused x-api-key: ZQdynkey1234', 'ERROR refused x-api-key: ***'],
  ['{"X-Api-Key":"ZQdynkey1234"}', '{"X-Api-Key":"***"}'],
  ['ERROR refused authorization: ZQdynkey1234', 'ERROR refused authorization: ***'],
  ...[
    "{ access_token: 'ZQ', role: 'guest' }",
    `{ password: "ZQ", a: 1 }`,
    '{ secretKey: `ZQ` }',
    "+   'x-auth-token': 'ZQ',",
    "{ token: \u001b[32m'ZQ'\u001b[39m }",
    "Map(1) { 'token' => 'ZQ' }",
    "{ 'set-cookie': [\n    'ZQ' ] }",
    "{'client_secret': 'ZQ', 'user': 'ada'}",
    "Login(user='ada', password='ZQ')",
    "Login(api_key=b'ZQ')",
    "[('token', 'ZQ'), ('a', 'b')]",
    '{"token"=>"ZQ"}',
    String.raw`{"body":"{\"token\":\"ZQ\",\"a\":1}"}`,
  ].map((text) => [text.replace('ZQ', 'q7 Lm/2X'), text.replace('ZQ', '***')]),
  [String.raw`{ token: 'a\'b"c', a: 1 }`, "{ token: '***', a: 1 }"],
  ...["Unexpected token: '<'", "{ token_type: 'bearer', tokens: 5, token: '' }", "needs 'token', 'user'"].map((text) => [
    text,
    text,
  ]),
  ['refused Bearer eyJhbGciOi.x1 today', 'refused Bearer *** today'],
  ...['Basic authentication failed', 'Unexpected token: }', 'mail ada@example.com at http://a/b@c'].map((text) => [text, text]),
])('credentials that nobody announced: %s', (text, hidden) => {
  expect(hideSecrets(text)).toBe(hidden);
});

test.each([
  ['ZQ-body', "Unexpected token 'Z', *** is not valid JSON"],
  ['{"name":"Ada Lovelace",\n"a":ZQ-body,"more":"and much more"}', "Unexpected token 'Z', *** is not valid JSON"],
  ['<!DOCTYPE html><title>Bad gateway</title>', `Unexpected token '<', "<!DOCTYPE "... is not valid JSON`],
])('an error of JSON.parse quotes no body but a page: %s', async (body, message) => {
  expect(hideSecrets(await new Response(body).json().then(String, errorMessage))).toBe(message);
});

test.each(['ZQ.load-1', 'ZQ/load+2==', 'ZQ!load(3)', 'ZQ "löad" 4'])(
  'the secret %s of a load is hidden in each encoding',
  (secret) => {
    rememberLoadSecret(secret);
    const json = JSON.stringify(secret).slice(1, -1);
    const form = new URLSearchParams({ a: secret }).toString().slice(2);
    for (const spelling of [secret, json, json.replaceAll('/', '\\/'), encodeURIComponent(secret), form])
      expect(hideSecrets(`got ${spelling}, twice`)).toBe('got ***, twice');
  },
);

test('a secret that a thread finds in its load is hidden in this one', async () => {
  shareLoadSecrets();
  const code = `import { rememberLoadSecret } from '${new URL('./secrets.ts', import.meta.url).href}';
    rememberLoadSecret('shared-55e0a1');`;
  await once(new Worker(new URL(`data:text/javascript,${encodeURIComponent(code)}`), { execArgv: [] }), 'exit');
  expect(hideSecrets('it is shared-55e0a1.')).toBe('it is ***.');
});

test('a thread knows the secrets that were remembered before it started', async () => {
  rememberSecrets(['inherited-93c1e7']);
  const code = `import { parentPort } from 'node:worker_threads';
    import { hideSecrets } from '${new URL('./secrets.ts', import.meta.url).href}';
    parentPort.postMessage(hideSecrets('it is inherited-93c1e7.'));`;
  const worker = new Worker(new URL(`data:text/javascript,${encodeURIComponent(code)}`), { execArgv: [] });
  expect(await once(worker, 'message')).toEqual(['it is ***.']);
});

test('many secrets are hidden alike at each use, although later uses have an index', () => {
  const many = [
    ...Array.from({ length: 200 }, (_, at) => `user${at}@example.test`),
    SECRET,
    'tree',
    'k7',
    'k7f3a90c',
    'k7f3a90c1d2e55aa',
  ];
  const text = `user7%40example.test user199@example.test user200@example.test ${btoa('user5@example.test')} ${SECRET} tree street k7 k7f3a90c1d2e55aa user12@exam`;
  for (let use = 0; use < 3; use++)
    expect(hideSecrets(text, many)).toBe('*** *** user200@example.test *** *** *** street *** *** ***');
});
