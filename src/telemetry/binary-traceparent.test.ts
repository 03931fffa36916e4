import { expect, test } from 'vitest';
import { Random } from '../runtime/random.ts';
import { childOf, fromBinary, isBinaryTraceparent, isSampled, toBinary } from './binary-traceparent.ts';
import { currentContext, sampledTraceId, withContext } from './current-context.ts';
import { seededIds } from './trace-ids.ts';

const PARENT = { traceId: '00000001ffffffff800000007fffffff', spanId: '00000000000000a0', sampled: true, random: false };

test('the words are those that query.proto describes', () => {
  expect(toBinary(PARENT)).toEqual([1, -1, -(2 ** 31), 2 ** 31 - 1, 0, 160, 1]);
});

test('every id and every flag survives the binary form', () => {
  const ids = seededIds(new Random(1));
  for (let count = 0; count < 1_000; count++) {
    const parent = { traceId: ids.traceId(), spanId: ids.spanId(), sampled: count % 2 === 0, random: count % 4 < 2 };
    const binary = toBinary(parent);
    expect([fromBinary(binary), isSampled(binary), isBinaryTraceparent(binary)]).toEqual([parent, parent.sampled, true]);
  }
});

test('children keep trace and flags, and have span ids of their own', () => {
  // Enough to use up the pool of random words several times.
  const children = Array.from({ length: 5_000 }, () => fromBinary(childOf(toBinary(PARENT))));
  expect(new Set(children.map(({ spanId }) => spanId)).size).toBe(children.length);
  expect(children.at(-1)).toEqual({ ...PARENT, spanId: expect.stringMatching(/^[0-9a-f]{16}$/) });
});

test.each([
  ['too few words', [1, 1, 1, 1, 1, 1]],
  ['too many words', [1, 1, 1, 1, 1, 1, 0, 0]],
  ['a trace id of zeros', [0, 0, 0, 0, 1, 1, 0]],
  ['a span id of zeros', [1, 1, 1, 1, 0, 0, 1]],
])('%s is no traceparent', (_, words) => {
  expect(isBinaryTraceparent(words)).toBe(false);
});

test('code in a binary context sees an ordinary one', () => {
  expect(withContext(toBinary(PARENT), currentContext)).toMatchObject(PARENT);
  expect(withContext(toBinary(PARENT), sampledTraceId)).toBe(PARENT.traceId);
  expect(withContext(toBinary({ ...PARENT, sampled: false }), sampledTraceId)).toBeUndefined();
});
