import { afterEach, expect, test } from 'vitest';
import { forgetSecrets, hideSecrets } from '../runtime/secrets.ts';
import { pathWithoutLiterals } from './literals.ts';
import { hidePathTokens, rememberPathTokens } from '../runtime/path-tokens.ts';
import { attributesWithoutSecrets } from './span-secrets.ts';

afterEach(forgetSecrets);

const TOKEN = 'Zq7Kx91mPw4Tn8Rb2Vc6';

test.each([
  [`https://a1b2c3d4e5.example/reset/${TOKEN}/confirm?page=2`, 'https://a1b2c3d4e5.example/reset/***/confirm?page=2'],
  ['/invite/ZqKxmPwTnRbVcJhYdGfs', '/invite/***'],
  ['/verify/eyJhbGciOiJIUzI1NiJ9.eyJzdWIiOiIxMjM0In0.dBjftJeZ4CVP-mB92K27uhbUJU1p1r', '/verify/***.***.***'],
  ['/files/q1%2Fx9Kz%2BPw4Tn8Rb%3D', '/files/***%3D'],
  ['/cart;jsessionid=1A530637289A03B07199A44E8D531427', '/cart;jsessionid=***'],
  ['/hooks/my-secret-12345', '/hooks/***'],
])('%s is shown as %s, by its form and once it was requested', (url, shown) => {
  expect(hidePathTokens(url)).toBe(shown);
  rememberPathTokens(url);
  expect(hideSecrets(`Cannot GET ${url}`)).toBe(`Cannot GET ${shown}`);
});

test.each([
  '/orders/1234567890123456789',
  '/products/sku-12345/iphone-15-pro-256gb',
  '/posts/2024-01-15-how-to-train-your-dragon-in-ten-days',
  '/events/2024-01-15T10:00:00Z',
  '/apis/v1beta1/persistentvolumeclaims',
  '/api/getUserByEmailOrSSN/wyszukiwanieproduktow',
  '/oauth2/refresh-token',
  '/static/jquery-3.6.0.min.js',
  `/wiki/${encodeURIComponent('Производительность')}`,
])('%s has no token', (path) => {
  expect(hidePathTokens(path)).toBe(path);
});

test.each(['qwhzkxmvbtrplsdnfgjc', 'mzkqpwoeirutyalsxncb'])('%s is hidden, although it has only lower-case letters', (token) => {
  expect(hidePathTokens(`/api/${token}/send`)).toBe('/api/***/send');
});

test('a requested token is hidden outside its path too, and other paths stay', () => {
  rememberPathTokens(`/reset/${TOKEN}`);
  expect(hideSecrets(`no ${TOKEN} in results/20270101T184207Z-fd8572c`)).toBe('no *** in results/20270101T184207Z-fd8572c');
});

test.each(['3f2b8c1e-9d4a-4e7b-a1c5-6f0e2d9b7a38', '507f1f77bcf86cd799439011', '01ARZ3NDEKTSV4RRFFQ69G5FAV', 'a8Kx92Lm'])(
  'the id %s is hidden only in paths',
  (id) => {
    rememberPathTokens(`/orders/${id}`);
    expect(hideSecrets(`GET /orders/${id}/items: ${id} was lost`)).toBe(`GET /orders/***/items: ${id} was lost`);
  },
);

test('a span keeps its route when its token is hidden', () => {
  expect(pathWithoutLiterals(hidePathTokens(`/reset/${TOKEN}`))).toBe('/reset/{id}');
});

test.each(['url.full', 'url.path', 'http.url', 'http.target'])("a service's span loses the token in %s", (name) => {
  expect(attributesWithoutSecrets({ [name]: `/hooks/${TOKEN}` })).toEqual({ [name]: '/hooks/***' });
});
