import { mkdirSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { makeShop, makeTestFolder, WEB } from '../testing/scripted-sides.ts';
import { findLoadOfBase } from './load-of-base.ts';

const sourceOf = (description) =>
  `export default ${JSON.stringify({ name: 'shop', description, system: { kind: 'processes', services: { api: { command: ['api'] } } }, loads: { web: WEB } })};`;

/** @param versions the description in the file of each commit. That of the checkout is 'new' */
async function find(versions, { file = 'shop.mjs', inputs = { kind: 'scenarios' } } = {}) {
  const root = realpathSync(makeTestFolder());
  for (const [tree, description] of Object.entries({ ...versions, checkout: 'new' })) {
    mkdirSync(dirname(join(root, tree, file)), { recursive: true });
    writeFileSync(join(root, tree, file), sourceOf(description));
  }
  const trees = { checkout: join(root, 'checkout'), base: { folder: join(root, 'base') }, head: { folder: join(root, 'head') } };
  return (await findLoadOfBase(inputs, { ...makeShop(), module: join(trees.checkout, file) }, trees))?.description;
}

test.for([
  ['differs', { base: 'old' }, {}, 'old'],
  ['is the same', { base: 'new' }, {}],
  ['is in neither commit', {}, {}],
  ['is in a package', { base: 'old' }, { file: 'node_modules/shop.mjs' }],
  ['is outside the repository', {}, { file: '../shop.mjs' }],
  ...['url', 'openapi'].map((kind) => [
    `was generated from ${kind}`,
    { base: 'old' },
    { inputs: { kind: 'described', traffic: { kind } } },
  ]),
])('the load of BASE if its file %s', async ([, versions, options, expected]) =>
  expect(await find(versions, options)).toBe(expected),
);

test('a file that only HEAD has committed is named', () =>
  expect(find({ head: 'new' })).rejects.toThrow('BASE has no shop.mjs.'));
