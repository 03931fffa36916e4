import { expect, test } from 'vitest';
import {
  rememberCookie,
  rememberSecretsOfRow,
  rememberSecretsOfSetup,
  secretsOfEnvironment,
  secretsOfRequest,
  shownBody,
  shownHeader,
  shownUrl,
} from './hidden-values.ts';
import { hideSecrets } from './secrets.ts';

test.each([
  ['http://a/items?page=2&sort=name&q=tea&k=abc&pin=1234&debug', 'http://a/items?page=2&sort=name&q=***&k=***&pin=***&debug'],
  ['/hook?c2VjcmV0MTIzNA==', '/hook?***'],
  ['https://a/#access_token=abc', 'https://a/#access_token=***'],
  ['redis://:p@ss@cache:6379/0', 'redis://***@cache:6379/0'],
  ['me:123@a:1/x', '***@a:1/x'],
  ['/users/@ada', '/users/@ada'],
])('the URL %s', (url, shown) => {
  expect(shownUrl(url)).toBe(shown);
  expect(shownUrl(shown)).toBe(shown);
});

test.each([
  ['Accept', 'text/html', 'text/html'],
  ['X-Retries', '3', '3'],
  ['X-Pin', '1234', '***'],
  ['Ocp-Apim-Subscription', 'abc', '***'],
])('the header %s', (name, value, shown) => {
  expect(shownHeader(name, value)).toBe(shown);
});

test.each([
  ['{"id": 7, "new": true}', '{"id": 7, "new": true}'],
  [
    '{"user":"ada","card":4111111111111111,"otp":{"n":12},"n":[1,"x"]}',
    '{"user":"***","card":"***","otp":{"n":"***"},"n":[1,"***"]}',
  ],
  ['user=ada&count=2', 'user=***&count=2'],
  ['<login pw="abc"/>', '***'],
  ['x'.repeat(50_000), '*** (50 kB)'],
])('body %#', (body, shown) => {
  expect(shownBody(body)).toBe(shown);
  expect(shownBody(shown)).toBe(shown);
});

test('the secrets of a request are the parts that a server may repeat', () => {
  const headers = {
    authorization: `Basic ${Buffer.from('ada:open sesame').toString('base64')}`,
    cookie: 'theme=dark; sid=9f8e7d',
    'x-odd': 'Custom 0123456789',
    accept: 'application/json',
  };
  const secrets = secretsOfRequest(
    '/a?q=tea&pin=4711&code=1000&k=a%2Fb-12345678',
    headers,
    '<a><Password>hunter2</Password></a>',
  );
  expect(secrets).toEqual(expect.arrayContaining(['4711', 'open sesame', '9f8e7d', '0123456789', 'a/b-12345678', 'hunter2']));
  for (const harmless of ['1000', 'tea', 'dark', 'ada', 'application/json']) expect(secrets).not.toContain(harmless);
});

test('the secrets of an environment', () => {
  const environment = {
    STRIPE_KEY: 'sk_live_1',
    PGPASSWORD: 'hunter2',
    DATABASE_URL: 'postgres://ada:p%40ss1@db/shop',
    SLACK_HOOK: 'https://hooks.example/T1/abcdefgh1234',
    OTEL_EXPORTER_OTLP_HEADERS: 'x-team=team-1234,n=1',
    TENANT: 'acme-7f3a90',
    POSTGRES_PASSWORD: 'postgres',
    PWD: import.meta.dirname,
    GIT_AUTHOR_NAME: 'Ada Lovelace',
    TOKENIZERS_PARALLELISM: 'false',
    BASE: 'localhost:3000',
    READS: 'linearizable',
    UNREAD: 'other-7f3a90',
  };
  expect(new Set(secretsOfEnvironment(environment, ['TENANT', 'BASE', 'READS']))).toEqual(
    new Set(['sk_live_1', 'hunter2', 'p@ss1', 'abcdefgh1234', 'team-1234', 'acme-7f3a90']),
  );
});

test('the secrets of a row are those under a secret name', () => {
  rememberSecretsOfRow({ email: 'row@shop.example', Password: 'row-1', login: { apiKey: 'row-2', tokens: [{ a: 'row-3' }] } });
  expect(hideSecrets('row@shop.example row-1 row-2 row-3')).toBe('row@shop.example *** *** ***');
});

test('the secrets of `setup` are all that may be tokens, but not ids, names or addresses', () => {
  const shown = { id: 'setup-id-1', orderIds: ['setup-id-2'], name: 'Setup-3x', home: '/setup/4444', state: 'confirmed' };
  const hidden = { jwt: 'setup-a', admin: 'setup-b-1x', users: new Map([['ann', 'Bearer setup-c-1x']]), cookie: 'sid=setup-d' };
  const result = { ...shown, ...hidden, db: 'postgres://ann:setup-e@db/shop', self: {} };
  rememberSecretsOfSetup(Object.assign(result, { self: result }));
  rememberSecretsOfSetup('setup-f-1x');
  expect(hideSecrets('setup-a setup-b-1x setup-c-1x setup-d setup-e setup-f-1x')).toBe('*** *** *** *** *** ***');
  expect(hideSecrets(JSON.stringify(shown))).toBe(JSON.stringify(shown));
});

test('a signed cookie is hidden as it is sent, decoded, and without its signature', () => {
  rememberCookie('connect.sid', 's%3AZQsession0123456789.c2ln%2Bbg');
  rememberCookie('theme', 'sepia');
  expect(hideSecrets('s%3AZQsession0123456789.c2ln%2Bbg s:ZQsession0123456789.c2ln+bg ZQsession0123456789 sepia')).toBe(
    '*** *** *** sepia',
  );
});

test('a large body is shown by its size, and a password at its end is still found', () => {
  const orders = Array.from({ length: 5_000 }, (_, at) => ({ id: `order-${at}-of-many` }));
  const body = JSON.stringify({ orders, login: { password: 'plum-4471-lantern' } });
  const secrets: string[] = [];
  expect(shownBody(body, (secret) => void secrets.push(secret))).toBe('*** (139 kB)');
  expect(shownBody(body)).toBe('*** (139 kB)');
  expect(shownBody('*** (139 kB)')).toBe('*** (139 kB)');
  expect(secrets).toHaveLength(1_001);
  expect([secrets[0], secrets.at(-1)]).toEqual(['order-0-of-many', 'plum-4471-lantern']);
});
