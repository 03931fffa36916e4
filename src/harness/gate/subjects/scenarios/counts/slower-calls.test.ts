import { expect, test } from 'vitest';
import { callAt, requestAt } from '../../../../observe/calls/testing/builders.ts';
import { plainText } from '../../../../report/text/layout/phrase.ts';
import { causePhrase } from '../../../../report/text/comparison/change.ts';
import { pairOf } from '../testing/counted.ts';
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

const lasting = (requestMs, callsMs, more) => callsMs.map((ms) => requestAt(0, requestMs, { calls: [callAt(0, ms, more)] }));

test.for([
  ['a quarter of the rise', 140, [20, 20, 20], {}, true],
  ['less of it', 141, [20, 20, 20], {}, false],
  ['a request that is hardly slower', 109, [20, 20, 20], {}, false],
  ['two requests', 140, [20, 20], {}, false],
  ['half as much again', 111, [15, 15, 15], {}, false],
  ['one quick call', 140, [12, 20, 20], {}, false],
  ['a handshake', 140, [20, 20, 20], { kind: 'connect' }, false],
])('a call of 10 ms in a request of 100 ms, and then %s', ([, requestMs, callsMs, more, isNamed]) => {
  expect(findSlowerCalls(pairOf(lasting(100, [8, 10, 50], more), lasting(requestMs, callsMs, more)))).toEqual(
    isNamed ? [{ kind: 'statement', name: 'SELECT a', service: 'db', unit: 'ms', base: 10, head: 20 }] : [],
  );
});
