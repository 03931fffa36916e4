// Writes the messages of each protocol, as Latin-1 strings.

import { HpackEncoder } from '../../../../runtime/http2/hpack-encoder.ts';
import { FLAG, FRAME, PREFACE } from '../../../../runtime/http2/numbers.ts';
import { encodeFrame, encodeHeaderFrames } from '../http2/frames.ts';
import { NO_BYTES } from '../stream-editor.ts';

/** A request of the caller, and the response of the member. Either may be empty. */
export type RoundTrip = readonly [request: string, response: string];

const bytesOf = (value: number, shifts: readonly number[]): string =>
  String.fromCharCode(...shifts.map((shift) => (value >>> shift) & 255));
const bigEndian = (value: number): string => bytesOf(value, [24, 16, 8, 0]);

const message = (type: string, body = ''): string => type + bigEndian(body.length + 4) + body;
export const pg = {
  message,
  askTls: message('', bigEndian(80_877_103)),
  login: [message('', '\0\x03\0\0user\0secret\0\0'), message('R', bigEndian(0)) + message('Z', 'I')] as RoundTrip,
  query: (text: string) => message('Q', `${text}\0`),
  parse: (text: string, name = '') => message('P', `${name}\0${text}\0\0\0`),
  bind: (statement = '', portal = '') => message('B', `${portal}\0${statement}\0\0\0\0\x01${bigEndian(6)}secret\0\0`),
  execute: (portal = '') => message('E', `${portal}\0\0\0\0\0`),
  sync: message('S'),
  parsed: message('1'),
  rows: (count: number, value = 'secret') => message('D', `\0\x01${bigEndian(value.length)}${value}`).repeat(count),
  complete: message('C', 'SELECT 1\0'),
  error: (code: string) => message('E', `SERROR\0C${code}\0Msecret\0\0`),
  ready: (state = 'I') => message('Z', state),
};

const packets = (first: number, ...payloads: string[]): string =>
  payloads.map((payload, at) => bytesOf(payload.length, [0, 8, 16]) + bytesOf(first + at, [0]) + payload).join('');
const ok = (status = 0, marker = '\0'): string => `${marker}\0\0${bytesOf(status, [0, 8])}\0\0`;
export const my = {
  packets,
  ok,
  eof: (status = 0) => `\xfe\0\0${bytesOf(status, [0, 8])}`,
  column: '\x03def',
  query: (text: string) => packets(0, `\x03${text}`),
  /** The server offers every capability. */
  login: (flags = 0): RoundTrip[] => [
    ['', packets(0, `\n8.4.0\0${'s'.repeat(12)}\0\xff\xff!\0\0\xff\xff\x15${'\0'.repeat(10)}`)],
    [packets(1, `${bytesOf(flags | 0x200, [0, 8, 16, 24])}${'\0'.repeat(28)}secret\0`), packets(2, '\x01\x03', ok())],
  ],
};

export function resp(...words: string[]): string {
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
}

const frame = (type: number, flags: number, id: number, payload = ''): string =>
  encodeFrame(type, flags, id, Buffer.from(payload, 'latin1')).toString('latin1');
export const h2 = {
  frame,
  start: [PREFACE + frame(FRAME.settings, 0, 0), frame(FRAME.settings, 0, 0)] as RoundTrip,
  grpcMessage: (id: number, isLast = false) => frame(FRAME.data, isLast ? FLAG.endStream : 0, id, `\0${bigEndian(6)}secret`),
  /** Returns a writer for the headers of one direction. */
  createHeaderWriter() {
    const encoder = new HpackEncoder();
    return (streamId: number, headers: Record<string, string>, isLast = false): string =>
      encodeHeaderFrames(
        {
          type: FRAME.headers,
          flags: isLast ? FLAG.endStream : 0,
          streamId,
          payload: NO_BYTES,
          headers: Object.entries(headers),
        },
        encoder,
      ).toString('latin1');
  },
};
