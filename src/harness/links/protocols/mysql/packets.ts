// The packets of MySQL and MariaDB. Sources: "Client/Server Protocol" in the documentation of each.

import { MessageFramer } from '../message-framer.ts';
import { expectReadable, type PendingCall } from '../wire-protocol.ts';

export const HEADER_BYTES = 4;
/** A packet of this size is continued by the next one. */
export const FULL_PACKET_BYTES: number = HEADER_BYTES + 0xff_ffff;

/** The first byte of a command's packet. */
export const COMMAND = {
  quit: 0x01,
  use: 0x02,
  query: 0x03,
  changeUser: 0x11,
  binlog: 0x12,
  prepare: 0x16,
  execute: 0x17,
  longData: 0x18,
  close: 0x19,
  reset: 0x1a,
  fetch: 0x1c,
  binlogByGtid: 0x1e,
  resetConnection: 0x1f,
  bulkExecute: 0xfa,
};

/** MariaDB's drivers execute a statement under this ID before they know its own. */
export const LAST_PREPARED = 0xffff_ffff;

/** The first byte of a response's packet. */
export const MARKER = { ok: 0, localFile: 0xfb, eof: 0xfe, error: 0xff };
export const STATUS = { inTransaction: 1, moreResults: 8, cursorExists: 0x40, lastRowSent: 0x80, noBackslashEscapes: 0x200 };

/** Reads the fields of a packet in their order. Reading beyond the end stops the reading of the connection. */
export class Packet {
  readonly sequence: number;
  /** The size with the header. */
  readonly size: number;
  /** The first byte. Undefined for an empty packet. */
  readonly marker: number | undefined;
  readonly #bytes: Buffer;
  readonly #start: number;
  readonly #end: number;
  #at: number;

  constructor(bytes: Buffer, start: number, end: number, size: number) {
    this.#bytes = bytes;
    this.#at = start + HEADER_BYTES;
    this.#start = start;
    this.#end = end;
    this.sequence = bytes[start + 3] as number;
    this.size = size;
    this.marker = size > HEADER_BYTES ? bytes[this.#at] : undefined;
  }

  /** Whether this is an OK packet with no affected rows. */
  get isEmptyOk(): boolean {
    return this.marker === MARKER.ok && this.#bytes[this.#at + 1] === 0;
  }

  /** Returns a reader at the same position. */
  copy(): Packet {
    const copy = new Packet(this.#bytes, this.#start, this.#end, this.size);
    copy.#at = this.#at;
    return copy;
  }

  /** Returns the rest of the packet as far as it was kept, with one character for each byte. */
  rest(): string {
    return this.#bytes.toString('latin1', this.#at, this.#end);
  }

  skip(count: number): this {
    this.#at += count;
    expectReadable(this.#at <= this.#end);
    return this;
  }

  integer(size: number): number {
    this.skip(size);
    return this.#bytes.readUIntLE(this.#at - size, Math.min(size, 6));
  }

  lengthEncoded(): number {
    const first = this.integer(1);
    return first < 0xfc ? first : this.integer(first === 0xfc ? 2 : first === 0xfd ? 3 : 8);
  }

  /** @param size Default: the rest of the packet, as far as it was kept. */
  text(size: number = this.#end - this.#at): string {
    this.skip(size);
    return this.#bytes.toString('utf8', this.#at - size, this.#at);
  }
}

/**
 * @param onContinuation gets the size of each further packet of a payload of 16 MiB or more
 * @param options `findReceiver` returns the call whose rows come now, if any
 */
export function createPacketFramer(
  onPacket: (packet: Packet) => void,
  onContinuation: (size: number) => void,
  { findReceiver, maxReadBytes }: { findReceiver?: () => PendingCall | undefined; maxReadBytes?: number } = {},
): MessageFramer {
  let isContinued = false;
  return new MessageFramer({
    maxReadBytes,
    measure: (bytes, start) => (start + HEADER_BYTES > bytes.length ? undefined : HEADER_BYTES + bytes.readUIntLE(start, 3)),
    skipRows(bytes, start) {
      const call = isContinued ? undefined : findReceiver?.();
      return call === undefined ? start : skipRowPackets(bytes, start, call);
    },
    onMessage(bytes, start, end, size) {
      if (isContinued) onContinuation(size);
      else onPacket(new Packet(bytes, start, end, size));
      isContinued = size === FULL_PACKET_BYTES;
    },
  });
}

function skipRowPackets(bytes: Buffer, start: number, call: PendingCall): number {
  const { length } = bytes;
  let at = start;
  let rows = 0;
  for (; at + HEADER_BYTES < length && bytes[at + 2] === 0 && (bytes[at + HEADER_BYTES] as number) < MARKER.eof; rows++) {
    const end = at + HEADER_BYTES + ((bytes[at] as number) | ((bytes[at + 1] as number) << 8));
    if (end > length) break;
    at = end;
  }
  call.rows = (call.rows ?? 0) + rows;
  call.responseBytes += at - start;
  return at;
}

/** The status flags of an OK packet follow the affected rows and the last ID. */
export function readOk(packet: Packet): { readonly affectedRows: number; readonly status: number } {
  const affectedRows = packet.skip(1).lengthEncoded();
  packet.lengthEncoded();
  return { affectedRows, status: packet.integer(2) };
}

/** The sizes of the binary types that do not begin with their length, by the type's number. */
export const FIXED_SIZES: Readonly<Record<number, number>> = { 1: 1, 2: 2, 3: 4, 4: 4, 5: 8, 6: 0, 8: 8, 9: 4, 13: 2 };

/** Reads past the attributes before a query's text. Returns the attribute `traceparent`. */
export function readQueryAttributes(packet: Packet): string | undefined {
  const count = packet.lengthEncoded();
  packet.lengthEncoded();
  if (count === 0) return undefined;
  expectReadable(count < packet.size);
  const nullBits = Array.from({ length: Math.ceil(count / 8) }, () => packet.integer(1));
  packet.skip(1);
  const attributes = Array.from({ length: count }, () => ({
    type: packet.integer(2) & 0xff,
    name: packet.text(packet.lengthEncoded()),
  }));
  let traceparent: string | undefined;
  for (const [at, { type, name }] of attributes.entries()) {
    if (((nullBits[at >> 3] as number) & (1 << (at & 7))) !== 0) continue;
    const value = packet.text(FIXED_SIZES[type] ?? packet.lengthEncoded());
    if (name === 'traceparent') traceparent = value;
  }
  return traceparent;
}
