import { type KnownProtocol, WIRE_PROTOCOLS } from './registry.ts';
import { type Sender, StopReading } from './wire-protocol.ts';

/** Bytes of one side after which a protocol counts as unknown. */
export const MAX_FIRST_BYTES = 16_384;
const TLS_HANDSHAKE = '\x16\x03';

/** The bytes that each side has sent before the protocol was known, in Latin-1. */
export type FirstBytes = Record<Sender, string>;

/** Returns undefined while more bytes may decide. @throws StopReading */
export function detectProtocol({ caller, member }: FirstBytes): KnownProtocol | undefined {
  const protocol = WIRE_PROTOCOLS.find((each) => each.matches(caller, member));
  if (protocol !== undefined) return protocol;
  if (caller.startsWith(TLS_HANDSHAKE)) throw new StopReading('tls');
  if (Math.max(caller.length, member.length) > MAX_FIRST_BYTES) throw new StopReading('unknown-protocol');
  return undefined;
}

/** Whether the caller may have sent the start of a request. A database is intercepted only if the first chunk shows it. */
export function mayBeRequest({ caller }: FirstBytes): boolean {
  return WIRE_PROTOCOLS.some((each) => 'mayMatch' in each && each.mayMatch(caller));
}
