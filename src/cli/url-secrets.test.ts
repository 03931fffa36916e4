// The secrets of a request reach neither a name, nor the recorded command, nor a scenario file that a command writes.

import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { RequestVariables } from '../harness/inputs/source/request-variables.ts';
import { listFixedRoutes } from '../harness/result/routes/identify-route.ts';
import { isNamedBy } from '../harness/result/routes/gate-names.ts';
import { withoutSecrets } from '../harness/result/storage/secrets.ts';
import { parsePattern } from '../harness/gate/lists/list-pattern.ts';
import { loadScenarios } from '../harness/scenario/discover.ts';
import { validateScenario } from '../harness/scenario/validate.ts';
import { shownUrl } from '../runtime/hidden-values.ts';
import { forgetSecrets, hideSecrets } from '../runtime/secrets.ts';
import { parseInvocation } from './command.ts';
import { grpc, grpcRequest } from './commands/grpc.ts';
import { http, httpRequest } from './commands/http.ts';
import { recordCommand } from './recorded-command.ts';
import { requestScenario, requestSource } from './request-scenario.ts';
import { scenarioFolder } from './testing/scenario-folder.ts';
import { windtunnelHereIn } from './testing/windtunnel.ts';

const folder = scenarioFolder('url-secrets');
afterEach(() => {
  forgetSecrets();
  vi.unstubAllEnvs();
});

const TOKEN = 'Xq7mT2vLp9RkZ4wYb8NcH3sJ';
const UUID = '3f2b8c1e-9d4a-4e7b-a1c5-6f0e2d9b7a38';

/** Each URL, how it is shown, and one of its secrets. */
const URLS = [
  [`https://hooks.chat.example/services/T024BE7LD/B01JKQWZX/${TOKEN}`, 'https://hooks.chat.example/services/***/***/***', TOKEN],
  [`https://chat.example/api/webhooks/912345678901234567/${TOKEN}-a_b`, 'https://chat.example/api/webhooks/***/***', TOKEN],
  [`https://bots.example/bot123456789:${TOKEN}/sendMessage`, 'https://bots.example/***:***/sendMessage', TOKEN],
  ['https://zaps.example/hooks/catch/123456/bq7x2kd/', 'https://zaps.example/hooks/catch/123456/***/', 'bq7x2kd'],
  [`https://ping.example/${UUID}/start`, 'https://ping.example/***/start', UUID],
  ['https://a.example/s/kXqPzR7wvNbT/file.pdf', 'https://a.example/s/***/file.pdf', 'kXqPzR7wvNbT'],
  ['https://a.example/token/qzkxwvbnjhgfdsrt', 'https://a.example/token/***', 'qzkxwvbnjhgfdsrt'],
  ['https://a.example/d/q1%2Fx9Kz%2BPw4Tn8Rb', 'https://a.example/d/***', 'x9Kz'],
  [`https://a.example/f.png?Expires=60&Signature=${TOKEN}`, 'https://a.example/f.png?Expires=60&Signature=***', TOKEN],
] as const;

let files = 0;

/** Writes the scenario, and checks that it is the same with the right variables, and refuses to load without them. */
async function writeAndLoad(request, invocation) {
  const [file, unset] = [1, 2].map(() => join(folder.path, `saved-${files++}.scenario.ts`));
  const scenario = requestScenario(request, invocation, file);
  const variables = new RequestVariables();
  const source = requestSource(scenario, file, variables);
  for (const path of [file, unset]) writeFileSync(path, source);
  const names = Object.keys(variables.values);
  if (names.length > 0) await expect(loadScenarios([unset], folder.path)).rejects.toThrow(new RegExp(names.join(' to .*')));
  for (const [name, value] of Object.entries(variables.values)) vi.stubEnv(name, value);
  expect(await loadScenarios([file], folder.path)).toEqual([{ ...validateScenario(scenario, 'test'), module: file }]);
  return { source, names: names.join(' ') };
}

describe.each(URLS)('%s', (url, shown, secret) => {
  const invocation = parseInvocation(http, []);

  test('is hidden in the name, the configuration and the route', async () => {
    const scenario = validateScenario(requestScenario(await httpRequest(url, invocation), invocation), 'test');
    expect([shownUrl(url), shownUrl(shown)]).toEqual([shown, shown]);
    const stored = JSON.stringify([withoutSecrets(scenario), listFixedRoutes(scenario.loads)]);
    expect(stored).toContain(shown);
    expect(stored.toLowerCase()).not.toContain(secret.slice(0, 8).toLowerCase());
  });

  test('is read from the environment by a written scenario', async () => {
    const { source, names } = await writeAndLoad(await httpRequest(url, invocation), invocation);
    expect(source).not.toContain(secret);
    expect(names).toBe(url.includes('?') ? 'URL_QUERY' : 'URL_TOKEN');
  });
});

test.each([
  'http://a1b2c3d4e5f6g7h8.example/webhooks/github/order-status-changed',
  'a1b2c3d4e5f6g7h8:3000/apis/autoscaling/v2beta2/base64encode',
  '/oauth2/token/refresh',
  '/orders/1234567890123456789',
  `postgres://db/test_${TOKEN}`,
])('%s has no token', (url) => {
  expect(shownUrl(url)).toBe(url);
});

test.each([
  ['http', `a:1/hooks/${TOKEN}`],
  ['run', `a:1/hooks/${TOKEN}`],
  ['run', `https://a/hooks/${TOKEN}`],
])('%s %s is recorded without its token, which is then hidden in any text', (command, url) => {
  const line = { command, args: [url], values: [{ at: 0, value: url }] };
  expect(recordCommand({ line })).toEqual([command, url.replace(TOKEN, '***')]);
  expect(hideSecrets(`unknown token ${TOKEN}`)).toBe('unknown token ***');
});

test('a secret of the environment is hidden in a name and in a file, even if it is made of words', async () => {
  vi.stubEnv('HOOK_TOKEN', 'correct-horse-battery');
  const invocation = parseInvocation(http, []);
  const request = await httpRequest('http://a/in/correct-horse-battery/now', invocation);
  expect(request.name).toBe('get-a-in-now');
  expect((await writeAndLoad(request, invocation)).source).not.toContain('horse');
});

test.each([
  ['HEADER_X_SHOP HEADER_AUTHORIZATION', ['-H', 'X-Shop: ZQ', '-u', 'ZQ:ZQ']],
  ['REQUEST_BODY', ['--json', '{"user":"ada","password":"ZQ"}']],
  ['REQUEST_BODY', ['--json', '{"login":"Open sesame"}']],
  ['FORM_CODE', ['-F', 'code=ZQ', '-F', 'item=tea']],
  ['PROXY_LOGIN', ['--proxy', 'http://me:ZQ@127.0.0.1:3128']],
  ['TLS_PASSPHRASE', ['--cert', import.meta.filename, '--pass', 'ZQ']],
  ['METRICS_LOGIN METRICS_QUERY', ['--metrics', 'http://me:ZQ@a/metrics?key=ZQ']],
  ['', ['--json', '{"name": "tea", "count": 2}', '-H', 'Accept: text/plain']],
])("--write leaves out the secrets, and needs the variables '%s'", async (expected, args) => {
  const invocation = parseInvocation(http, args);
  const { source, names } = await writeAndLoad(await httpRequest('http://a/items?page=2', invocation), invocation);
  expect(source).not.toMatch(/ZQ|WlE/);
  expect(names).toBe(expected);
});

test.each([
  ['REQUEST_BODY HEADER_AUTHORIZATION', ['-d', '[{"login":{"pin":"ZQ"}}]', '-H', 'authorization: Bearer ZQ']],
  ['', ['-d', '{"id": 7}']],
])("grpc --write leaves out the secrets, and needs the variables '%s'", async (expected, args) => {
  const invocation = parseInvocation(grpc, args);
  const { source, names } = await writeAndLoad(await grpcRequest('a:1', 'shop.Items/Get', invocation), invocation);
  expect(source).not.toContain('ZQ');
  expect(names).toBe(expected);
});

const HAR = {
  log: {
    entries: [
      {
        startedDateTime: new Date(0).toISOString(),
        request: { method: 'POST', url: 'http://a:1/hooks/catch/7/bq7x2kd/', headers: [] },
        response: { status: 200, headers: [], content: {} },
      },
    ],
  },
};

test.each([
  ['URL_TOKEN', ['--http', `http://me:${TOKEN}@a:1/hooks/${TOKEN}`]],
  ['URL1_TOKEN', [`http://a:1/hooks/${TOKEN}`]],
  ['URL1_TOKEN', [`http://a:1/v3/${TOKEN}`, '--url', '/blocks']],
  ['BASE_URL_TOKEN', [`http://a:1/v3/${TOKEN}`, '--har', '../visit.har']],
  ['FLOW_VALUE', ['--har', '../visit.har']],
])('init names the variable %s, and writes no secret', async (variable, args) => {
  const project = mkdtempSync(join(folder.path, 'project-'));
  writeFileSync(join(folder.path, 'visit.har'), JSON.stringify(HAR));
  const { code, out, err } = await windtunnelHereIn(project, ['init', ...args]);
  expect([code, out + err]).toEqual([0, expect.stringContaining(variable)]);
  const [file] = readdirSync(project);
  expect(`${out} ${err} ${file} ${readFileSync(join(project, file), 'utf8')}`).not.toMatch(/xq7mt2|bq7x2kd|bWU6/i);
});

test.each([
  ['grpc', `https://a/${TOKEN}`, 'shop.Items/Get'],
  ['grpc', `me:${TOKEN}@a:1`, 'shop.Items/Get'],
  ['init', '--grpc', `https://a/${TOKEN}`],
  ['http', 'http://a/', `http://a/${TOKEN}`],
  ['run', 'http://a/', '--url', `http://a/${TOKEN}`],
])('the error of %s %s %s does not quote the token', async (...args) => {
  const { err } = await windtunnelHereIn(folder.path, args);
  expect(err).toContain('***');
  expect(err).not.toContain(TOKEN);
});

test("an entry of the gate's lists still names a fixed request by the id that is now hidden", () => {
  const route = { scenario: 'shop', load: 'url1', name: 'GET /orders/***' };
  const question = { topic: 'route', name: 'shop url1: GET /orders/***', route, figure: 'queries' };
  const entry = `url1: GET /orders/${UUID} queries`;
  expect(isNamedBy(entry, { id: `${question.name} queries`, question })).toBe(true);
  expect(parsePattern(entry).matches(question)).toBe(true);
  expect(parsePattern(entry.replace('orders', 'carts')).matches(question)).toBe(false);
});
