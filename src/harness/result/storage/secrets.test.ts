import { expect, onTestFinished, test, vi } from 'vitest';
import { HIDDEN, hideSecrets } from '../../../runtime/secrets.ts';
import { commandWithoutSecrets, rememberSecretsOf, runWithoutSecrets, withoutSecrets } from './secrets.ts';
import type { Run } from '../schema.ts';

test('what a scenario sends is hidden unless it is harmless; nothing else changes', () => {
  const scenario = (value: string) => ({
    loads: {
      request: {
        executor: 'constant-vus',
        workload: {
          url: `https://a.example/login?page=2&k=${value}`,
          headers: { Authorization: value, 'x-odd': value, accept: 'text/html' },
          metadata: { tenant: value },
          body: `{"password":"${value}","count":2}`,
          request: { id: 7, name: value },
          expectStatus: [200],
          tls: { key: 'client.pem' },
          statements: [{ sql: 'select ?, ?', params: [value, 1] }],
        },
      },
      bytes: { workload: { body: { base64: value } } },
    },
    system: { kind: 'shop-cluster', adminPassword: value, tokenFile: 'token.txt', store: `redis://${value}@cache` },
  });
  expect(withoutSecrets(scenario('abc'))).toEqual(scenario('***'));
  expect(withoutSecrets(scenario('***'))).toEqual(scenario('***'));
});

test.each([
  [
    ['-H', 'Authorization: Bearer 123', '-X', 'PUT', '-kH', 'X-Odd: abc'],
    ['-H', 'Authorization: ***', '-X', 'PUT', '-kH', 'X-Odd: ***'],
  ],
  [
    ['--header=Cookie:123', '-Hx-api-key: 1'],
    ['--header=Cookie:***', '-Hx-api-key: ***'],
  ],
  [
    ['-u', 'me:123', '-ume:123', '--user=me:123'],
    ['-u', '***', '-u***', '--user=***'],
  ],
  [
    ['http', 'http://me:123@a:1/x', 'me:123@a:1/x', 'https://token@a/', 'a:1/?k=v'],
    ['http', 'http://***@a:1/x', '***@a:1/x', 'https://***@a/', 'a:1/?k=***'],
  ],
  [
    ['-d', '{"token":"x"}', '-dpw=x', '--data=x', '--data-raw', '@x'],
    ['-d', '{"token":"***"}', '-dpw=***', '--data=***', '--data-raw', '***'],
  ],
  [
    ['run', '--traces', 'otlp=https://me:123@a/v1?k=v'],
    ['run', '--traces', 'otlp=https://***@a/v1?k=***'],
  ],
  ...[
    ['-H', 'accept: text/html', '-d', '@body.json', '--duration', '5s'],
    ['localhost:1', 'a.B/C', '-d', '{"id": 7}'],
    ['run', './my?.scenario.ts', '--target', 'etcd', '--threshold', 'errors{code:HTTP_500}:count==0'],
  ].map((harmless) => [harmless, harmless]),
])('%j', (args, kept) => {
  expect(commandWithoutSecrets(args)).toEqual(kept);
});

test('a result hides a secret where it quotes a server, and keeps its own words', () => {
  rememberSecretsOf({ loads: { a: { workload: { body: '{"key":"result-7c21","state":"result-code"}' } } } });
  const run = (secret: string) =>
    ({
      scenarios: [{ failures: [{ code: 'result-code', message: `no such key: ${secret}` }] }],
      exit: { reasons: [`failed: ${secret}`] },
    }) as unknown as Run;
  expect(runWithoutSecrets(run('result-7c21'))).toEqual(run('***'));
});

test('a description shows what is hidden only as a precaution, but no credential', () => {
  const variables = { ZONE: 'zone-west-1', OTHER: 'other-west-2', SHOP_TOKEN: 'described-3' };
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  const description = 'zone-west-1 described-3 described-4 described-5 /a?k=described-6';
  const workload = { url: '/a?k=described-6', headers: { 'x-mode': 'described-4', authorization: 'Bearer described-5' } };
  rememberSecretsOf({ description, loads: { a: { workload } } }, Object.keys(variables));
  expect(withoutSecrets({ description }).description).toBe('zone-west-1 *** described-4 *** /a?k=***');
  expect(hideSecrets('other-west-2 described-6')).toBe('*** ***');
});

test('the options that a protocol names as secret are hidden too', () => {
  const configuration = { loads: { a: { workload: { greeting: 'open sesame', method: 'GET' } } } };
  expect(withoutSecrets(configuration)).toEqual(configuration);
  expect(withoutSecrets(configuration, ['greeting']).loads.a.workload).toEqual({ greeting: HIDDEN, method: 'GET' });
});
