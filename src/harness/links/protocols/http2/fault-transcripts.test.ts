// The exact frames that each side gets around a fault. node:http2 forgives frames that stricter peers do not.

import { expect, test } from 'vitest';
import { HpackEncoder } from '../../../../runtime/http2/hpack-encoder.ts';
import { FLAG, FRAME, HTTP2_ERROR, PREFACE } from '../../../../runtime/http2/numbers.ts';
import { VirtualClock } from '../../../../runtime/virtual-clock.ts';
import {
  createFrameReader,
  readPayload,
  encodeFrame,
  encodeHeaderFrames,
  encodeNumberFrame,
  endsStream,
  type Frame,
} from './frames.ts';
import { NO_BYTES } from '../stream-editor.ts';
import { type Inlet, InterceptedConnection } from '../../faults/intercepted-connection.ts';
import type { RequestEffect } from '../interceptor.ts';
import { createHooks, LOSE, UNAVAILABLE } from '../../testing/lab.ts';

const END = FLAG.endStream;
const [CHOSEN, OTHER, OK] = [{ ':path': '/chosen' }, { ':path': '/other' }, { ':status': '200' }];

function describeFrame(frame: Frame): string {
  const { type, streamId, headers = [] } = frame;
  const payload = readPayload(frame);
  const number = type === FRAME.data ? [payload.length] : payload.length >= 4 ? [payload.readUInt32BE(0)] : [];
  const values = headers.map(({ value }) => value);
  return [streamId, Object.keys(FRAME)[type], ...number, ...values, ...(endsStream(frame) ? ['end'] : [])].join(' ');
}

function createPeer(prefaceBytes: number, send: (bytes: Buffer) => void) {
  const [encoder, got] = [new HpackEncoder(), [] as string[]];
  const inlet: Inlet = {
    push: createFrameReader(prefaceBytes, (frame) => got.push(describeFrame(frame))),
    end: () => void got.push('end'),
    abort: () => void got.push('abort'),
  };
  const sendBlock = (type: number, streamId: number, fields: object, flags: number, payload: Buffer) =>
    send(encodeHeaderFrames({ type, flags, streamId, payload, headers: Object.entries(fields) }, encoder));
  return {
    inlet,
    send,
    take: () => got.splice(0),
    headers: (id: number, fields: object, flags = 0) => sendBlock(FRAME.headers, id, fields, flags, NO_BYTES),
    promise: (id: number, promised: number) => sendBlock(FRAME.pushPromise, id, OTHER, 0, Buffer.from([0, 0, 0, promised])),
    data: (id: number, bytes: number, flags = 0) => send(encodeFrame(FRAME.data, flags, id, Buffer.alloc(bytes, 2))),
    reset: (id: number) => send(encodeNumberFrame(FRAME.reset, id, HTTP2_ERROR.cancel)),
  };
}

function connect(effect: RequestEffect) {
  const clock = new VirtualClock();
  const hooks = createHooks(clock, [{ effects: [effect], turnMs: 1, share: 1, routes: ['/chosen'] }]);
  const caller = createPeer(0, (bytes) => reader.fromCaller.push(bytes));
  const member = createPeer(PREFACE.length, (bytes) => reader.fromMember.push(bytes));
  const reader: InterceptedConnection = new InterceptedConnection(
    { toMember: member.inlet, toCaller: caller.inlet },
    hooks,
    clock,
  );
  member.send(encodeFrame(FRAME.settings, 0, 0));
  caller.send(Buffer.from(PREFACE));
  caller.take();
  return { caller, member, clock };
}

test.for([
  ['reset', 'text/plain', '1 reset 2'],
  ['timeout', 'text/plain', '1 headers 504 0 end'],
  ['reset', 'application/grpc', '1 headers 200 application/grpc 14 fault injected by windtunnel end'],
  ['timeout', 'application/grpc', '1 headers 200 application/grpc 4 fault injected by windtunnel end'],
] as const)('a response that is lost by %s with %s is one frame, and later headers stay readable', ([mode, type, error]) => {
  const { caller, member, clock } = connect({ action: 'lose', mode });
  const large = 'v'.repeat(40_000);
  caller.headers(1, { ...CHOSEN, 'content-type': type }, END);
  caller.headers(3, OTHER, END);
  member.take();
  member.headers(1, { ...OK, mark: 'first', large });
  member.data(1, 20_000, FLAG.padded);
  member.data(1, 0);
  expect(caller.take()).toEqual([]);
  member.headers(1, { sum: 'last' }, END);
  member.headers(3, { ...OK, mark: 'first', sum: 'last', large }, END);
  clock.advance(5_000);
  expect(caller.take()).toEqual([error, `3 headers 200 first last ${large} end`]);
  expect(member.take()).toEqual(['0 windowUpdate 20000', '1 windowUpdate 20000']);
});

test.for(['the link', 'the caller', 'the member'])('a lost response without an end is cancelled once, by %s', (who) => {
  const { caller, member, clock } = connect(LOSE);
  caller.headers(1, CHOSEN, END);
  member.take();
  member.headers(1, OK);
  if (who === 'the caller') caller.reset(1);
  if (who === 'the member') member.reset(1);
  clock.advance(1_000);
  expect(caller.take()).toEqual(who === 'the caller' ? [] : ['1 reset 2']);
  expect(member.take()).toEqual(who === 'the member' ? [] : ['1 reset 8']);
});

test('frames that were on their way when a stream was cut are dropped, and their windows are given back', () => {
  const { caller, member } = connect({ action: 'lose', mode: 'timeout' });
  caller.headers(1, CHOSEN);
  member.headers(1, OK);
  member.data(1, 7);
  caller.data(1, 9);
  caller.headers(1, { sum: 'last' }, END);
  caller.reset(1);
  member.reset(1);
  caller.headers(3, { ...OTHER, sum: 'last' });
  expect(caller.take()).toEqual(['1 headers 504 0 end', '1 reset 0', '0 windowUpdate 9']);
  expect(member.take()).toEqual(['1 headers /chosen', '1 reset 8', '0 windowUpdate 7', '3 headers /other last']);
});

test('100 Continue passes, so that the member gets the request whose response is lost', () => {
  const { caller, member } = connect(LOSE);
  caller.headers(1, CHOSEN);
  member.headers(1, { ':status': '100' });
  caller.data(1, 9, END);
  member.headers(1, OK, END);
  expect(caller.take()).toEqual(['1 headers 100', '1 reset 2']);
  expect(member.take()).toEqual(['1 headers /chosen', '1 data 9 end']);
});

test('a push is lost with its response, and other pushes pass', () => {
  const { caller, member } = connect(LOSE);
  caller.headers(1, CHOSEN, END);
  caller.headers(3, OTHER, END);
  member.take();
  member.headers(1, OK);
  member.promise(1, 2);
  member.promise(3, 4);
  for (const id of [2, 4]) member.headers(id, OK, END);
  expect(caller.take()).toEqual(['3 pushPromise 4 /other', '4 headers 200 end']);
  expect(member.take()).toEqual(['2 reset 8']);
});

test('the link responds on no stream that the caller has reset, or that GOAWAY has refused', () => {
  const { caller, member, clock } = connect(UNAVAILABLE);
  caller.headers(1, CHOSEN);
  caller.reset(1);
  clock.advance(1_000);
  caller.headers(3, CHOSEN);
  member.send(encodeFrame(FRAME.goAway, 0, 0, Buffer.alloc(8)));
  caller.headers(5, CHOSEN, END);
  clock.advance(1_000);
  expect(caller.take()).toEqual(['0 goAway 0']);
  expect(member.take()).toEqual(['5 headers /chosen end']);
});

test('headers beyond the limit reset a connection on which a fault has acted', () => {
  const { caller, member } = connect(UNAVAILABLE);
  caller.headers(1, CHOSEN, END);
  caller.headers(3, { ...OTHER, large: 'v'.repeat(200_000) }, END);
  expect([caller.take(), member.take()]).toEqual([['1 headers 503 0 end', 'abort'], ['abort']]);
});
