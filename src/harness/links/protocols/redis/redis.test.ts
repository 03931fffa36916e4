import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { resp } from '../testing/messages.ts';
import { play, testTranscripts } from '../testing/transcripts.ts';

const OK = '+OK\r\n';
const QUEUED = '+QUEUED\r\n';
const ENTRY = `*2\r\n$3\r\n1-0\r\n${resp('field', 'secret')}`;
const SCRIPT = `return '${'secret'.repeat(100)}'`;
const stream = (entries: number) => `$6\r\nsecret\r\n*${entries}\r\n${ENTRY.repeat(entries)}`;
const sha1 = (text: string) => createHash('sha1').update(text).digest('hex');
const confirm = (type: string, kind: string, count: number) => `${type}3${resp(kind, 'secret').slice(2)}:${count}\r\n`;
const subscription = (type: string) => ({
  trips: [
    [resp('SUBSCRIBE', 'a', 'b'), confirm(type, 'subscribe', 1) + confirm(type, 'subscribe', 2)],
    [resp('PING'), type + resp('message', 'a', 'secret').slice(1)],
    ['', resp('pong', '')],
    [resp('UNSUBSCRIBE'), confirm(type, 'unsubscribe', 1) + confirm(type, 'unsubscribe', 0)],
    [resp('KEYS', '*'), resp('message', 'secret')],
  ] as const,
  calls: [{ name: 'SUBSCRIBE ?' }, { name: 'PING', endMs: 25 }, { name: 'UNSUBSCRIBE' }, { name: 'KEYS ?', rows: 2 }],
});

testTranscripts({
  'a pipeline has its times, elements and errors': {
    trips: [
      [resp('get', 'user:secret') + resp('INCR', 'secret'), '$-1\r\n'],
      ['', `-WRONGTYPE ${'secret'.repeat(50)}\r\n`],
    ],
    calls: [
      { name: '(batch) GET user:?; INCR ?', role: 'control', startMs: 0, endMs: 5 },
      { protocol: 'redis', startMs: 5, endMs: 5, name: 'GET user:?', rows: 0, requestBytes: 31, responseBytes: 5 },
      { error: 'WRONGTYPE', startMs: 5, endMs: 15, isPipelined: true },
    ],
  },
  'RESP3 has maps, attributes and nested values': {
    trips: [
      [resp('HGETALL', 'a'), '|1\r\n+ttl\r\n:3\r\n%2\r\n+a\r\n~2\r\n_\r\n#t\r\n,1.5\r\n=8\r\ntxt:\r\n\r\n\r\n'],
      [resp('EVAL', 'secret:x'), '!6\r\nsecret\r\n'],
    ],
    calls: [{ rows: 2 }, { name: 'EVAL a46ae874', error: 'ERR' }],
  },
  'a long array has all its elements': {
    trips: [[resp('MGET', ...Array(30).fill('a:secret')), `*30\r\n${'$10\r\n$1\r\nsecret\r\n$0\r\n\r\n$-1\r\n'.repeat(10)}`]],
    calls: [{ name: 'MGET a:?', rows: 30, responseBytes: 285 }],
  },
  'MULTI begins a transaction': {
    trips: [
      [resp('MULTI') + resp('SET', 'a', 'secret') + resp('EXEC'), `${OK}+QUEUED\r\n*1\r\n${OK}`],
      [resp('GET', 'a'), '$0\r\n\r\n'],
    ],
    calls: [
      { transaction: 1 },
      { transaction: 1, startMs: 0, endMs: 5 },
      { transaction: 1, startMs: 5 },
      { transaction: undefined },
    ],
  },
  'the reply to EXEC has the rows and errors of its commands, and EXEC keeps their time': {
    trips: [
      [
        resp('MULTI') + resp('LRANGE', 'a:1') + resp('INCR', 'b:1') + resp('DEL', 'c:1') + resp('XREAD', 'd') + resp('EXEC'),
        `${OK}${QUEUED.repeat(4)}*4\r\n${resp(...Array(20).fill('secret'))}-WRONGTYPE secret\r\n:3\r\n*1\r\n*2\r\n${stream(2)}`,
      ],
      [resp('GET', 'e:1'), '$-1\r\n'],
    ],
    calls: [
      { name: 'MULTI' },
      { name: 'LRANGE a:?', rows: 20, responseBytes: 254, startMs: 0, endMs: 0, transaction: 1 },
      { name: 'INCR b:?', error: 'WRONGTYPE', rows: undefined },
      { name: 'DEL c:?', affectedRows: 3 },
      { name: 'XREAD ?', rows: 2 },
      { name: 'EXEC', responseBytes: 4, startMs: 0, endMs: 5 },
      { name: 'GET e:?', rows: 0, transaction: undefined },
    ],
  },
  'commands that were queued and never run have no rows': {
    trips: [
      [resp('MULTI') + resp('GET', 'a') + resp('EXEC'), `${OK}${QUEUED}*-1\r\n`],
      [resp('MULTI') + resp('GET', 'a') + resp('DISCARD'), OK + QUEUED + OK],
      [resp('MULTI') + resp('GET', 'a'), OK + QUEUED],
    ],
    calls: [{}, { rows: 0 }, { name: 'EXEC' }, {}, { rows: 0 }, { name: 'DISCARD' }, {}, { error: 'closed' }],
  },
  'streams and scans have their entries as rows': {
    trips: [
      [resp('XREAD', 'STREAMS'), `*2\r\n*2\r\n${stream(12)}*2\r\n${stream(3)}`],
      [resp('XREADGROUP', 'GROUP'), `%2\r\n${stream(1)}${stream(4)}`],
      [resp('XREAD', 'STREAMS'), '*-1\r\n'],
      [resp('XRANGE', 'a'), `*3\r\n${ENTRY.repeat(3)}`],
      [resp('SCAN', '0'), `*2\r\n$1\r\n0\r\n${resp(...Array(30).fill('secret'))}`],
    ],
    calls: [15, 5, 0, 3, 30].map((rows) => ({ rows })),
  },
  'a script has one name, however it is sent': {
    trips: [
      [resp('EVALSHA', sha1(SCRIPT).toUpperCase(), '0'), '-NOSCRIPT\r\n'],
      [resp('eval', SCRIPT, '1', 'secret'), OK],
      [resp('EVAL', `${SCRIPT} `, '0'), OK],
      [resp('FCALL', 'take_token', '1', 'secret'), OK],
    ],
    calls: [
      { name: `EVAL ${sha1(SCRIPT).slice(0, 8)}`, error: 'NOSCRIPT' },
      { name: `EVAL ${sha1(SCRIPT).slice(0, 8)}` },
      { name: `EVAL ${sha1(`${SCRIPT} `).slice(0, 8)}` },
      { name: 'FCALL take_token' },
    ],
  },
  'a command keeps its time if the next one was sent much later': {
    trips: [
      [resp('KEYS', '*'), ''],
      [resp('GET', 'a'), '*0\r\n$-1\r\n'],
    ],
    calls: [
      { name: 'KEYS ?', startMs: 0, endMs: 15 },
      { startMs: 15, endMs: 15 },
    ],
  },
  'messages of RESP2 are no replies': subscription('*'),
  'pushes of RESP3 are no replies': subscription('>'),
  'commands have roles': {
    trips: [
      ['PING\r\n', OK],
      [resp('AUTH', 'secret:1'), OK],
      [resp('XREAD', 'COUNT', '1', 'block', '0'), '*-1\r\n'],
      [resp('BLPOP', 'a', '0'), ''],
    ],
    calls: [{ role: 'control' }, { name: 'AUTH ?', role: 'control' }, { role: 'wait' }, { role: 'wait', error: 'closed' }],
  },
  'replication has no calls': { trips: [[resp('PSYNC', '?', '-1'), '+FULLRESYNC\r\n\n$9\r\nREDIS']], calls: [] },
  'commands without replies are not read': { trips: [[resp('CLIENT', 'REPLY', 'off'), '']], calls: [], unread: 'unreadable' },
});

test('a connection is ready when its login has ended', () => {
  expect(
    play([
      [resp('AUTH', 'a'), OK],
      [resp('GET', 'a'), OK],
    ]).connections,
  ).toMatchObject([{ openedMs: 0, readyMs: 5 }]);
});
