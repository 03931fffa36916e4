// Reads the capabilities on which a client and a server agree. They change the form of later packets.

import { expectReadable, StopReading } from '../wire-protocol.ts';
import type { Packet } from './packets.ts';

const FLAG = {
  mysql: 1,
  database: 8,
  zlib: 0x20,
  protocol41: 0x200,
  tls: 0x800,
  deprecateEof: 1 << 24,
  optionalMetadata: 1 << 25,
  zstd: 1 << 26,
  queryAttributes: 1 << 27,
};
const MARIADB_CACHE_METADATA = 1 << 4;

const TLS_REMEDY =
  'Turn TLS off in the driver for the test. For PyMySQL, pass ssl_disabled=True. For Connector/J, add sslMode=DISABLED&allowPublicKeyRetrieval=true to the URL.';

export interface ServerOffer {
  readonly flags: number;
  readonly mariadbFlags: number;
}

export interface MysqlCapabilities {
  /** Whether EOF packets follow the columns and the rows. Otherwise an OK packet follows the rows. */
  readonly hasEofPackets: boolean;
  readonly hasQueryAttributes: boolean;
  /** Whether a result says if the definitions of its columns follow. */
  readonly mayOmitColumns: boolean;
}

export function readGreeting(packet: Packet): ServerOffer {
  // The server's version ends with a zero.
  while (packet.integer(1) !== 0);
  const flags = packet.skip(13).integer(2) | (packet.skip(3).integer(2) << 16);
  return { flags, mariadbFlags: (flags & FLAG.mysql) === 0 ? packet.skip(7).integer(4) : 0 };
}

/** @throws StopReading if the rest of the connection is encrypted or compressed */
export function readHandshakeResponse(packet: Packet, offer: ServerOffer): MysqlCapabilities {
  const flags = packet.integer(4) & offer.flags;
  const has = (flag: number): boolean => (flags & flag) !== 0;
  if (has(FLAG.tls)) throw new StopReading('tls', TLS_REMEDY);
  if (has(FLAG.zlib | FLAG.zstd)) throw new StopReading('unreadable', "Turn the MySQL driver's compression off for the test.");
  expectReadable(has(FLAG.protocol41));
  const mariadbFlags = packet.skip(24).integer(4) & offer.mariadbFlags;
  return {
    hasEofPackets: !has(FLAG.deprecateEof),
    hasQueryAttributes: has(FLAG.queryAttributes),
    mayOmitColumns: has(FLAG.optionalMetadata) || (mariadbFlags & MARIADB_CACHE_METADATA) !== 0,
  };
}

/** Texts have one character for each byte. */
export interface MysqlLogin {
  readonly user: string;
  readonly database: string | undefined;
}

/** The names follow 32 bytes of fixed fields. Between them stands the response to the challenge, after its length. */
export function readLogin(response: Packet): MysqlLogin {
  const hasDatabase = (response.integer(4) & FLAG.database) !== 0;
  const fields = response.skip(28).rest();
  const [user = ''] = fields.split('\0', 1);
  const [database] = fields.slice(user.length + 2 + fields.charCodeAt(user.length + 1)).split('\0', 1);
  return { user, database: hasDatabase && database !== '' ? database : undefined };
}
