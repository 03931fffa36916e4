import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { frameOf, FrameReader } from './grpc-frames.ts';

const COMPRESSED = frameOf(gzipSync('packed')).fill(1, 0, 1);
const STREAM = Buffer.concat([frameOf(Buffer.from('first')), frameOf(Buffer.alloc(0)), COMPRESSED, frameOf(Buffer.from('last'))]);

test('messages are found in chunks of any size', () => {
  for (let size = 1; size <= STREAM.length; size++) {
    const reader = new FrameReader();
    const found: string[] = [];
    for (let at = 0; at < STREAM.length; at += size)
      reader.read(STREAM, at, Math.min(at + size, STREAM.length), 'gzip', (bytes, start, end) => {
        found.push(bytes.toString('utf8', start, end));
        return false;
      });
    expect([found, reader.isWithinMessage], `chunks of ${size} bytes`).toEqual([['first', '', 'packed', 'last'], false]);
  }
});

test.each([0, 3, 7])('a listener stops the reading, also if %i bytes of its message came earlier', (earlier) => {
  const reader = new FrameReader();
  let messages = 0;
  const stop = (): boolean => ++messages > 0;
  expect([reader.read(STREAM, 0, earlier, 'gzip', stop), reader.isWithinMessage]).toEqual([false, earlier > 0]);
  expect([reader.read(STREAM, earlier, STREAM.length, 'gzip', stop), messages]).toEqual([true, 1]);
});
