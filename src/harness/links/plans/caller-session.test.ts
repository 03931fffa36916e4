import { expect, test } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { addPlans } from '../../result/plans/statement-plan.ts';
import type { ReportOrder } from '../call-report.ts';
import { pg } from '../protocols/testing/messages.ts';
import { CallObserver } from '../recorder/tap/call-observer.ts';
import { CallerSession } from './caller-session.ts';
import { finishPlans } from './finish-plans.ts';

const NAME = 'SELECT a FROM t WHERE b = ?';
const QUERY = pg.query("SELECT a FROM t WHERE b = 'secret'");
const DONE = pg.complete + pg.ready();
const REFUSAL = pg.error('42501') + pg.ready('E');
/** The replies to the question for the indexes behind a refused plan, and to its rollback. */
const INDEXES = DONE + DONE;
const GOODBYE = pg.message('X');
const REFUSED = [expect.stringContaining('42501')];
const NOT_ASKED = [expect.stringContaining('no connection')];

function describeOwn(bytes: Buffer): string {
  if (bytes.includes('EXPLAIN')) return 'question';
  return bytes.includes('pg_index') ? 'indexes' : 'rollback';
}

function createLink(order: ReportOrder = { plans: 'all' }) {
  const clock = new VirtualClock();
  const observer = new CallObserver({ services: { api: 'api', db: 'db' } }, clock);
  const book = new Map();
  const readReasons = (next = order) => {
    addPlans(book, observer.take(next).plans);
    expect(JSON.stringify([...book])).not.toContain('secret');
    return [...book.values()].map(({ reading }) => reading.reason);
  };
  readReasons();
  /** Returns a logged-in session of PostgreSQL, with what each end has got. */
  function open(login = pg.login[0]) {
    const tap = observer.tap({ from: 'api', to: 'db' });
    const got = { caller: [] as string[], member: [] as string[] };
    const createInlet = (sender: 'caller' | 'member', received: string[]) => ({
      push(bytes: Buffer) {
        tap.add(sender, bytes);
        received.push(bytes.toString('latin1'));
      },
      end: () => void received.push('end'),
      abort: () => void received.push('abort'),
    });
    const session = new CallerSession(tap.plans, {
      send: (bytes) => void got.member.push(describeOwn(bytes)),
      isClear: () => true,
      fromCaller: createInlet('caller', got.member),
      fromMember: createInlet('member', got.caller),
    });
    const request = (text: string): void => session.fromCaller.push(Buffer.from(text, 'latin1'));
    const reply = (text: string): void => session.fromMember.push(Buffer.from(text, 'latin1'));
    const exchange = (text: string, response = DONE): void => {
      request(text);
      reply(response);
      got.caller.length = got.member.length = 0;
    };
    exchange(login, pg.login[1]);
    return { session, got, request, reply, exchange, refuse: () => reply(DONE + REFUSAL + DONE + INDEXES) };
  }
  return { clock, open, readReasons };
}

test('asks nothing while the caller uses its connection, and closes that only after the questions', () => {
  const { open, readReasons } = createLink();
  const { session, got, request, reply } = open();
  for (const byte of QUERY) request(byte);
  reply(DONE);
  expect([got.member.splice(0).join(''), got.caller.splice(0), readReasons()]).toEqual([QUERY, [DONE], NOT_ASKED]);
  request(GOODBYE);
  session.fromCaller.end();
  expect(got.member).toEqual(['rollback']);
  for (const byte of DONE + pg.message('A', 'news') + REFUSAL + DONE + INDEXES) reply(byte);
  expect(got).toEqual({ caller: [], member: ['rollback', 'question', 'rollback', 'indexes', 'rollback', GOODBYE, 'end'] });
  expect(readReasons()).toEqual(REFUSED);
});

test.each<[string, ReportOrder, string, string]>([
  ['no plans are ordered', {}, '', ''],
  ['only other plans are ordered', { plans: ['SELECT c FROM t'] }, '', ''],
  ['a response is due', { plans: 'all' }, pg.query('BEGIN'), ''],
  ['a Sync is due', { plans: 'all' }, pg.parse('SELECT 1') + pg.message('H'), pg.parsed],
  ['a response is incomplete', { plans: 'all' }, '', pg.message('A', 'news').slice(0, 6)],
  ['the goodbye is a part of a value', { plans: 'all' }, pg.message('d', GOODBYE).slice(0, -GOODBYE.length), ''],
])('nothing is asked if %s', (_, order, before, response) => {
  const { got, request, reply, exchange } = createLink(order).open();
  exchange(QUERY);
  if (response !== '' && before !== '') exchange(before, response);
  else if (response !== '') reply(response);
  request((response === '' ? before : '') + GOODBYE);
  expect(got.member.join('')).toBe((response === '' ? before : '') + GOODBYE);
});

test('nothing is asked while times are measured, and the statement waits for a later connection of the same login', () => {
  const { open, readReasons } = createLink();
  const first = open();
  first.exchange(QUERY);
  readReasons({});
  first.request(GOODBYE);
  readReasons();
  const stranger = open(pg.login[0].replace(/.\0\0$/, '~\0\0'));
  stranger.request(GOODBYE);
  expect([first.got.member, stranger.got.member]).toEqual([[GOODBYE], [GOODBYE]]);
  const later = open();
  later.session.fromCaller.end();
  later.refuse();
  expect(readReasons()).toEqual(REFUSED);
});

test('other connections wait for the rollback, and those that change tables for the questions', () => {
  const { open } = createLink();
  const [closing, reader, dropper] = [open(), open(), open()];
  const drop = pg.query('DROP DATABASE shop');
  closing.exchange(QUERY);
  closing.request(GOODBYE);
  reader.request(QUERY);
  dropper.request(drop);
  dropper.session.fromCaller.end();
  expect([reader.got.member, dropper.got.member]).toEqual([[], []]);
  closing.reply(DONE);
  expect([reader.got.member, dropper.got.member]).toEqual([[QUERY], []]);
  closing.reply(REFUSAL + DONE + INDEXES);
  expect(dropper.got.member).toEqual([drop, 'end']);
});

test.each(['hangs', 'ends the session'])(
  'a server that %s during a question frees all callers, and another session asks again',
  (how) => {
    const { clock, open, readReasons } = createLink();
    const [closing, other] = [open(), open()];
    closing.exchange(QUERY);
    closing.request(GOODBYE);
    closing.reply(DONE);
    other.request(pg.query('DROP TABLE u'));
    if (how === 'hangs') clock.advance(4_000);
    else closing.session.fromMember.end();
    closing.reply(REFUSAL);
    expect(closing.got).toEqual({ caller: how === 'hangs' ? [] : ['end'], member: ['rollback', 'question', GOODBYE] });
    expect(other.got.member).toHaveLength(1);
    other.reply(DONE);
    other.request(GOODBYE);
    other.refuse();
    expect(readReasons()).toEqual(REFUSED);
  },
);

test('a statement whose plan is refused is asked about three times', () => {
  const { open } = createLink();
  const asked = Array.from({ length: 5 }, () => {
    const { got, request, exchange, refuse } = open();
    exchange(QUERY);
    request(GOODBYE);
    if (got.member[0] === 'rollback') refuse();
    return got.member.includes('question');
  });
  expect(asked).toEqual([true, true, true, false, false]);
});

test('a statement whose table is locked waits for the next connection that is closed', () => {
  const { open, readReasons } = createLink();
  const [first, second] = [open(), open()];
  first.exchange(QUERY);
  first.request(GOODBYE);
  first.reply(DONE + pg.error('55P03') + pg.ready('E') + DONE);
  expect([first.got.member, readReasons()]).toEqual([['rollback', 'question', 'rollback', GOODBYE], NOT_ASKED]);
  second.request(GOODBYE);
  second.refuse();
  expect(readReasons()).toEqual(REFUSED);
});

test('an application without more work loses one idle connection, and never gets it back', () => {
  const { open, readReasons } = createLink();
  const [busy, idle, spare] = [open(), open(), open()];
  busy.request(QUERY);
  readReasons({ plans: [], finishedServer: 'db' });
  idle.request(pg.query('COMMIT'));
  idle.refuse();
  idle.request(pg.query('COMMIT'));
  idle.request(GOODBYE);
  expect(idle.got).toEqual({ caller: [], member: ['rollback', 'question', 'rollback', 'indexes', 'rollback', GOODBYE] });
  expect([busy.got.member, spare.got.member, readReasons()]).toEqual([[QUERY], [], REFUSED]);
});

test('a run that is cut short gets no response to its last statement', () => {
  const { open, readReasons } = createLink({ plans: ['SELECT c FROM u', NAME], cutsShort: true });
  const early = open();
  early.exchange(pg.query('SELECT c FROM u'));
  early.request(GOODBYE);
  const { got, request, reply } = open();
  request(QUERY);
  reply(DONE);
  reply(DONE + REFUSAL + DONE + INDEXES + REFUSAL + DONE + INDEXES);
  expect([early.got.member, got.caller, readReasons()]).toEqual([[GOODBYE], [], [...REFUSED, ...REFUSED]]);
});

test("the plans of a pooler's callers are read before the pooler loses its connections", async () => {
  const waiting = [
    { from: 'pooler', to: 'db' },
    { from: 'api', to: 'pooler' },
  ];
  const finished = [];
  const take = ({ finishedServer }: ReportOrder) => {
    finished.push(finishedServer);
    return Promise.resolve({ waitingPlans: waiting.filter(({ to }) => !finished.includes(to)) });
  };
  const clock = new VirtualClock();
  await Promise.all([finishPlans({ take }, { clock, signal: new AbortController().signal }, () => {}), clock.advanceAsync(100)]);
  expect(finished).toEqual([undefined, 'pooler', 'db']);
});
