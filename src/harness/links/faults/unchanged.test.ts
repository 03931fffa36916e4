// Drawn exchanges, cut into drawn chunks, must leave a reader byte for byte while no fault selects them.

import { describe, expect, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { sum } from '../../../runtime/sum.ts';
import { HpackEncoder } from '../../../runtime/http2/hpack-encoder.ts';
import { FLAG, FRAME, PREFACE } from '../../../runtime/http2/numbers.ts';
import { encodeFrame, encodeHeaderFrames } from '../protocols/http2/frames.ts';
import { NO_BYTES } from '../protocols/stream-editor.ts';
import { InterceptedConnection } from './intercepted-connection.ts';
import type { RequestRule } from './call-rules.ts';
import { createHooks, UNAVAILABLE } from '../testing/lab.ts';

type Side = 'fromCaller' | 'fromMember';
interface Script {
  readonly turns: [Side, string][];
  readonly calls: number;
}

/** A rule that selects nothing still makes the reader hold back each head. */
const IDLE_RULES: RequestRule[] = [{ effects: [UNAVAILABLE], turnMs: 1, share: 1, routes: ['/never'] }];

function drawBytes(random: Random, most: number): string {
  const parts = ['\r\n', '\r\n\r\n', '0\r\n\r\n', 'GET / HTTP/1.1\r\n', 'HTTP/1.1 200 OK\r\n', '\n', '\0', '\xff', 'text'];
  return Array.from({ length: random.integer(0, most) }, () => random.pick(parts)).join('');
}

/** Returns the headers that frame a body, the blank line, and the body. */
function drawBody(random: Random): string {
  if (random.chance(0.5)) {
    const body = drawBytes(random, 30);
    return `content-LENGTH:  ${body.length}\r\n\r\n${body}`;
  }
  const chunks = Array.from({ length: random.integer(0, 3) }, () => `x${drawBytes(random, 10)}`);
  const framed = chunks.map((chunk) => `${chunk.length.toString(16)}${random.pick(['', ';a=b'])}\r\n${chunk}\r\n`);
  return `Transfer-Encoding: chunked\r\n\r\n${framed.join('')}0\r\n${random.pick(['', 'Sum: 1\r\n'])}\r\n`;
}

function drawHttp1(random: Random): Script {
  const turns: Script['turns'] = [];
  let calls = 0;
  for (let round = random.integer(1, 4); round > 0; round--) {
    const methods = Array.from({ length: random.integer(1, 3) }, () => random.pick(['GET', 'HEAD', 'POST', 'PUT']));
    const many = 'X-Many: 1\r\n'.repeat(random.pick([0, 0, 70]));
    const request = (method: string) =>
      `${method} /a?b=${calls++} HTTP/1.1\r\nhOsT: x\r\n${many}${method.startsWith('P') ? drawBody(random) : '\r\n'}${random.pick(['', '', '\r\n'])}`;
    const response = (method: string) =>
      random.pick(['', 'HTTP/1.1 100 Continue\r\n\r\n', 'HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\n']) +
      (method === 'HEAD' || random.chance(0.2)
        ? `HTTP/1.1 ${method === 'HEAD' ? 200 : 304} Fine\r\nContent-Length: 7\r\n\r\n`
        : `HTTP/1.1 200 \r\n${drawBody(random)}`);
    turns.push(['fromCaller', methods.map(request).join('')], ['fromMember', methods.map(response).join('')]);
  }
  const noise = (): string => drawBytes(random, 20);
  const last = random.pick<Script['turns']>([
    [
      ['fromCaller', 'GET /ws HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n'],
      ['fromMember', `HTTP/1.1 101 Switching\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n${noise()}`],
      ['fromCaller', 'GET /inside HTTP/1.1\r\n\r\n'],
    ],
    [
      ['fromCaller', 'CONNECT a:443 HTTP/1.1\r\n\r\nGET /inside HTTP/1.1\r\n\r\n'],
      ['fromMember', `HTTP/1.1 200 OK\r\n\r\n${noise()}`],
    ],
    [
      ['fromCaller', 'GET / HTTP/1.0\r\n\r\n'],
      ['fromMember', `HTTP/1.0 200 OK\r\n\r\n${noise()}`],
    ],
    [
      ['fromCaller', 'GET / HTTP/1.1\r\n\r\nGET /cut HTTP/1.1\r\nHos'],
      ['fromMember', `no HTTP${noise()}`],
    ],
    [['fromCaller', 'GET / HTTP/1.1\r\n\r\nGET /cut HTTP/1.1\r\nHos']],
  ]);
  return { turns: [...turns, ...last], calls: calls + 1 };
}

function drawHttp2(random: Random): Script {
  const frame = (type: number, flags: number, id: number, payload = '') =>
    encodeFrame(type, flags, id, Buffer.from(payload, 'latin1')).toString('latin1');
  const headers = (id: number, isLast: boolean, ...list: [string, string][]) =>
    encodeHeaderFrames(
      { type: FRAME.headers, flags: isLast ? FLAG.endStream : 0, streamId: id, payload: NO_BYTES, headers: list },
      new HpackEncoder(),
    ).toString('latin1');
  const start: Script['turns'] = [
    ['fromCaller', PREFACE + frame(FRAME.settings, 0, 0)],
    ['fromMember', frame(FRAME.settings, 0, 0)],
  ];
  const calls = random.integer(1, 5);
  const turns = Array.from({ length: calls }, (_, at): Script['turns'] => {
    const id = 2 * at + 1;
    const large = 'v'.repeat(random.pick([1, 1, 20_000]));
    const head = headers(id, false, [':method', 'POST'], [':scheme', 'http'], [':authority', 'x'], [':path', '/'], ['a', large]);
    const end = random.pick([frame(FRAME.data, FLAG.endStream | FLAG.padded, id, '\x02ab\0\0'), headers(id, true, ['sum', '1'])]);
    const other = random.pick([frame(FRAME.ping, 0, 0, '12345678'), frame(0xfa, 0, 0, drawBytes(random, 9))]);
    return [
      ['fromCaller', head + frame(FRAME.data, 0, id, drawBytes(random, 30)) + other + end],
      [
        'fromMember',
        headers(id, false, [':status', '200']) + other + frame(FRAME.data, FLAG.endStream, id, drawBytes(random, 30)),
      ],
    ];
  }).flat();
  const unreadable = random.pick([
    '',
    frame(FRAME.headers, FLAG.endHeaders, 99, '\xff\x7f'),
    frame(FRAME.headers, 0, 99, '\x82') + frame(FRAME.data, 0, 99),
    frame(FRAME.data, FLAG.padded, 1, '\x09'),
    headers(99, true, ['a', 'v'.repeat(200_000)]),
  ]);
  turns.push([random.pick(['fromCaller', 'fromMember']), unreadable]);
  return { turns: [...random.shuffle(start), ...turns, ['fromCaller', '\0\0'], ['fromMember', '\0']], calls };
}

function drawOther(random: Random): Script {
  const [side, first] = random.pick<[Side, string]>([
    ['fromCaller', 'get key\r\n'],
    ['fromCaller', 'GET /key\r\n'],
    ['fromCaller', 'PRI * other'],
    ['fromCaller', '\x16\x03\x01'],
    ['fromMember', '220 mail ready\r\n'],
  ]);
  const turns = Array.from({ length: 4 }, (): [Side, string] => [
    random.pick(['fromCaller', 'fromMember']),
    drawBytes(random, 9),
  ]);
  return { turns: [[side, first], ...turns], calls: 0 };
}

describe.each([
  ['HTTP/1.1', drawHttp1, 300],
  ['HTTP/2', drawHttp2, 40],
  ['other protocols', drawOther, 100],
])('%s', (name, draw, seeds) => {
  test('passes unchanged, and each call is counted', () => {
    for (let seed = 1; seed <= seeds; seed++) {
      const random = new Random(seed);
      const { turns, calls } = draw(random);
      const rules = seed % 2 === 0 ? IDLE_RULES : [];
      const hooks = createHooks(systemClock, rules);
      const [sent, got] = [
        { fromCaller: '', fromMember: '' },
        { fromCaller: '', fromMember: '' },
      ];
      const inlet = (side: Side) => ({
        push: (bytes: Buffer) => void (got[side] += bytes.toString('latin1')),
        end: () => void (got[side] += '<end>'),
        abort: () => void (got[side] += '<abort>'),
      });
      const reader = new InterceptedConnection(
        { toMember: inlet('fromCaller'), toCaller: inlet('fromMember') },
        hooks,
        systemClock,
      );
      for (const [side, text] of turns) {
        for (let at = 0, size = 0; at < text.length; at += size) {
          size = random.pick([1, 2, 3, 17, 200, 100_000]);
          reader[side].push(Buffer.from(text.slice(at, at + size), 'latin1'));
        }
        sent[side] += text;
        if (name === 'other protocols') expect(got, `seed ${seed}`).toEqual(sent);
      }
      reader.fromCaller.end();
      reader.fromMember.end();
      reader.close();
      expect(got, `seed ${seed}`).toEqual({ fromCaller: `${sent.fromCaller}<end>`, fromMember: `${sent.fromMember}<end>` });
      expect(
        sum(hooks.recorder.counters().routes, (route) => route.calls),
        `seed ${seed}`,
      ).toBe(calls);
    }
  });
});
