import { expect, test } from 'vitest';
import { makeCalls, makeRequests } from '../../../../observe/calls/testing/builders.ts';
import { failingWith, pairOf } from '../testing/counted.ts';
import { makeShop, scriptSides } from '../testing/scripted-sides.ts';
import { probeFallbacks } from './probe-fallbacks.ts';

const respond = (responseBytes, name, rows = 0) => makeRequests(1, { responseBytes, calls: makeCalls(1, { name, rows }) });
const PAGE = respond(9_000, 'SELECT pages');
const TAGS = respond(100, 'SELECT tags');

test.for([
  ['the page in both commits', PAGE, PAGE, 1, 2],
  ['status 404', failingWith(1, 404), PAGE, 0, 1],
  ['a smaller page', respond(500, 'SELECT pages'), PAGE, 0, 1],
  ['a page with another query', respond(9_000, 'SELECT menus'), PAGE, 0, 1],
  ['a page with other rows', respond(9_000, 'SELECT pages', 1), PAGE, 0, 1],
  ["the route's own response in each commit", PAGE, TAGS, 0, 2],
  ['no request', [], PAGE, 0, 1],
  ['no system', undefined, PAGE, 0, 1],
])('a made-up path that gets %s', async ([, base, head, fallbacks, starts]) => {
  const context = scriptSides({
    serve: (side) => ({ base, head })[side].map((each) => ({ ...each, isDecoy: true })),
    canStart: () => base !== undefined,
  });
  const found = await probeFallbacks(makeShop(), [pairOf(PAGE, TAGS)], 'head', context);
  expect([found.length, context.seen.starts.length, context.seen.running]).toEqual([fallbacks, starts, 0]);
});
