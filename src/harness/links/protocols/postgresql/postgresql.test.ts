import { pg } from '../testing/messages.ts';
import { testTranscripts, TRACE, TRACEPARENT } from '../testing/transcripts.ts';

const { login, query, parse, bind, execute, sync, parsed, rows, complete, error, ready, message } = pg;
const run = (text: string) => parse(text) + bind() + execute();
const suspended = message('s');

testTranscripts({
  'a query has its times, rows and bytes': {
    trips: [[pg.askTls, 'N'], login, [query('TABLE t'), rows(3) + message('A', 'secret') + complete + ready()]],
    calls: [{ protocol: 'postgresql', name: 'TABLE t', startMs: 20, endMs: 25, rows: 3, requestBytes: 13, responseBytes: 71 }],
  },
  'a prepared statement keeps its name and its trace context': {
    trips: [
      login,
      [parse(`SELECT f($1) /*traceparent='${TRACEPARENT}'*/`, 's1') + sync, parsed + ready()],
      [bind('s1') + execute() + sync, complete + ready()],
    ],
    calls: [
      { name: 'PREPARE SELECT f(?)', role: 'control' },
      { name: 'SELECT f(?)', role: undefined, ...TRACE },
    ],
  },
  'a BEGIN that is sent with a statement does not get its time': {
    trips: [
      login,
      [run('BEGIN') + run('TABLE t') + sync, (parsed + complete).repeat(2) + ready('T')],
      [query('COMMIT'), complete + ready()],
      [query('TABLE t'), complete + ready()],
      [query('BEGIN; TABLE t'), complete + complete + ready('T')],
    ],
    calls: [
      { name: 'BEGIN', role: 'control', startMs: 10, endMs: 10, transaction: 1 },
      { startMs: 10, endMs: 15, isPipelined: undefined, transaction: 1 },
      { name: 'COMMIT', transaction: 1 },
      { transaction: undefined },
      { name: 'BEGIN; TABLE t', role: undefined, transaction: 2 },
    ],
  },
  'an error skips a pipeline up to its Sync': {
    trips: [
      login,
      [run('TABLE a') + run('TABLE b') + run('TABLE c'), parsed + complete],
      ['', error('42P01')],
      [run('TABLE d') + sync + run('TABLE e') + sync, ready() + parsed + complete + ready()],
    ],
    calls: [
      { name: 'TABLE a' },
      { name: 'TABLE b', error: '42P01', startMs: 15, endMs: 25, isPipelined: true },
      { name: 'TABLE e' },
    ],
  },
  'a statement fails with its implicit commit': {
    trips: [login, [run('DELETE FROM t') + sync, parsed + complete + error('40001') + ready()]],
    calls: [{ error: '40001' }],
  },
  'a portal counts once, also if its last rows are not fetched': {
    trips: [
      login,
      [parse('TABLE t') + bind('', 'p') + execute('p') + sync, parsed + rows(2) + suspended + ready('T')],
      [execute('p') + sync, rows(2) + suspended + ready('T')],
      [query('END'), complete + ready()],
    ],
    calls: [{ name: 'TABLE t', rows: 4, startMs: 10, endMs: 25, transaction: 1 }, { name: 'END' }],
  },
  'COPY gets one response for two Syncs': {
    trips: [
      login,
      [run('COPY t FROM STDIN') + sync, parsed + message('G')],
      [message('d', 'secret') + message('c') + sync, complete + ready()],
      [query('TABLE t'), complete + ready()],
    ],
    calls: [{ name: 'COPY t FROM STDIN', endMs: 25 }, { name: 'TABLE t' }],
  },
  'long statements and rows are skipped by their length': {
    trips: [login, [query(`UPDATE t SET a = '${'secret'.repeat(3_000)}'`), rows(2, 'secret'.repeat(3_000)) + complete + ready()]],
    calls: [{ name: 'UPDATE t SET a = ?', rows: 2 }],
  },
  'the server says whether backslashes escape': {
    trips: [login, ['', message('S', 'standard_conforming_strings\0off\0')], [query("CALL f('\\' secret')"), '']],
    calls: [{ name: 'CALL f(?)', error: 'closed' }],
  },
  'a refused login is a failed call': { trips: [[login[0], error('53300')]], calls: [{ name: 'CONNECT', error: '53300' }] },
  'replication has no calls': { trips: [login, [query('START_REPLICATION'), message('W')]], calls: [] },
  'TLS is not read': {
    trips: [
      [pg.askTls, 'S'],
      ['\x16\x03', ''],
    ],
    calls: [],
    unread: 'tls',
  },
  'a response without a request ends the reading': { trips: [login, ['', complete]], calls: [], unread: 'unreadable' },
});
