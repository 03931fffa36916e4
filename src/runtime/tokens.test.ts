import { expect, test } from 'vitest';
import { Random } from './random.ts';
import { findTokens } from './tokens.ts';

test.each([
  '10',
  'orders',
  'e2e-checkout-flow',
  'constant-arrival-rate',
  'getUserOrdersByID',
  'oauth2LoginFlow',
  'BROWSE_PRODUCTS_V2',
  '30s:100,1m30s:2000',
  '2026-01-31T12:00:00Z',
  'd1x2y3z4a5b6c7.example.net',
  'https://d1x2y3z4a5b6c7.example.net/api/v2',
])('%s has no token', (value) => {
  expect(findTokens(value)).toEqual([]);
});

test.each(['q7Lm2Xv9Rt4K', 'correcthorsebattery', '4111111111111111'])('%s is found within a value', (token) => {
  for (const value of [token, `me:${token}`, `{"a":"${token}"}`, `https://a.example/hooks/${token}`])
    expect(findTokens(value)).toEqual([token]);
});

test.each(['hex', 'base64url'] as const)('random keys in %s are tokens', (encoding) => {
  const random = new Random(1);
  const keys = Array.from({ length: 500 }, () =>
    Buffer.from(Array.from({ length: 16 }, () => random.integer(0, 255))).toString(encoding),
  );
  expect(keys.filter((key) => findTokens(key)[0] !== key)).toEqual([]);
});
