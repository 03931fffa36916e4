// Reads the parameters at the end of a COM_STMT_EXECUTE. Source: "Client/Server Protocol" of MySQL.

import { attempt } from '../../../../runtime/attempt.ts';
import type { MysqlCapabilities } from './handshake.ts';
import { FIXED_SIZES, HEADER_BYTES, Packet } from './packets.ts';

const DOUBLE = 5;
const UNSIGNED = 0x80;

/**
 * Returns each parameter as a number, or null for NULL. A text that is no number gives NaN. Empty if the packet is damaged.
 * @param parameters has one character for each byte, and includes the types
 */
export function readNumbers(parameters: string, count: number, capabilities: MysqlCapabilities): (number | null)[] {
  const bytes = Buffer.from('\0'.repeat(HEADER_BYTES) + parameters, 'latin1');
  return attempt(() => readPacket(new Packet(bytes, 0, bytes.length, bytes.length), count, capabilities)) ?? [];
}

function readPacket(packet: Packet, ownCount: number, { hasQueryAttributes }: MysqlCapabilities): (number | null)[] {
  const count = hasQueryAttributes ? packet.lengthEncoded() : ownCount;
  const nullBits = Array.from({ length: (count + 7) >> 3 }, () => packet.integer(1));
  packet.skip(1);
  const types = Array.from({ length: count }, () => {
    const described = { type: packet.integer(1), isUnsigned: (packet.integer(1) & UNSIGNED) !== 0 };
    if (hasQueryAttributes) packet.skip(packet.lengthEncoded());
    return described;
  });
  return types.map(({ type, isUnsigned }, at) => {
    if (((nullBits[at >> 3] as number) & (1 << (at & 7))) !== 0) return null;
    const size = FIXED_SIZES[type];
    if (size === undefined) return Number(packet.text(packet.lengthEncoded()));
    const value = Buffer.from(Array.from({ length: size }, () => packet.integer(1)));
    if (type === DOUBLE) return value.readDoubleLE();
    if (size === 8) return Number(isUnsigned ? value.readBigUInt64LE() : value.readBigInt64LE());
    return size === 0 ? null : value.readUIntLE(0, size);
  });
}
