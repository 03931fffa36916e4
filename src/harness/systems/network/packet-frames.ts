// Reads and writes the fields of an IPv4 packet that the relay needs (RFC 791, 768 and 9293).

const [TCP, UDP] = [6, 17];
const FIN_OR_RST = 0b101;
/** Mask of the IPv4 flag "more fragments" and the fragment offset. */
const FRAGMENT = 0x3f_ff;

/** Whether the packet ends a TCP connection. */
export function closesConnection(packet: Buffer): boolean {
  return packet[9] === TCP && ((packet[headerBytes(packet) + 13] ?? 0) & FIN_OR_RST) !== 0;
}

/**
 * Writes the checksum of TCP or UDP (RFC 1071). The kernel leaves the checksum to the network device, and a virtual device never
 * computes it. Fragmented packets already have their checksum.
 */
export function completeChecksum(packet: Buffer): void {
  const protocol = packet[9];
  if ((protocol !== TCP && protocol !== UDP) || (packet.readUInt16BE(6) & FRAGMENT) !== 0) return;
  const [start, end] = [headerBytes(packet), packet.readUInt16BE(2)];
  const field = start + (protocol === TCP ? 16 : 6);
  if (end > packet.length || field + 2 > end) return;
  packet.writeUInt16BE(0, field);
  let sum = protocol + (end - start) + sumOfWords(packet, 12, 20) + sumOfWords(packet, start, end);
  while (sum > 0xff_ff) sum = (sum & 0xff_ff) + (sum >>> 16);
  const checksum = ~sum & 0xff_ff;
  // In UDP, 0 means "no checksum", so a computed checksum of 0 is written as 0xffff.
  packet.writeUInt16BE(checksum === 0 && protocol === UDP ? 0xff_ff : checksum, field);
}

function headerBytes(packet: Buffer): number {
  return (packet.readUInt8(0) & 0xf) * 4;
}

function sumOfWords(bytes: Buffer, start: number, end: number): number {
  let [high, low] = [0, 0];
  for (let at = start; at < end; at += 2) high += bytes[at] ?? 0;
  for (let at = start + 1; at < end; at += 2) low += bytes[at] ?? 0;
  return high * 256 + low;
}
