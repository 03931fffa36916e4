import { expect, test } from 'vitest';
import { callAt } from '../calls/testing/builders.ts';
import { isStore, namesInSpans, withNames } from './service-names.ts';

test.for([
  [
    ['web', 'db', 'nginx', 'bank'],
    ['shop', 'bank'],
    ['shop', 'db', 'nginx', 'bank'],
  ],
  [['web', 'mail'], ['shop-web'], ['shop-web', 'mail']],
  [['web'], ['shop', 'my.web'], ['my.web']],
  [['web'], ['web-1', 'web-2'], ['web']],
])('the members %j with spans of %j are named %j', ([services, traced, expected]) => {
  const lists = (names) =>
    Object.fromEntries(['memberResources', 'profiles'].map((key) => [key, names.map((service) => ({ service }))]));
  expect(withNames(namesInSpans(traced, lists(services)), lists(services))).toEqual(lists(expected));
});

test('a result without members gets empty lists', () =>
  expect(withNames(String, {})).toEqual({ memberResources: [], profiles: [] }));

test('a store receives statements, also if it makes calls', () => {
  const calls = { byName: [callAt(0, 1, { to: 'pooler' }), callAt(0, 1, { from: 'pooler', to: 'cache', kind: 'call' })] };
  expect(['pooler', 'cache'].map((service) => isStore(service, { calls }))).toEqual([true, false]);
});
