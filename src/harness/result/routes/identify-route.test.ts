import { expect, onTestFinished, test, vi } from 'vitest';
import { looksRandom } from '../../../runtime/random-text.ts';
import { Random } from '../../../runtime/random.ts';
import { hideSecrets } from '../../../runtime/secrets.ts';
import { rememberSecretsOf } from '../storage/secrets.ts';
import { identifyRoute, listFixedRoutes } from './identify-route.ts';

const identify = (method: string, url: string, body?: unknown) => identifyRoute(method, new URL(url, 'http://shop'), body);
const toLoads = (...urls: string[]) =>
  Object.fromEntries(urls.map((url, at) => [`url${at + 1}`, { workload: { method: 'GET', url } }]));
const rpc = (method: string) => ({ jsonrpc: '2.0', method });

test.each([
  ['/index.php?title=Tea&action=history', '/index.php history'],
  ['/index.php?title=Special:RecentChanges', '/index.php Special:RecentChanges'],
  ['/?view=article&option=com_content&id=7', '/ com_content article'],
  ['/items/7?action=edit', '/items/:id edit'],
  ['/graphql?query={cart{id}}', '/graphql cart'],
  ['/export_monthly_sales_by_region_and_day', '/export_monthly_sales_by_region_and_day'],
])('%s is the route %s', (url, name) => {
  expect(identify('GET', url)).toMatchObject({ name: `GET ${name}` });
});

test.each([
  ['/index.php?q=history&search=tea&token=letmein', '/index.php'],
  ['/index.php?page=2', '/index.php'],
  ['/index.php?action=order_1234', '/index.php'],
  ['/index.php?action=kXqPzRwvNbTjHsLmYcDfG', '/index.php'],
  ['/index.php?do=ann@example.com', '/index.php'],
  ['/items?view=grid', '/items'],
  ['/search?query=query+shoes', '/search'],
  ['/logs?query={job="api"}', '/logs'],
  ['/posts/how-to-train-your-dragon-in-ten-days', '/posts/:id'],
  ['/reset/kxqpzrwvnbtjhslm_ycdfgqzxwvkjhpqzx', '/reset/:id'],
])('the values of %s are no part of its name', (url, path) => {
  expect(identify('GET', url)).toEqual({ name: `GET ${path}`, method: 'GET', path });
});

test.each<[unknown, string | undefined]>([
  [{ query: 'query Cart($id: ID) { cart(id: $id) { id } }' }, 'Cart'],
  [{ operationName: 'ProductDetailsWithVariantsAndReviewsQuery', extensions: {} }, 'ProductDetailsWithVariantsAndReviewsQuery'],
  [{ query: 'query Cart81723 { id }' }, undefined],
  [{ operationName: 'jvm_gpgc_write', query: 'query jvm_gpgc_write { id }' }, 'jvm_gpgc_write'],
  [{ operationName: 'GET_JWKS_CFG', extensions: {} }, 'GET_JWKS_CFG'],
  [{ query: 'query getPDFsByCVId { id }' }, 'getPDFsByCVId'],
  [{ query: '{ sdkMgmtCfg { id } }' }, 'sdkMgmtCfg'],
  [rpc('jvm.gpgc.write'), 'jvm.gpgc.write'],
  [{ query: 'query kXqPzRwvNbTj { id }' }, undefined],
  [{ operationName: 'sk_live_kxqpzrwvnbtj', extensions: {} }, undefined],
  [rpc('ghp_kXqPzRwvNbTjHsLmYcDfG'), undefined],
  [{ query: 'mutation testing' }, undefined],
  [{ query: { match: {} } }, undefined],
  [{ method: 'card' }, undefined],
  [rpc('eth_getBalance'), 'eth_getBalance'],
  [['b', 'a', 'b'].map(rpc), 'a+b'],
  [['a', 'b', 'c', 'd', 'e'].map(rpc), 'batch'],
  [null, undefined],
])('the body %j has the operation %s, as a value, as text and as bytes', (json, operation) => {
  for (const body of [json, JSON.stringify(json), Buffer.from(JSON.stringify(json))])
    expect(identify('POST', '/api', body).operation).toBe(operation);
});

test('the rule for abbreviations lets no random token pass as the name of an operation', () => {
  const random = new Random(1);
  const letters = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_'.split('');
  const tokens = Array.from({ length: 2_000 }, () => Array.from({ length: 24 }, () => random.pick(letters)).join(''));
  const named = tokens.filter((operationName) => identify('POST', '/api', { operationName, extensions: {} }).operation);
  expect(named.filter(looksRandom)).toEqual([]);
});

test('an abbreviated operation in a URL keeps its name, and a token there stays a secret', () => {
  const loads = toLoads(...['jvm_gpgc_write', 'kXqPzRwvNbTj'].map((name) => `/graphql?operationName=${name}&extensions=1`));
  rememberSecretsOf({ loads });
  expect(listFixedRoutes(loads).map(({ operation }) => operation)).toEqual(['jvm_gpgc_write', undefined]);
  expect(hideSecrets('jvm_gpgc_write kXqPzRwvNbTj')).toBe('jvm_gpgc_write ***');
});

test('a fixed URL has the name that a flow would give it', () => {
  const loads = toLoads('http://wiki/index.php?title=Confidential&action=recentchanges', 'http://wiki/items/7?page=2');
  rememberSecretsOf({ loads });
  expect(listFixedRoutes(loads).map(({ name }) => hideSecrets(name))).toEqual([
    'GET /index.php recentchanges',
    'GET /items/7?page=2',
  ]);
  expect(hideSecrets('Confidential')).toBe('***');
});

test('the same path on two servers is two routes', () => {
  expect(listFixedRoutes(toLoads('/a', 'http://other/a')).map(({ name }) => name)).toEqual(['GET /a', 'GET http://other/a']);
});

test.each(['action=watchlistfeed&title=Undisclosed', 'title=Special%3AStatistics'])(
  'the page of %s is no secret in a variable either',
  (query) => {
    vi.stubEnv('URL1_QUERY', query);
    onTestFinished(() => void vi.unstubAllEnvs());
    const loads = toLoads(`/index.php?${query}`);
    rememberSecretsOf({ loads }, ['URL1_QUERY']);
    expect(hideSecrets(listFixedRoutes(loads)[0]?.name ?? '')).toMatch(/^GET \/index.php [\w:]+$/);
  },
);
