import { expect, test } from 'vitest';
import { resp } from '../testing/messages.ts';
import { play, testTranscripts } from '../testing/transcripts.ts';

const OK = '+OK\r\n';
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
      { protocol: 'redis', name: 'GET user:?', rows: 0, requestBytes: 31, responseBytes: 5 },
      { error: 'WRONGTYPE', startMs: 5, endMs: 15, isPipelined: true },
    ],
  },
  'RESP3 has maps, attributes and nested values': {
    trips: [
      [resp('HGETALL', 'a'), '|1\r\n+ttl\r\n:3\r\n%2\r\n+a\r\n~2\r\n_\r\n#t\r\n,1.5\r\n=8\r\ntxt:\r\n\r\n\r\n'],
      [resp('EVAL', 'secret:x'), '!6\r\nsecret\r\n'],
    ],
    calls: [{ rows: 2 }, { name: 'EVAL ?', error: 'ERR' }],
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
    calls: [{ transaction: 1 }, { transaction: 1, endMs: 5 }, { transaction: 1 }, { transaction: undefined }],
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
