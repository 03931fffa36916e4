import { BlockList, isIP } from 'node:net';

const LOOPBACK = new BlockList();
LOOPBACK.addSubnet('127.0.0.0', 8, 'ipv4');
LOOPBACK.addAddress('::1', 'ipv6');

/**
 * Whether an address is on the loopback interface. Makes no DNS query: the only host name that it accepts is 'localhost'.
 * @param address a host or host:port. IPv6 needs brackets if a port follows.
 */
export function isLoopback(address: string): boolean {
  const host = isIP(address) === 0 ? unbracketed(address.replace(/:\d+$/, '')) : address;
  const version = isIP(host);
  return version === 0 ? host === 'localhost' : LOOPBACK.check(host, version === 4 ? 'ipv4' : 'ipv6');
}

/** Removes the brackets that an IPv6 address has in a URL. */
export function unbracketed(host: string): string {
  return host.replace(/^\[(.*)\]$/, '$1');
}
