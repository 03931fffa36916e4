import { expect, test } from 'vitest';
import { checkFrame, checkRequest, FrameLimitError } from './frame-limits.ts';

/** A field with 2^21 or more bytes. Decoders accept a tag that has more bytes than it needs. */
function field(tag: readonly number[], content: Buffer): Buffer {
  const length = [0, 7, 14, 21].map((shift) => ((content.length >> shift) & 0x7f) | (shift < 21 ? 0x80 : 0));
  return Buffer.concat([Buffer.from([...tag, ...length]), content]);
}

const LARGE = Buffer.alloc(1 << 21, 1);

test('a large text is one field', () => {
  expect(() => checkRequest(field([0x0a], LARGE))).not.toThrow();
  expect(() => checkFrame(field([0x0a], field([0x12], field([0x0a], LARGE))))).not.toThrow();
});

test('the numbers of a traceparent count, also after a padded tag', () => {
  expect(() => checkRequest(field([0x42], LARGE))).toThrow(FrameLimitError);
  expect(() => checkRequest(field([0xc2, 0], LARGE))).toThrow(FrameLimitError);
});

test('a padded tag does not hide the fields of a request in a frame', () => {
  const emptyParameters = Buffer.alloc(1 << 21, Buffer.from([0x12, 0]));
  expect(() => checkFrame(field([0x0a], field([0x92, 0], emptyParameters)))).toThrow(FrameLimitError);
});
