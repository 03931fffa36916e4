import { expect, test } from 'vitest';
import { theLoad } from './shown-names.ts';

test.for([
  ['users', ['users'], 'the load'],
  ['url1', ['url1'], 'the load'],
  ['url2', ['url1', 'url2'], 'the load on URL 2'],
  ['users', ['users', 'admins'], 'the load users'],
  ['buyers', ['buyers'], 'the load buyers'],
] as const)('the load %s among %j is called "%s"', ([load, loads, expected]) => {
  expect(theLoad(load, { loads })).toBe(expected);
});
