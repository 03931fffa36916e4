import { expect, test } from 'vitest';
import type { SingleRequest } from '../../../../observe/calls/attribution.ts';
import type { Call } from '../../../../observe/calls/call.ts';
import type { SurveyReading } from '../../../../survey/survey.ts';
import { answerUntimed } from '../scenario-questions.ts';
import { judgeCounts, type JudgedCounts } from '../counts/judge-counts.ts';
import { mergeCounts } from './merge-counts.ts';
import { describeNewRoute } from './new-routes.ts';

/** The queries of each request, a large page without queries, the status with which it fails, or that it is never sent. A query takes 1 ms. */
type Served = number | 'page' | '404' | '500' | 'unsent';
type Sides = readonly [base: Served, head: Served];

const CALL = {
  from: 'api',
  to: 'db',
  kind: 'statement',
  name: 'SELECT items',
  fromMs: 0,
  toMs: 1,
  requestBytes: 0,
  responseBytes: 0,
} as Call;

function read(served: Served): SurveyReading {
  const isOk = typeof served === 'number' || served === 'page';
  const calls = Array.from({ length: typeof served === 'number' ? served : 0 }, () => CALL);
  const window = { fromMs: 0, toMs: calls.length };
  const response = isOk ? ({ outcome: 'ok' } as const) : ({ outcome: 'failed', status: Number(served) } as const);
  const request: SingleRequest = {
    load: 'web',
    name: 'GET /a',
    operation: 'GET /a',
    calls,
    responseBytes: served === 'page' ? 9_000 : 100,
    doubtful: [],
    unread: new Map(),
    window,
    ...window,
    ...response,
  };
  const sent = Array.from({ length: served === 'unsent' ? 0 : 10 }, () => request);
  return {
    sent,
    single: isOk ? sent : [],
    rounds: 10,
    warmUp: [],
    hasLinks: true,
    links: [],
    unread: [],
    gaps: [],
    isTruncated: false,
  };
}

function count([base, head]: Sides): JudgedCounts {
  return judgeCounts('shop', { base: read(base), head: read(head) }, []);
}

const UNSENT: Sides = ['unsent', 'unsent'];

// The loads are HEAD's, BASE's, and each side's own. The last that is given is the chosen one.
test.for<[string, string, Sides, Sides?, Sides?]>([
  ['is new', 'added, outside the scope', ['404', 9], UNSENT],
  ['is new, behind a script that throws', 'added, outside the scope', ['unsent', 9], UNSENT],
  ['is hidden by the only load', 'not answered', ['unsent', 9]],
  ['is new and broken', 'not answered', ['404', '500'], UNSENT],
  ['is new in the load only', 'slower, held', [1, 30], UNSENT],
  ['is new in the load only, and lost its cache', 'slower, held', [0, 30], UNSENT],
  ['is new, where BASE has a fallback page', 'added, outside the scope', ['page', 9], UNSENT],
  ['was removed, and gets a fallback page', 'removed, outside the scope', UNSENT, [1, 'page']],
  ['both loads send, and that was a static page', 'slower, faster, held', ['page', 9], ['page', 9]],
  ['the only load sends, and that was a static page', 'slower, faster, held', ['page', 9]],
  ['was removed', 'removed, outside the scope', UNSENT, [1, '404'], [1, 'unsent']],
  ['was dropped from the load, and got a loop', 'slower, held', UNSENT, [1, 30], [1, 'unsent']],
  ['was dropped from the load, and broke', 'lost', UNSENT, [1, '500'], [1, 'unsent']],
  ["fails only with HEAD's load", 'lost', [1, '404'], [1, 1]],
  ['broke behind a script that throws', 'lost', ['unsent', '404'], [1, 'unsent'], [1, '404']],
  ['got a loop behind a script that throws', 'slower, held', ['unsent', 30], [1, 'unsent'], [1, 30]],
  ['takes other parameters', 'held', ['404', 1], [1, '500'], [1, 1]],
  ['BASE answers cheaply for a wrong id', 'held', [1, 30], [30, 30]],
])('a route that %s: %s', ([, expected, ofHead, ofBase, ofOwn]) => {
  const byLoad = { head: count(ofHead), base: ofBase && count(ofBase), own: ofOwn && count(ofOwn) };
  const { added, removed, losses, changes, questions } = mergeCounts('shop', byLoad.own ?? byLoad.base ?? byLoad.head, byLoad);
  const lists = Object.entries({ added, removed, lost: losses }).flatMap(([word, list]) => list.map(() => word));
  expect([...lists, ...changes.map(({ verdict }) => verdict), ...questions.map(({ answer }) => answer)].join(', ')).toBe(
    expected,
  );
});

test('a new route has its counts, and a finding only for a loop', () => {
  expect([2, 9].flatMap((queries) => count(['404', queries]).routes.map(describeNewRoute))).toMatchObject([
    {
      counts: [
        { quantity: 'statements', median: 2 },
        { quantity: 'response bytes', median: 100 },
      ],
      findings: [],
    },
    { findings: [{ name: 'SELECT items', unit: 'calls', head: 9 }] },
  ]);
});

test('missing times pass, unless single requests got much slower or the gate is strict', () => {
  const answer = (headMs: number, strict = false) =>
    answerUntimed('shop', count([1, headMs]).routes, { strict }).map((each) => each.answer);
  expect([answer(5), answer(50), answer(5, true)]).toEqual([
    ['outside the scope'],
    ['outside the scope', 'not answered'],
    ['not answered'],
  ]);
});
