import { my } from '../testing/messages.ts';
import { testTranscripts, TRACE, TRACEPARENT } from '../testing/transcripts.ts';

const { login, packets, query, ok, eof, column } = my;
const [NO_EOF, ATTRIBUTES] = [1 << 24, 1 << 27];
const ROW = '\x06secret';
const respond = (...payloads: string[]) => packets(1, ...payloads);

testTranscripts({
  'rows that begin like other packets are counted, in all results': {
    trips: [
      ...login(),
      [query('CALL f("secret")'), respond('\x01', column, eof(), '\0', '\xfb', eof(8), '\x01', column, eof(), ROW, eof(8), ok())],
    ],
    calls: [{ protocol: 'mysql', name: 'CALL f(?)', rows: 3, startMs: 20, endMs: 25, requestBytes: 21 }],
  },
  'attributes come before the text': {
    trips: [
      ...login(NO_EOF | ATTRIBUTES),
      [query('\0\x01TABLE a'), respond('\x01', column, ROW, ok(0, '\xfe'))],
      [query(`\x03\x01\x01\x01\xfe\0\x01a\x08\0\x01b\xfe\0\x0btraceparentsecret!!\x37${TRACEPARENT}TABLE b`), respond(ok())],
    ],
    calls: [
      { name: 'TABLE a', rows: 1 },
      { name: 'TABLE b', ...TRACE },
    ],
  },
  'a prepared statement with a cursor counts once': {
    trips: [
      ...login(),
      [packets(0, '\x16SELECT f(?)'), respond('\0\x07\0\0\0\x01\0\x01\0\0\0\0', column, eof(), column, eof())],
      [packets(0, '\x17\x07\0\0\0\x01secret'), respond('\x01', column, eof(0x40))],
      [packets(0, '\x1c\x07\0\0\0'), respond(ROW, eof(0x40))],
      [packets(0, '\x1c\x07\0\0\0'), respond(ROW, ROW, eof(0x80))],
      [packets(0, '\x17\x07\0\0\0\x01secret'), respond('\x01', column, eof(0x40))],
      [packets(0, '\x1c\x07\0\0\0'), respond(ROW, '\xff\x25\x05#70100secret')],
      [packets(0, '\x17\x07\0\0\0\x01secret'), respond('\x01', column, eof(0x40))],
      [packets(0, '\x19\x07\0\0\0') + packets(0, '\x01'), ''],
    ],
    calls: [
      { name: 'PREPARE SELECT f(?)', role: 'control' },
      { name: 'SELECT f(?)', role: undefined, rows: 3, startMs: 30, endMs: 45 },
      { name: 'SELECT f(?)', rows: 1, error: '1317' },
      { name: 'SELECT f(?)', rows: 0 },
    ],
  },
  'writes have their affected rows': {
    trips: [
      ...login(),
      [query('UPDATE t SET a = 1'), respond('\0\xfc\x2c\x01\0\0\0\0\0')],
      [query('DELETE FROM t'), respond(ok())],
      [query('DO 1'), respond(ok())],
    ],
    calls: [{ rows: 0, affectedRows: 300 }, { affectedRows: 0 }, { affectedRows: undefined }],
  },
  'a failed statement stays in its transaction': {
    trips: [
      ...login(),
      [query('BEGIN'), respond(ok(1))],
      [query('TABLE t'), respond('\xff\xff\xffprogress', '\x01', column, eof(1), '\xff\xb5\x04#HY000secret')],
      [query('ROLLBACK'), respond(ok())],
      [query('TABLE t'), ''],
    ],
    calls: [
      { transaction: 1 },
      { error: '1205', transaction: 1 },
      { transaction: 1 },
      { transaction: undefined, error: 'closed' },
    ],
  },
  'the packets of a file are no commands': {
    trips: [
      ...login(),
      [query("LOAD DATA LOCAL INFILE 'a'"), respond('\xfba')],
      [packets(255, 'a', '\x03secret', ''), respond(ok())],
      [query('DO 1'), respond(ok())],
    ],
    calls: [{ endMs: 35 }, { name: 'DO ?' }],
  },
  'the server says whether backslashes escape': {
    trips: [
      ...login(),
      [query("SET sql_mode = 'NO_BACKSLASH_ESCAPES'"), respond(ok(0x200))],
      [query("DO f('\\', 'secret')"), respond(ok(0x200))],
    ],
    calls: [{ role: 'control' }, { name: 'DO f(?)' }],
  },
  'a refused connection is a failed call': {
    trips: [['', packets(0, '\xff\x10\x04Too many')]],
    calls: [{ name: 'CONNECT', error: '1040' }],
  },
  "a driver's own query is no work": {
    trips: [...login(), [query('/* driver */SELECT  @@version'), respond(ok())]],
    calls: [{ role: 'control' }],
  },
  'TLS is not read': { trips: login(0x800), calls: [], unread: 'tls' },
  'compression is not read': { trips: login(0x20), calls: [], unread: 'unreadable' },
});
