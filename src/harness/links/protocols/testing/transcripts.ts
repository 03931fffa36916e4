// The tests that every protocol runs on its transcripts. CALLS_SEED draws other splits and other damage.

import { expect, test } from 'vitest';
import { Random } from '../../../../runtime/random.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { CallReport, ObservedCall } from '../../call-report.ts';
import { CallTally } from '../../recorder/tap/call-tally.ts';
import { ConnectionCalls } from '../../recorder/tap/connection-calls.ts';
import { unpackReport } from '../../recorder/tap/packed-report.ts';
import type { UnreadReason } from '../wire-protocol.ts';
import type { RoundTrip } from './messages.ts';

const SEED = Number(process.env['CALLS_SEED'] ?? 1);
const ROUNDS = process.env['CALLS_SEED'] === undefined ? 20 : 500;

export const TRACE = { traceId: 'ab'.repeat(16), parentSpanId: 'cd'.repeat(8) };
export const TRACEPARENT = `00-${TRACE.traceId}-${TRACE.parentSpanId}-01`;

export interface Transcript {
  readonly trips: readonly RoundTrip[];
  readonly calls: readonly Partial<ObservedCall>[];
  readonly unread?: UnreadReason;
}

/** Round trip N begins at 10 * N ms, and takes 5 ms. The connection is closed after the last one. */
export function play(trips: readonly RoundTrip[], toChunks = (bytes: Buffer): Buffer[] => [bytes]): CallReport {
  const tally = new CallTally();
  const connection = new ConnectionCalls(tally, tally.open({ from: 'api', to: 'db' }, 0));
  for (const [at, text] of trips.flat().entries())
    for (const chunk of text === '' ? [] : toChunks(Buffer.from(text, 'latin1'))) {
      const before = Buffer.from(chunk);
      connection.read(at % 2 === 0 ? 'caller' : 'member', chunk, 5 * at);
      if (!chunk.equals(before)) throw new Error('the decoder has changed a chunk');
    }
  connection.close(10 * trips.length);
  return unpackReport({ ...tally.take(), nowMs: 0, busyShare: 0 }, 0);
}

function split(bytes: Buffer, random: Random): Buffer[] {
  const maxBytes = random.pick([1, 3, 20, 200]) * Math.ceil(bytes.length / 500);
  const chunks: Buffer[] = [];
  for (let at = 0; at < bytes.length;) chunks.push(bytes.subarray(at, (at += 1 + (random.uint32() % maxBytes))));
  return chunks;
}

function damage(bytes: Buffer, random: Random): Buffer {
  const at = random.uint32() % bytes.length;
  const noise = Array.from({ length: random.pick([0, 1, 1, 4]) }, () => random.pick([0, 255, 127, 57, random.uint32()]));
  return Buffer.concat([bytes.subarray(0, at), Buffer.from(noise), bytes.subarray(at + random.pick([0, noise.length, 9]))]);
}

export function testTranscripts(transcripts: Readonly<Record<string, Transcript>>): void {
  test.each(Object.entries(transcripts))('%s, however the bytes are split', (name, { trips, calls, unread }) => {
    const report = play(trips);
    expect(report.calls).toMatchObject(calls.map((call) => ({ error: undefined, ...call })));
    expect(report.edges[0]?.unread.map(({ reason }) => reason)).toEqual(unread === undefined ? [] : [unread]);
    expect(JSON.stringify(report)).not.toMatch(/secret/i);
    const random = new Random(SEED).fork(name);
    for (let round = 0; round < ROUNDS; round++) expect(play(trips, (bytes) => split(bytes, random))).toEqual(report);
  });

  test('damaged bytes give sound numbers, or end the reading', () => {
    const random = new Random(SEED);
    let stops = 0;
    for (let round = 0; round < 10 * ROUNDS; round++) {
      const { trips } = random.pick(Object.values(transcripts));
      const { calls, edges } = play(trips, (bytes) => split(random.chance(0.3) ? damage(bytes, random) : bytes, random));
      const maxBytes = sum(trips.flat(), ({ length }) => length + 4);
      const isSound = ({ startMs, endMs, name, requestBytes, responseBytes }: ObservedCall): boolean =>
        endMs >= startMs && name.length < 200 && requestBytes + responseBytes <= maxBytes;
      expect(calls.filter((call) => !isSound(call))).toEqual([]);
      stops += Number(edges[0]?.unread[0]?.reason === 'unreadable');
    }
    expect(stops).toBeGreaterThan(0);
  });
}
