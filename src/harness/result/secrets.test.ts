import { expect, test } from 'vitest';
import { commandWithoutSecrets, withoutSecrets } from './secrets.ts';

test('headers and metadata that prove who asks, and passwords in URLs, are not kept; nothing else changes', () => {
  const workload = (token: string, user: string) => ({
    url: `https://${user}@a.example/login?next=/x@y`,
    headers: { Authorization: token, 'x-api-key': token, Cookie: token, accept: 'text/html' },
    metadata: { 'x-auth-token': token, tenant: 'tea' },
    body: '{"password": "is part of the test"}',
    expectStatus: [200],
    cookie: 'no header',
  });
  expect(withoutSecrets({ loads: { a: { workload: workload('Bearer 123', 'me:secret') } } })).toEqual({
    loads: { a: { workload: workload('***', '***') } },
  });
});

test.each([
  [
    ['-H', 'Authorization: Bearer 123', '-X', 'PUT'],
    ['-H', 'Authorization: ***', '-X', 'PUT'],
  ],
  [
    ['--header=Cookie:123', '-Hx-api-key: 1'],
    ['--header=Cookie: ***', '-Hx-api-key: ***'],
  ],
  [
    ['-u', 'me:123', '-ume:123', '--user=me:123'],
    ['-u', '***', '-u***', '--user=***'],
  ],
  [
    ['http://me:123@a:1/x', 'me:123@a:1/x', 'https://token@a/'],
    ['http://***@a:1/x', '***@a:1/x', 'https://***@a/'],
  ],
  ...[
    ['-H', 'accept: text/html'],
    ['localhost:1', 'a.B/C', '-d', '{"token":"x"}'],
    ['./my.scenario.ts', '--target', 'etcd', 'http://a:1/?next=x:y@z'],
  ].map((harmless) => [harmless, harmless]),
])('%j', (words, kept) => {
  expect(commandWithoutSecrets(words)).toEqual(kept);
});
