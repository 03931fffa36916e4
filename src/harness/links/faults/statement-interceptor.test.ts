// test/drivers tests the faults with real servers and drivers. These tests have the exchanges that those rarely make.

import { describe, expect, test } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { my, pg, resp, type RoundTrip } from '../protocols/testing/messages.ts';
import { createHooks } from '../testing/lab.ts';
import { InterceptedConnection } from './intercepted-connection.ts';
import type { RequestRule } from './call-rules.ts';

const done = (tag: string): string => pg.message('C', `${tag}\0`);
const query = (text: string, tag: string, state = 'I'): RoundTrip => [pg.query(text), done(tag) + pg.ready(state)];
const [BEGIN, COMMIT] = [query('BEGIN', 'BEGIN', 'T'), query('COMMIT', 'COMMIT')];
const SAVEPOINT = query('SAVEPOINT a', 'SAVEPOINT', 'T');
const ROLLBACK_TO = query('ROLLBACK TO a', 'ROLLBACK', 'T');
const insert = (state: string, rows = 1) => query('INSERT INTO t VALUES (1)', `INSERT 0 ${rows}`, state);
const PING: RoundTrip = [resp('PING'), '+PONG\r\n'];
const MULTI = resp('MULTI') + resp('INCR', 'n') + resp('EXEC');

/** @param size of the chunks after the login */
function openLink(size: number, maxMessages = Infinity) {
  const [clock, rules] = [new VirtualClock(), [] as RequestRule[]];
  const hooks = createHooks(clock, rules, maxMessages);
  const { recorder, faults, log } = hooks;
  const connect = (...login: RoundTrip[]) => {
    let seen: [string, string] = ['', ''];
    const inlet = (side: 0 | 1) => ({
      push: (bytes: Buffer) => void (seen[side] += bytes.toString('latin1')),
      end: () => {},
      abort: () => void (seen[side] += '(reset)'),
    });
    const reader = new InterceptedConnection({ toMember: inlet(0), toCaller: inlet(1) }, hooks, clock);
    /** Returns what the member and the caller have got. */
    const play = (trip: RoundTrip, chunkSize = size): RoundTrip => {
      seen = ['', ''];
      for (const [side, text] of trip.entries())
        for (let at = 0; at < text.length; at += chunkSize)
          (side === 0 ? reader.fromCaller : reader.fromMember).push(Buffer.from(text.slice(at, at + chunkSize), 'latin1'));
      return seen;
    };
    expect(login.map((trip) => play(trip, Infinity))).toEqual(login);
    return (trip: RoundTrip) => play(trip);
  };
  const lose = (mode: 'reset' | 'timeout', routes?: string[]) =>
    rules.push({ effects: [{ action: 'lose', mode }], share: 1, turnMs: 1, routes });
  const lock = () => faults.setRules({ statements: [{ action: 'lock', table: 't', durationMs: 5_000 }] });
  return { recorder, faults, connect, lose, lock, lost: () => log.statements.filter(({ fault }) => fault === 'lost') };
}

describe.each([1, 7, Infinity])('in chunks of %d bytes', (size) => {
  test.each<[string, RoundTrip[], boolean[]]>([
    ['a write without a transaction', [insert('I')], [true]],
    ['a transaction', [BEGIN, insert('T'), insert('T', 0), COMMIT], [true, false]],
    ['a transaction that replaces rows', [BEGIN, query('DELETE FROM t', 'DELETE 1', 'T'), insert('T'), COMMIT], [false, false]],
    ['a write before a savepoint', [BEGIN, insert('T'), SAVEPOINT, ROLLBACK_TO, COMMIT], [true]],
    ['a write that a savepoint undoes', [BEGIN, SAVEPOINT, insert('T'), ROLLBACK_TO, COMMIT], []],
    ['a transaction that only reads', [BEGIN, query('SELECT 1', 'SELECT 1', 'T'), COMMIT], []],
    ['a commit that became a rollback', [BEGIN, insert('T'), query('COMMIT', 'ROLLBACK')], []],
    ['a commit that fails', [BEGIN, insert('T'), [COMMIT[0], pg.error('40001') + pg.ready()]], []],
    [
      'a write without its Sync',
      [[pg.parse('INSERT INTO t VALUES (1)') + pg.bind() + pg.execute(), pg.parsed + done('INSERT 0 1')]],
      [],
    ],
    ['a MULTI', [[MULTI, '+OK\r\n+QUEUED\r\n*1\r\n:1\r\n']], [true]],
    ['a MULTI that WATCH has aborted', [[MULTI, '+OK\r\n+QUEUED\r\n*-1\r\n']], []],
  ])('only a reply that commits is lost: %s', (name, trips, cumulative) => {
    const { connect, lose, lost } = openLink(size);
    const play = connect(name.includes('MULTI') ? PING : pg.login);
    lose('reset');
    const last = trips.map(play).at(-1);
    expect(last).toEqual(cumulative.length === 0 ? trips.at(-1) : [trips.at(-1)?.[0], expect.stringMatching(/\(reset\)$/)]);
    expect(lost().map(({ isCumulative }) => isCumulative)).toEqual(cumulative);
  });

  test('a silence begins with a write of the route, and takes all later replies', () => {
    const { connect, lose, lost } = openLink(size);
    const play = connect(PING);
    lose('timeout', ['INCR']);
    expect(['DECR', 'INCR', 'GET', 'DECR'].map((verb) => play([resp(verb, 'n'), ':1\r\n'])[1])).toEqual([':1\r\n', '', '', '']);
    expect(lost().map(({ name }) => name)).toEqual(['INCR ?', 'DECR ?']);
  });

  test('a sample ends in the middle of a pipeline without a trace', () => {
    const { connect, recorder } = openLink(size, 2);
    const trip: RoundTrip = [PING[0].repeat(3), PING[1].repeat(3)];
    expect(connect(PING)(trip)).toEqual(trip);
    expect(recorder.counters().statements).toMatchObject([{ calls: 2 }]);
  });

  test('only old connections are read-only', () => {
    const { connect, faults } = openLink(size);
    const old = connect(PING);
    faults.setRules({ statements: [{ action: 'read-only' }] });
    connect([resp('INCR', 'n'), ':1\r\n']);
    expect(old([resp('INCR', 'n') + PING[0], `-ERR unknown command 'windtunnel_read_only'\r\n${PING[1]}`])).toEqual([
      resp('windtunnel_read_only') + PING[0],
      `-READONLY You can't write against a read only replica.\r\n${PING[1]}`,
    ]);
  });

  test("PostgreSQL's caller gets only its own responses, also after the server has skipped a block", () => {
    const { connect, lock } = openLink(size);
    const play = connect([pg.askTls, 'N'], pg.login);
    lock();
    const request = pg.message('C', 'Sold\0') + pg.parse('SELECT * FROM t') + pg.bind() + pg.execute() + pg.sync;
    const [closed, bound] = [pg.message('3'), pg.message('2')];
    const [failure, start, end] = [closed + pg.error('42703') + pg.ready(), closed + pg.parsed + bound, pg.complete + pg.ready()];
    expect(play([request + request, failure + start + closed + start + done('DO') + end])[1]).toBe(failure + start + end);
    expect(play([pg.query("BEGIN; SET LOCAL lock_timeout = '1s'; DELETE FROM t"), ''])[0]).toMatch(/'1s';DO \$\$.*\$\$; DELETE/);
  });

  test("MySQL sleeps when the statement's turn has come, for at most the time of its hint", () => {
    const { connect, lock } = openLink(size);
    const play = connect(...my.login());
    lock();
    const [other, ok] = [my.query('DO 1'), my.packets(1, my.ok())];
    expect(play([other + my.query('SELECT /*+ MAX_EXECUTION_TIME(200) */ * FROM t') + other, ''])).toEqual([other, '']);
    expect(play(['', ok])).toEqual([expect.stringContaining('DO SLEEP(LEAST(0.200, '), ok]);
    expect(play(['', ok])).toEqual([other, expect.stringContaining('Lock wait timeout')]);
  });

  test.each<[string, RoundTrip[], RoundTrip]>([
    ['tls', [[pg.askTls, 'S']], ['\x16\x03hello', '\x16\x03hello']],
    ['tls', my.login().slice(0, 1), [`${my.packets(1, `\0\x0a${'\0'.repeat(30)}`)}\x16\x03hello`, '\x16\x03hello']],
    ['other', [pg.login], [`${pg.query('SELECT 1')}?\0\0\0\0rest`, 'anything']],
    ['other', [PING], [PING[0], '+PONG\r\n?\r\nrest']],
  ])('a connection that cannot be read passes unchanged: %s', (protocol, login, trip) => {
    const { connect, recorder } = openLink(size);
    expect(connect(...login)(trip)).toEqual(trip);
    expect(recorder.counters().protocols.at(-1)).toBe(protocol);
  });
});
