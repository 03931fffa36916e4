// grpc-peers.long.test.ts shows that grpcurl reports the same for ENDINGS.

import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import type { Answer } from '../operation.ts';
import { frameOf } from '../../../runtime/http2/grpc-frames.ts';
import { EMPTY_REPLY, type End, ENDINGS, listenWith, onlyHeaders, withTrailers } from './testing/endings.ts';
import { grpcCaller } from './testing/server.ts';

const PROTO = join(import.meta.dirname, 'testing/calls.proto');

async function answerAfter(end: End, more = {}): Promise<Answer> {
  const server = await listenWith(end);
  const { call, close } = await grpcCaller(server.address, {
    kind: 'grpc',
    proto: PROTO,
    method: 'windtunnel.test.Calls/Unary',
    ...more,
  });
  try {
    return await call();
  } finally {
    close();
    server.close();
  }
}

// None of these failures is a server's own refusal, so the call may have had its effect.
test.each(ENDINGS)('%s: %s', async (_, code, end) => {
  expect(await answerAfter(end)).toMatchObject(code === 'OK' ? { outcome: 'ok' } : { outcome: 'info', code });
});

test("a proxy's own grpc-status counts, as the specification says", async () => {
  const end = onlyHeaders({ ':status': 204, 'grpc-status': '14', 'grpc-message': 'down' });
  expect(await answerAfter(end)).toMatchObject({ outcome: 'info', code: 'UNAVAILABLE', message: 'down' });
});

test('an empty status and a second reply are no success', async () => {
  expect(await answerAfter(withTrailers({ 'grpc-status': '' }))).toMatchObject({ outcome: 'info' });
  const twice = withTrailers({ 'grpc-status': '0' }, Buffer.concat([EMPTY_REPLY, EMPTY_REPLY]));
  expect(await answerAfter(twice)).toMatchObject({ outcome: 'info', code: 'INTERNAL' });
});

test('a long message is cut', async () => {
  const answer = await answerAfter(onlyHeaders({ 'grpc-status': '5', 'grpc-message': 'x'.repeat(40_000) }));
  expect(answer).toMatchObject({ outcome: 'fail', code: 'NOT_FOUND', message: `${'x'.repeat(4_096)}… (cut)` });
});

test('a reply that is too large when decompressed is refused', async () => {
  const frame = frameOf(gzipSync(Buffer.alloc(5 << 20))).fill(1, 0, 1);
  const end = withTrailers({ 'grpc-status': '0' }, frame, { 'content-type': 'application/grpc', 'grpc-encoding': 'gzip' });
  expect(await answerAfter(end)).toMatchObject({ code: 'RESOURCE_EXHAUSTED' });
});

test('maxAnswerBytes is the limit of a reply, also for a check', async () => {
  // An unknown field with the number 15, and 17 MiB in it.
  const reply = Buffer.concat([Buffer.from([0x7a, 0x80, 0x80, 0xc0, 0x08]), Buffer.alloc(17 << 20)]);
  const end = withTrailers({ 'grpc-status': '0' }, frameOf(reply));
  expect(await answerAfter(end, { maxAnswerBytes: reply.length, check: () => true })).toMatchObject({ outcome: 'ok' });
  const answer = await answerAfter(end, { maxAnswerBytes: reply.length - 1 });
  expect(answer).toMatchObject({ code: 'RESOURCE_EXHAUSTED', message: expect.stringContaining('maxAnswerBytes raises') });
});
