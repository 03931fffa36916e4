import { expect, onTestFinished, test, vi } from 'vitest';
import { HIDDEN, hideSecrets, rememberSecrets, rememberTokens } from '../../../runtime/secrets.ts';
import { rememberSecretsOf, runWithoutSecrets, withoutSecrets } from './secrets.ts';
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

test('a result hides a secret where it quotes a server, and keeps its own words', () => {
  rememberSecretsOf({ loads: { a: { workload: { body: '{"key":"result-7c21","state":"result-code"}' } } } });
  const run = (secret: string) =>
    ({
      scenarios: [{ name: 'a', failures: [{ code: 'result-code', message: `no such key: ${secret}` }] }],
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

test('a variable of -e is searched for, unless it is a setting or a word of the configuration', () => {
  const variables = { DOOR: 'open-the-door', MODE: 'add-to-cart', HOW: 'constant-vus', VUS: '10', WHAT: 'products' };
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  rememberSecretsOf({ loads: { a: { executor: 'constant-vus' } } }, ['MODE'], [], Object.keys(variables));
  expect(hideSecrets(Object.values(variables).join(' '))).toBe('*** add-to-cart constant-vus 10 products');
});

test('a token is hidden in names, but not in paths, the commit, or a word with which it begins', () => {
  const token = 'baseline-5f3a9c7e';
  rememberTokens([token, 'recovery5f3a9c7e']);
  const run = (shown: string) =>
    ({
      environment: { git: { commit: token } },
      scenarios: [
        { name: token, file: `${token}/a.log`, requests: [{ name: `GET /${shown}`, phase: 'recovery' }], [`a{b:${shown}}`]: 1 },
      ],
    }) as unknown as Run;
  expect(runWithoutSecrets(run(token))).toEqual(run('***'));
  expect(hideSecrets('GET /baseline')).toBe('GET /baseline');
});

test('the options that a protocol names as secret are hidden too', () => {
  const configuration = { loads: { a: { workload: { greeting: 'open sesame', method: 'GET' } } } };
  expect(withoutSecrets(configuration)).toEqual(configuration);
  expect(withoutSecrets(configuration, ['greeting']).loads.a.workload).toEqual({ greeting: HIDDEN, method: 'GET' });
});

test("a password that is the scenario's name is hidden only where it is marked as a credential", () => {
  rememberSecrets(['microblog', 'microblog-4471']);
  rememberSecretsOf({ name: 'microblog', system: { store: 'postgres://ada:microblog@db' } });
  expect(hideSecrets('gunicorn microblog:app')).toBe('gunicorn microblog:app');
  expect(hideSecrets('postgres://ada:microblog@db DB_PASSWORD=microblog microblog-4471')).toBe(
    'postgres://***@db DB_PASSWORD=*** ***',
  );
});

test('a random secret stays hidden even if a scenario is named after it', () => {
  rememberSecretsOf({ name: 'k7f3a90c1d2e', system: { adminPassword: 'k7f3a90c1d2e' } });
  expect(hideSecrets('refused k7f3a90c1d2e')).toBe('refused ***');
});
