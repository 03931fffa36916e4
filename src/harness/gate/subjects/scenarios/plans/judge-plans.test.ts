import { describe, expect, test } from 'vitest';
import { NO_LIMIT } from '../../../../links/protocols/sql-limit.ts';
import { makeCalls, makeRequests } from '../../../../observe/calls/testing/builders.ts';
import { causePhrase } from '../../../../report/text/comparison/change.ts';
import { plainText } from '../../../../report/text/layout/phrase.ts';
import { planKey } from '../../../../result/plans/statement-plan.ts';
import { isBlocking } from '../../../../verdict/questions.ts';
import { accept } from '../../../lists/accepted.ts';
import { readingOf } from '../testing/counted.ts';
import { judgePlans } from './judge-plans.ts';

const index = (name: string, column: string, isUnique = false) => ({
  table: 't',
  name,
  columns: [column],
  isUnique,
  definition: `btree ${column}`,
});
const BY_A = index('by_a', 'a');
const BY_B = index('by_b', 'b');
const found = (by, ...others) => ({ reads: [{ table: 't', isWhole: false, index: by.name }], indexes: [by, ...others] });
const whole = (...indexes) => ({ reads: [{ table: 't', isWhole: true }], indexes });

const LOOKUP = 'SELECT id FROM t WHERE a = ?';
const PAGE = 'SELECT id FROM t ORDER BY id LIMIT ?';

/** A statement, with its plan or the reason why it has none. */
type Sent = {
  sql: string;
  plan?: object | string;
  limit?: number;
  rows?: number;
  times?: number;
  route?: string;
  bytes?: number;
  error?: string;
};

function makeSide(statements: Sent[], more = {}) {
  const requests = [...Map.groupBy(statements, ({ route = 'GET /a' }) => route)].flatMap(([name, own]) => {
    const calls = own.flatMap(({ sql, rows = 1, times = 1, error }) => makeCalls(times, { name: sql, to: 'db', rows, error }));
    return makeRequests(3, { name, calls, responseBytes: own[0].bytes ?? 100, ...more });
  });
  const toReading = (plan) => (typeof plan === 'string' ? { kind: 'unread', reason: plan } : { kind: 'read', plan, ...plan });
  const planned = statements.flatMap(({ sql, plan, limit }) =>
    plan ? { to: 'db', name: sql, reading: toReading(plan), limit } : [],
  );
  return { ...readingOf(requests), plans: new Map(planned.map((each) => [planKey(each), each])) };
}

const judge = (base: Sent[], head: Sent[], counts = []) =>
  judgePlans('shop', { base: makeSide(base), head: makeSide(head) }, counts);
const describeRows = ({ subjects }) => subjects.map(({ id, causes }) => `${id}: ${causes[0].plan.effect}`);

describe('an index', () => {
  const inRoutes = (plan) => ['GET /a', 'GET /b'].map((route) => ({ sql: LOOKUP, plan, route }));

  test('that is dropped gives one row for all routes, which an entry can accept', () => {
    const [row, ...others] = judge(inRoutes(found(BY_A)), inRoutes(whole())).subjects;
    expect([row.verdict, others]).toEqual(['slower', []]);
    expect(plainText(causePhrase(row.causes[0]))).toMatch(
      /GET \/a.* and 1 other route: .*WHERE a = \?.* whole table .*by_a.*does not have/,
    );
    const verdictWith = (benchmark: string, ratio: number) => accept(row, [{ benchmark, ratio, reason: 'small' }]).verdict;
    expect([verdictWith('index of t', 2), verdictWith('shop index of t', 2)]).toEqual(['accepted', 'accepted']);
    expect([verdictWith('index of t', 1), verdictWith('bound of t', 2)]).toEqual(['slower', 'slower']);
  });

  test.each<[string, Sent[], Sent[], string[]]>([
    [
      'a function',
      [{ sql: LOOKUP, plan: found(BY_A) }],
      [{ sql: 'SELECT id FROM t WHERE lower(a) = ?', plan: whole(BY_A) }],
      ['shop index of t: reads whole table'],
    ],
    ['other statistics', [{ sql: LOOKUP, plan: found(BY_A) }], [{ sql: LOOKUP, plan: whole(BY_A) }], []],
    [
      'other statistics and a new column',
      [{ sql: LOOKUP, plan: found(BY_A) }],
      [{ sql: 'SELECT id, c FROM t WHERE a = ?', plan: whole(BY_A) }],
      [],
    ],
    ['a new name', [{ sql: LOOKUP, plan: found(BY_A) }], [{ sql: LOOKUP, plan: found(index('other', 'a')) }], []],
    ['a whole read in both commits', [{ sql: LOOKUP, plan: whole(BY_B) }], [{ sql: LOOKUP, plan: whole() }], []],
    [
      'a branch that each commit took in another route',
      [
        { sql: LOOKUP, plan: found(BY_A) },
        { sql: 'SELECT id FROM t WHERE c = ?', plan: whole(BY_A), route: 'GET /b' },
      ],
      [
        { sql: LOOKUP, plan: found(BY_A), route: 'GET /b' },
        { sql: 'SELECT id FROM t WHERE c = ?', plan: whole(BY_A) },
      ],
      [],
    ],
  ])('is judged after %s', (_, base, head, rows) => expect(describeRows(judge(base, head))).toEqual(rows));

  test('of a timer counts, unless the process of the server runs tests too', () => {
    const side = (plan, more) => ({ ...makeSide([{ sql: PAGE }], more), plans: makeSide([{ sql: LOOKUP, plan }]).plans });
    const count = (more) => judgePlans('shop', { base: side(found(BY_A), more), head: side(whole(), more) }, []).subjects.length;
    expect([count({}), count({ hostPid: 7 })]).toEqual([1, 0]);
  });
});

describe('a bound', () => {
  const ALL = 'SELECT id FROM t';
  const page = (limit: number, rows = 3) => ({ sql: PAGE, plan: whole(), limit, rows });
  const ONE = `${LOOKUP} LIMIT ?`;
  test.each<[string, Sent, Sent, string | undefined]>([
    ['a page that the data does not fill', { sql: PAGE, rows: 3 }, { sql: `${ALL} ORDER BY id`, rows: 3 }, 'no limit'],
    ['the first of many', { sql: ONE, plan: found(BY_A) }, { sql: LOOKUP, plan: found(BY_A) }, 'no limit'],
    ['a unique key', { sql: ONE }, { sql: LOOKUP, plan: found(index('key', 'a', true)) }, undefined],
    ['an equality without a plan', { sql: ONE }, { sql: LOOKUP }, undefined],
    ['a count', { sql: 'SELECT count(*) FROM t LIMIT ?' }, { sql: 'SELECT count(*) FROM t' }, undefined],
    ['counting in the application', { sql: 'SELECT count(*) FROM t' }, { sql: ALL, rows: 30 }, 'unused rows'],
    ['filtering in the application', { sql: LOOKUP, rows: 5 }, { sql: ALL, rows: 30 }, 'unused rows'],
    ['a response that shows the rows', { sql: LOOKUP, rows: 5 }, { sql: ALL, rows: 30, bytes: 400 }, undefined],
    ['a page with another condition', { sql: PAGE, rows: 5 }, { sql: `${ALL} WHERE a > ?`, rows: 8, bytes: 400 }, 'no limit'],
    ['a higher LIMIT', page(5, 5), page(999, 30), 'unused rows'],
    ['more data under one LIMIT', page(99, 5), page(99, 30), undefined],
    ['a LIMIT whose value becomes NULL', page(20), page(NO_LIMIT), 'no limit'],
    ['a LIMIT that no table reaches', page(20), page(1_000_000), 'no limit'],
    ['a longer page', page(20), page(500), undefined],
    ['a larger batch', page(1_000), page(10_000), undefined],
    ['a LIMIT that was unlimited before', page(NO_LIMIT), page(NO_LIMIT), undefined],
    ['a few more rows', { sql: LOOKUP }, { sql: ALL, rows: 10 }, undefined],
    ['one query in place of a loop', { sql: LOOKUP, times: 30 }, { sql: `${ALL} WHERE a IN (?)`, rows: 30 }, undefined],
    ['more data and a new column', { sql: ALL }, { sql: 'SELECT id, c FROM t', rows: 30 }, undefined],
  ])('is judged for %s', (_, base, head, problem) =>
    expect(describeRows(judge([base], [head]))).toEqual(problem ? [`shop bound of t: ${problem}`] : []),
  );

  test('of a route is not judged by the limit of a new export', () => {
    const withExport = (rows: number) => [page(NO_LIMIT, rows), { ...page(NO_LIMIT, 30), route: 'GET /export' }];
    expect([3, 30].map((rows) => judge([page(20)], withExport(rows)).subjects.length)).toEqual([0, 1]);
  });

  test('gets no row of its own if the route fails for its rows', () => {
    const rows = [{ type: 'count', verdict: 'slower', counted: { quantity: 'rows', route: 'GET /a' } }];
    expect(judge([{ sql: PAGE }], [{ sql: ALL, rows: 500 }], rows).subjects).toEqual([]);
  });
});

test.each<[Sent[], Sent[], RegExp]>([
  [
    [{ sql: PAGE, plan: whole() }],
    [
      { sql: PAGE, plan: whole() },
      { sql: LOOKUP, plan: whole() },
    ],
    /^A query of GET \/a reads all of t, which is new in HEAD: /,
  ],
  [
    [{ sql: `${LOOKUP} AND b = ?`, plan: found(BY_A, BY_B) }],
    [{ sql: `${LOOKUP} AND b = ?`, plan: found(BY_B) }],
    /^HEAD does not have the index by_a on t \(a\)\. A query of GET \/a falls back/,
  ],
  [
    [{ sql: 'SELECT * FROM t WHERE NOT (a IS NULL) AND b = ?', plan: found(BY_A, BY_B) }],
    [{ sql: 'SELECT * FROM t WHERE NOT (a IS NULL) AND b = ?', plan: found(BY_B) }],
    /^HEAD does not have the index by_a on t \(a\)/,
  ],
])('a change that may do no harm is a note (%#)', (base, head, note) =>
  expect(judge(base, head)).toMatchObject({ subjects: [], notes: [expect.stringMatching(note)] }),
);

describe('a plan that cannot be read', () => {
  const unread = (...indexes) => ({ kind: 'unread', reason: 'it is refused', indexes });
  const gone = (...indexes) => ({ ...unread(...indexes), isLate: true });
  const describeAnswers = (judged) => [...describeRows(judged), ...judged.questions.map(({ answer }) => answer)];
  const READS_ALL = 'shop index of t: reads whole table';

  test.each([
    ['the same indexes', LOOKUP, unread(BY_A), unread(BY_A), 'held'],
    ['a dropped index', LOOKUP, unread(BY_A, BY_B), unread(BY_B), READS_ALL],
    ['a dropped index, and a plan in BASE', LOOKUP, found(BY_A), unread(), READS_ALL],
    ['a dropped index on another column', LOOKUP, unread(BY_A, BY_B), unread(BY_A), 'held'],
    ['a wider index', LOOKUP, unread(BY_A), unread({ ...index('by_ab', 'a'), columns: ['a', 'b'], definition: 'ab' }), 'held'],
    ['the index of a page', 'SELECT id FROM t ORDER BY a LIMIT ?', unread(BY_A), unread(), 'shop index of t: sorts whole table'],
    ['the index of a join', 'SELECT t.id FROM u JOIN t ON t.a = u.id', unread(BY_A), unread(), READS_ALL],
    ['an index that the text cannot judge', 'SELECT id FROM t WHERE a = f(g(b))', unread(BY_A), unread(), 'not answered'],
    ['a temporary table', LOOKUP, gone(), gone(), 'outside the scope'],
    ['a dropped index beside a temporary table', LOOKUP, gone(BY_A, BY_B), gone(BY_B), READS_ALL],
    ['a table that is gone only in HEAD', LOOKUP, found(BY_A), gone(), 'not answered'],
  ])('is judged for %s', (_, sql, base, head, expected) =>
    expect(describeAnswers(judge([{ sql, plan: base }], [{ sql, plan: head }]))).toEqual([expected]),
  );

  test('is outside the scope if the query always fails, unless it does so only in HEAD', () => {
    const sent = [{ sql: LOOKUP, plan: 'it has no schema', error: 'SQLITE_BUSY' }];
    expect(describeAnswers(judge(sent, sent))).toEqual(['outside the scope']);
    expect(describeAnswers(judge([{ sql: LOOKUP, plan: found(BY_A) }], sent))).toEqual(['not answered']);
  });

  test('fails if the changed query cannot use its index', () => {
    const head = [{ sql: 'SELECT id FROM t WHERE lower(a) = ?', plan: unread(BY_A) }];
    expect(describeAnswers(judge([{ sql: LOOKUP, plan: unread(BY_A) }], head))).toEqual([READS_ALL]);
  });

  test.each([
    ['it is refused', whole(), 'in BASE, it is refused'],
    [found(BY_A), 'it is refused', 'in HEAD, it is refused'],
    [found(BY_A), undefined, 'was not asked'],
  ])('is undecided without the indexes (%#)', (base, head, reason) => {
    const { subjects, questions } = judge([{ sql: LOOKUP, plan: base }], [{ sql: LOOKUP, plan: head }]);
    expect([subjects, questions.filter(isBlocking)]).toMatchObject([[], [{ reason: expect.stringContaining(reason) }]]);
  });
});

describe('lists that a query joins side by side', () => {
  const tables = ['t', 'lines', 'payments', 'taxes', 'users'];
  const plan = {
    reads: tables.map((table) => ({ table, isWhole: false })),
    indexes: tables.map((table) => ({ ...index(`${table}_key`, 'id', true), table })),
  };
  const LINES = 'LEFT JOIN lines l ON l.t_id = t.id';
  const PAYMENTS = 'LEFT JOIN payments p ON t.id = p.t_id';
  const query = (rest) => [{ sql: `SELECT * FROM t ${rest}`, plan }];

  test('are a note if they are new', () =>
    expect(judge(query(LINES), query(`${LINES} ${PAYMENTS}`))).toMatchObject({
      subjects: [],
      notes: [expect.stringMatching(/^A query of GET \/a newly joins 2 lists side by side \(lines.* payments\)/)],
    }));

  test.each([
    ['BASE joins as many', `${LINES} ${PAYMENTS}`, `${LINES} ${PAYMENTS} WHERE t.id = ?`],
    ['a join finds one row', LINES, `${LINES} JOIN users u ON u.id = t.user_id`],
    ['a value gives the unique key', LINES, `${LINES} ${PAYMENTS} AND p.id = ?`],
    ['one list lies in the other', LINES, `${LINES} LEFT JOIN taxes x ON x.line_id = l.id`],
    ['the second list is in a subquery', LINES, `${LINES} WHERE EXISTS (SELECT ? FROM payments p WHERE p.t_id = t.id)`],
  ])('are not mentioned if %s', (_, base, head) => expect(judge(query(base), query(head)).notes).toEqual([]));
});
