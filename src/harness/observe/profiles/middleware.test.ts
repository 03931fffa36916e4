import { expect, test } from 'vitest';
import { withoutMiddleware } from './middleware.ts';
import { chargeFunctions } from './own-functions.ts';

const middleware = { name: 'audit', file: 'audit.py' };
const chargedTo = (...stack) => chargeFunctions(withoutMiddleware([{ stack, ms: 1 }]))[0].place.name;
const work = { name: 'dump', library: 'yaml' };

test.each([
  { name: 'inner', file: 'django/core/handlers/exception.py', library: 'django' },
  { name: 'next', library: 'express' },
  { name: 'ApplicationFilterChain.doFilter', library: 'org.apache.catalina' },
])('a middleware is not blamed for the work behind $name', (next) => {
  expect(chargedTo(middleware, next, work)).toBe('yaml');
  expect(chargedTo(middleware, next, { name: 'view' }, work)).toBe('view');
});

test('a middleware is blamed for its own work', () => {
  expect(chargedTo(middleware, work)).toBe('audit');
});
