import { describe, expect, test } from 'vitest';
import { freshSeed, Random } from '../../random.ts';
import { isNightly } from '../../testing/nightly.ts';
import { FLAG, FRAME, HTTP2_ERROR, MAX_31_BITS, SETTING } from '../numbers.ts';
import { frame, scriptedSession, settings, words } from './testing/scripted-session.ts';

const STATUS_200 = 0x88;
const head = (id: number, flags = 0) => frame(FRAME.headers, FLAG.endHeaders | flags, id, [STATUS_200]);
const grow = (id: number, bytes: number) => frame(FRAME.windowUpdate, 0, id, words(bytes));

async function greeted(firstStreamId?: number) {
  const scripted = scriptedSession(firstStreamId);
  scripted.receive(frame(FRAME.settings, 0, 0));
  expect(await scripted.takeFrames()).toEqual(['settings 0 0 12', 'windowUpdate 0 0 4', 'settings 0 1 0']);
  return scripted;
}

test('the calls of one turn leave in one write, and a repeated header takes one byte', async () => {
  const { open, takeFrames, socket } = await greeted();
  const before = socket.writes;
  open(5);
  open();
  expect(await takeFrames()).toEqual(['headers 1 4 5', 'data 1 1 5', 'headers 3 5 1']);
  expect(socket.writes - before).toBe(1);
});

test('the first 16 calls of a turn leave before it ends', async () => {
  const { open, takeFrames, socket } = await greeted();
  const before = socket.writes;
  for (let call = 0; call < 20; call++) open();
  expect(socket.writes - before).toBe(1);
  expect(await takeFrames()).toHaveLength(20);
  expect(socket.writes - before).toBe(2);
});

describe('flow control', () => {
  test('a body waits for the window of its stream, which SETTINGS can make negative', async () => {
    const { open, receive, takeFrames } = await greeted();
    receive(settings(SETTING.initialWindowSize, 10));
    open(25);
    expect(await takeFrames()).toEqual(['settings 0 1 0', 'headers 1 4 5', 'data 1 0 10']);
    receive(settings(SETTING.initialWindowSize, 4), grow(1, 6));
    expect(await takeFrames()).toEqual(['settings 0 1 0']);
    receive(grow(1, 3), settings(SETTING.initialWindowSize, 100));
    expect(await takeFrames()).toEqual(['data 1 0 3', 'settings 0 1 0', 'data 1 1 12']);
  });

  test('bodies wait for the window of the connection, and a cancelled one sends no more', async () => {
    const { session, open, receive, takeFrames } = await greeted();
    open(65_535);
    await takeFrames();
    const cancelled = open(10);
    open(10);
    session.cancel(cancelled);
    receive(grow(0, 7));
    expect(await takeFrames()).toEqual(['headers 3 4 1', 'headers 5 4 1', 'reset 3 0 4', 'data 5 0 7']);
  });

  test("the server's windows are refilled, also for padding and for the data of a cancelled stream", async () => {
    const { session, open, receive, takeFrames, events } = await greeted();
    open();
    session.cancel(open());
    await takeFrames();
    const padded = (id: number) => frame(FRAME.data, FLAG.padded, id, Buffer.alloc(16_384, 255));
    receive(head(1), ...Array<Buffer>(32).fill(padded(1)));
    expect(events.at(-1)).toBe('1 data 16128');
    expect(await takeFrames()).toEqual(['windowUpdate 1 0 4']);
    receive(...Array<Buffer>(480).fill(padded(3)));
    expect(await takeFrames()).toEqual(['windowUpdate 0 0 4']);
  });

  test('a response before the end of the request stops the request', async () => {
    const { open, receive, takeFrames, events } = await greeted();
    open(70_000);
    await takeFrames();
    receive(head(1, FLAG.endStream), grow(0, 9_000), grow(1, 9_000));
    expect(await takeFrames()).toEqual(['reset 1 0 4']);
    expect(events).toEqual(['1 headers 200', '1 end']);
  });
});

test('GOAWAY refuses only the streams above the one that it names, and explains a later break', async () => {
  const { session, open, receive, events } = await greeted();
  for (let count = 0; count < 3; count++) open();
  receive(
    frame(FRAME.goAway, 0, 0, [...words(3, HTTP2_ERROR.enhanceYourCalm), ...Buffer.from('too_many_pings')]),
    head(1, FLAG.endStream),
  );
  session.close();
  expect(events).toEqual([
    'draining',
    '5 reset 7',
    '1 headers 200',
    '1 end',
    '3 break the server sent GOAWAY with the HTTP/2 error 11 (too_many_pings)',
  ]);
});

test('the last stream id drains the connection', async () => {
  const { open, events, takeFrames } = await greeted(MAX_31_BITS - 2);
  open();
  expect(events).toEqual([]);
  open();
  expect(events).toEqual(['draining']);
  expect((await takeFrames()).at(-1)).toBe(`headers ${MAX_31_BITS} 5 1`);
});

test('the headers of a cancelled stream still change the table', async () => {
  const { session, open, receive, events } = await greeted();
  session.cancel(open());
  open();
  receive(
    frame(FRAME.headers, FLAG.endHeaders, 1, [0x48, 3, ...Buffer.from('418')]),
    frame(FRAME.headers, FLAG.endHeaders, 3, [0xbe]),
  );
  expect(events).toEqual(['3 headers 418']);
});

test('a ping is answered, but not without end if the server does not read', async () => {
  const { receive, takeFrames, socket } = await greeted();
  const ping = frame(FRAME.ping, 0, 0, words(1, 2));
  expect(receive(ping, frame(FRAME.ping, FLAG.ack, 0, words(1, 2)), frame(99, 0, 0, [1]))).toBeUndefined();
  expect(await takeFrames()).toEqual(['ping 0 1 8']);
  socket.hasBacklog = true;
  expect(receive(...Array<Buffer>(1_001).fill(ping))?.message).toContain('more than 1000 PING or SETTINGS frames');
});

test.each([
  ['data before the headers of its response', [frame(FRAME.data, 0, 1, [1])]],
  ['a response without an HTTP status', [frame(FRAME.headers, FLAG.endHeaders, 1, [0x9f])]],
  ['trailers that do not end the response', [head(1), head(1)]],
])('%s ends only its own stream', async (what, frames) => {
  const { open, receive, events } = await greeted();
  open();
  open();
  expect(receive(...frames, head(3, FLAG.endStream))).toBeUndefined();
  expect(events.slice(-3)).toEqual([`1 reset the server sent ${what}`, '3 headers 200', '3 end']);
});

const beginning = frame(FRAME.headers, 0, 1, [STATUS_200]);

test.each([
  ['an HTTP/2 frame of 16385 bytes; the limit is 16384', [frame(FRAME.data, 0, 1, Buffer.alloc(16_385)).subarray(0, 9)]],
  [
    'headers or a status message of more than 64 KiB',
    [beginning, ...Array<Buffer>(4).fill(frame(FRAME.continuation, 0, 1, Buffer.alloc(16_384)))],
  ],
  ['headers or a status message of more than 64 KiB', [beginning, ...Array<Buffer>(8_000).fill(frame(FRAME.continuation, 0, 1))]],
  ['another frame inside a header block', [beginning, frame(FRAME.ping, 0, 0, words(0, 0))]],
  ['a CONTINUATION frame without a header block', [frame(FRAME.continuation, FLAG.endHeaders, 1)]],
  ['a frame that is shorter than its padding', [head(1), frame(FRAME.data, FLAG.padded, 1, [2, 0])]],
  ['a frame that is shorter than its padding', [frame(FRAME.headers, FLAG.endHeaders | FLAG.priority, 1, [STATUS_200])]],
  ['a frame for the stream 3, which the client has not opened', [head(3)]],
  ['a frame for the stream 0, which the client has not opened', [frame(FRAME.data, 0, 0)]],
  ['a PUSH_PROMISE frame, which the client has not allowed', [frame(FRAME.pushPromise, FLAG.endHeaders, 1, words(2))]],
  ['a RST_STREAM frame with the invalid size 1', [frame(FRAME.reset, 0, 1, [7])]],
  ['a GOAWAY frame with the invalid size 4', [frame(FRAME.goAway, 0, 0, words(0))]],
  ['a SETTINGS frame for a stream', [frame(FRAME.settings, 0, 1)]],
  ['a WINDOW_UPDATE frame of 0 bytes', [grow(0, 0)]],
  ['a flow-control window of more than 2 GiB', [grow(0, MAX_31_BITS)]],
  ['a flow-control window of more than 2 GiB', [settings(SETTING.initialWindowSize, 2 ** 31)]],
])('%s ends the connection at once', async (what, frames) => {
  const { open, receive, takeFrames, events } = await greeted();
  open();
  receive(...frames);
  expect(events.at(-1)).toBe(`1 break the server sent ${what}`);
  expect((await takeFrames()).at(-1)).toBe('goAway 0 0 8');
});

const FUZZ_SEED = Number(process.env['HTTP2_SEED'] ?? (isNightly ? freshSeed() : 1));

test.for(Array.from({ length: isNightly ? 4 : 1 }, (_, at) => FUZZ_SEED + at))(
  'damaged frames end each stream exactly once, and throw only ConnectionError (HTTP2_SEED=%i)',
  { timeout: 300_000 },
  (seed) => {
    const random = new Random(seed);
    const sound = Buffer.concat([
      settings(SETTING.initialWindowSize, 10),
      frame(FRAME.headers, FLAG.padded | FLAG.priority, 1, [1, ...words(0), 1, 0x48, 0x82, 0x64, 0x02, 0]),
      frame(FRAME.continuation, FLAG.endHeaders, 1, [0x40, 1, 0x61, 0x85, 0xae, 0xc3, 0x77, 0x1a, 0x4b]),
      grow(5, 9),
      frame(FRAME.data, FLAG.padded, 1, [2, 1, 2, 3, 0, 0]),
      frame(FRAME.ping, 0, 0, words(1, 2)),
      frame(FRAME.headers, FLAG.endHeaders | FLAG.endStream, 1, [0x3f, 0xe1, 0x01, 0xbe]),
      frame(FRAME.reset, 0, 3, words(HTTP2_ERROR.cancel)),
      frame(FRAME.goAway, 0, 0, words(3, 0)),
    ]);
    const messages = new Set<string | undefined>();
    for (let round = 0; round < (isNightly ? 50_000 : 2_000); round++) {
      const { session, open, receive, events } = scriptedSession();
      receive(frame(FRAME.settings, 0, 0));
      for (const bytes of [0, 5, 200]) open(bytes);
      const damaged = Buffer.from(sound);
      for (let count = random.integer(0, 4); count > 0; count--)
        damaged[random.integer(0, damaged.length - 1)] = random.integer(0, random.pick([9, 255]));
      const split = random.integer(0, damaged.length);
      messages.add(receive(damaged.subarray(0, split), damaged.subarray(split))?.message.replaceAll(/\d+/g, 'N'));
      session.close();
      const endings = [1, 3, 5].map((id) => {
        const own = events.filter((event) => event.startsWith(`${id} `));
        return own.length - own.findIndex((event) => /^\d (end|reset|break)/.test(event)) === 1 && own.length > 0;
      });
      if (endings.includes(false)) expect.fail(`${damaged.toString('hex')} gave ${events.join('; ')}`);
    }
    expect(messages.size).toBeGreaterThan(15);
  },
);
