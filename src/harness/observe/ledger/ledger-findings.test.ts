import { expect, test } from 'vitest';
import { repeat } from '../calls/testing/builders.ts';
import { makeMember } from '../findings/testing/evidence.ts';
import { findLedgerProblems, listLedgerNotes, observeDrainTime } from './ledger-findings.ts';
import { describeHalfDone, nameCauses, selectWorst, USE_VERIFY } from './ledger-sentences.ts';
import { causeOf, effectOf } from './testing/timed-ledger.ts';

const entry = ({ name = 'INSERT a', effect, ...counts } = {}) => ({
  effect: effectOf({ name }, effect),
  expected: 10,
  done: 8,
  missing: 0,
  unsure: 0,
  twice: 0,
  failed: 0,
  isActive: false,
  ...counts,
});
const runOf = (entries, { ledger, ...more } = {}) => ({
  ledger: { entries: entries.map(entry), unsteady: [], accepted: 8, waitedMs: 5_000, ...ledger },
  faults: [],
  ...more,
});
const COUNTS = 'The accepted requests of `POST /a` call for 10 writes to `db`, and 8 succeeded: `INSERT a`.';
const WHERE = {
  link: { to: 'calls', member: 'worker' },
  service: 'worker',
  routes: [{ load: 'web', name: 'POST /a' }],
};
const backlog = { acceptedRate: 10, doneRate: 4, waiting: 6 };

test('unfinished work, repeats and a backlog are findings', () => {
  expect(findLedgerProblems(runOf([{ missing: 2, failed: 1, twice: 3, backlog }]))).toEqual([
    {
      ...WHERE,
      kind: 'unfinished-work',
      headline: 'Unfinished work in worker: 2 of 10 writes not done after 5.0s',
      sentence: '`worker` has not done 2 of 10 writes for `POST /a`, 5.0s after the load.',
      evidence: [COUNTS],
    },
    {
      ...WHERE,
      kind: 'repeated-work',
      headline: 'Repeated work in worker: 3 of 10 writes done twice',
      sentence: '`worker` has done 3 of 10 writes for `POST /a` twice.',
      evidence: [COUNTS, 'Give each job a unique key, and store it with the result.'],
    },
    {
      ...WHERE,
      kind: 'growing-backlog',
      headline: 'Growing backlog in worker: accepts 10 a second, finishes 4',
      sentence: 'The backlog of `worker` grows: `POST /a` accepts 10 a second, and `worker` finishes 4.',
      evidence: [
        COUNTS,
        '6 jobs waited when the load ended, and some still did 5.0s later.',
        'Run more jobs at once, make them faster, or refuse requests when the queue is long.',
      ],
    },
  ]);
  expect([findLedgerProblems({}), listLedgerNotes({})]).toEqual([[], []]);
});

test('a finding says what it assumes, and where its counts are from', () => {
  const [{ routes, pass, evidence }] = findLedgerProblems(
    runOf(
      [
        { backlog: { waiting: 5 }, expected: 5 },
        { backlog, effect: { isAssumed: true, isShared: true } },
      ],
      { ledger: { drainMs: 2_000 } },
    ),
    true,
  );
  expect([routes, pass, evidence.slice(1)]).toEqual([
    undefined,
    'survey',
    [
      '6 jobs waited when the load ended, and the last was done 2.0s later.',
      'The backlog was too long to wait for, so these figures assume one such write for each request.',
      expect.any(String),
      "These counts are from the survey's short load, which ran through links.",
    ],
  ]);
});

const logged = (more) => ({
  memberResources: [makeMember('worker'), makeMember('api')],
  logPatterns: [{ member: 'worker-1', level: 'error', lastMs: 1, pattern: 'failed', example: 'failed', count: 1, ...more }],
});
const NOT_DONE = '`worker` had not done 2 of 10 writes of `INSERT a` 5.0s after the load, and';
test.for([
  [{ missing: 2 }, { faults: [{}] }],
  [{ missing: 2 }, logged()],
  [{ missing: 2, backlog }, {}],
  ...[{ member: 'api-1' }, { level: 'warn' }, { lastMs: 0 }].map((more) => [
    { missing: 2 },
    logged(more),
    `${NOT_DONE} showed no error. That work is lost, or else batched, debounced or delayed. ${USE_VERIFY}`,
  ]),
  [{ missing: 2, failed: 1, isActive: true }, {}, `${NOT_DONE} was still working.`],
  [
    { unsure: 2, failed: 1 },
    {},
    `2 of 10 writes of \`INSERT a\` by \`worker\` may be lost: they got no response, changed nothing, or may have been made in another form. ${USE_VERIFY}`,
  ],
])('%j is either a finding or a note (%#)', ([counts, more, note]) => {
  const run = runOf([counts], more);
  expect([findLedgerProblems(run).length, listLedgerNotes(run)]).toEqual(note === undefined ? [1, []] : [0, [note]]);
});

test.for([
  [7, false, '. A ratio needs at least 8 requests, so give a higher rate.'],
  [8, true, `, and had not stopped 5.0s after the load, so it is a timer or has a backlog. ${USE_VERIFY}`],
  [8, false, `, and so has no steady ratio, as with batched, debounced, delayed or lost work. ${USE_VERIFY}`],
])('a write without a ratio for %i requests (active: %s)', ([accepted, isActive, end]) => {
  const unsteady = [
    ['worker', 'a'],
    ['worker', 'b'],
    ['mailer', 'a'],
  ].map(([from, name]) => ({ from, name, count: 3, isActive }));
  expect(listLedgerNotes(runOf([], { ledger: { unsteady, accepted } }))).toEqual(
    ['worker', 'mailer'].map(
      (from) => `Some background work of \`${from}\` is undecided: \`a\` succeeded 3 times for ${accepted} requests${end}`,
    ),
  );
});

test('the worst entry of a service has the largest share, and is an INSERT among equals', () => {
  const entries = [
    { missing: 9, expected: 100 },
    { missing: 2, name: 'UPDATE insert a' },
    { missing: 2 },
    { missing: 1, effect: { from: 'mailer' } },
  ].map(entry);
  expect([entries, entries.toReversed()].map((all) => selectWorst(all, ({ missing }) => missing))).toEqual(
    repeat(2, () => entries.slice(2)),
  );
});

test('up to three causes are named', () => {
  expect(
    [
      [3, false],
      [2, true],
      [4, false],
    ].map(([count, isShared]) => nameCauses({ causes: repeat(count, (at) => causeOf(`r${at}`)), isShared })),
  ).toEqual(['`r0` and `r1` and `r2`', '`r0` or `r1`', '4 routes']);
});

test.for([
  [{ missing: 1 }, 'some jobs are half done: `INSERT a` succeeded 8 of 10 times'],
  [{ missing: 1, unsure: 1 }],
  [{ effect: { causes: [] } }],
])('two missing writes beside an entry with %j', ([other, text]) => {
  expect(describeHalfDone(entry({ missing: 2 }), runOf([other]).ledger)).toBe(text);
});

const note = "some work was not seen to be done 5.0s after the load; look for errors in the worker's output, or lower the rate";
const unsteady = [{ from: 'worker', name: 'b', undone: 1 }];
test.for([
  [
    [],
    {},
    '<',
    100,
    { note: `no background work was seen that makes a steady number of writes for each request. ${USE_VERIFY}` },
  ],
  [
    [{}],
    { drainMs: 99, unsteady },
    '<',
    100,
    { note: `\`worker\` rolled back some writes of \`b\`, whose right number is not known. ${USE_VERIFY}` },
  ],
  [[{}], { drainMs: 100, unsteady }, '<', 100, { observed: 100 }],
  [[{}, { missing: 1 }], {}, '<=', 100, { observed: 5_000, note }],
  [[{ unsure: 1 }], {}, '<', 100, { note }],
  [[{ missing: 1 }], {}, '>', 9_000, { note }],
])('the time to drain of %j and %j, for a limit %s %i', ([entries, ledger, operator, limit, expected]) => {
  expect(observeDrainTime(runOf(entries, { ledger }).ledger, { operator, limit })).toEqual(expected);
});
