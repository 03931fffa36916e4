import { expect, test } from 'vitest';
import { pluralizeType } from './option-tables.ts';

test.each([
  ['string or whole number', 'strings or whole numbers'],
  ['anything', 'anything'],
  ['string, or number, or list of strings or booleans', 'strings, or numbers, or lists of strings or booleans'],
])('the plural of the type "%s" is "%s"', (one, many) => {
  expect(pluralizeType(one)).toBe(many);
});
