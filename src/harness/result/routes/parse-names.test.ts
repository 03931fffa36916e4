import { expect, test } from 'vitest';
import { parseRoute } from './parse-names.ts';

test('a printed route gets its parts back', () => {
  expect(parseRoute('POST /graphql GetCart')).toMatchObject({ method: 'POST', path: '/graphql', operation: 'GetCart' });
});
