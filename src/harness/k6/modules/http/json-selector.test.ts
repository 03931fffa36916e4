import { expect, test } from 'vitest';
import { selectJson, UnsupportedSelector } from './json-selector.ts';

const SHOP = {
  'a.b': 1,
  '@type': 'shop',
  items: [
    { id: 1, name: 'pen', tags: ['x'] },
    { id: 20, name: 'ink.pot' },
  ],
  empty: null,
};

test.each([
  ['items.1.name', 'ink.pot'],
  ['a\\.b', 1],
  ['@type', 'shop'],
  ['empty', null],
  ['items.#', 2],
  ['items.#.id', [1, 20]],
  ['items.#.tags.0', ['x']],
  ['items.#(id>3).name', 'ink.pot'],
  ['items.#(name=="ink.pot").id', 20],
  ['items.#(name%"p*")#.id', [1]],
  ['items.#(id!=0)#.id', [1, 20]],
  ['it*.0.i?', 1],
  ['items.length', undefined],
  ['items.5.id', undefined],
  ['constructor', undefined],
])('%s', (selector, expected) => {
  expect(selectJson(SHOP, selector)).toEqual(expected);
});

test.each(['items|@reverse', 'items.@reverse', '{items,empty}', 'items.#(tags.#(=="x"))'])('%s is refused', (selector) => {
  expect(() => selectJson(SHOP, selector)).toThrow(UnsupportedSelector);
});
