import { expect, test } from 'vitest';
import { plainText } from '../../../../report/text/blocks/phrase.ts';
import { causePhrase } from '../../../../report/text/comparison/change.ts';
import { findSlowerCalls } from './slower-calls.ts';

function sendQueries(names, toMs) {
  const times = { fromMs: 0, toMs };
  return {
    requests: names.map((name) => ({
      ...times,
      calls: [{ ...times, kind: 'statement', from: 'api', to: 'db', name }],
    })),
  };
}

test.each([
  ['a rewritten query is new', ['SELECT a', 'SELECT a', 'SELECT a'], /SELECT b.* is a new query, and takes 642ms$/],
  ['a query that was rare is not new', ['SELECT a', 'SELECT a', 'SELECT b'], /SELECT b.* 1\.00ms → 642ms$/],
])('%s', (_, before, expected) => {
  const [cause] = findSlowerCalls({ base: sendQueries(before, 3), head: sendQueries(Array(3).fill('SELECT b'), 642) });
  expect(plainText(causePhrase(cause))).toMatch(expected);
});
