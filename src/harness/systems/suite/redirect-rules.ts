// The nftables rules that lead connections to the servers of a private network through one proxy, without taking their ports.
//
// The proxy learns the wanted port from the address at which a connection arrives. A port that is not listed yet refuses as usual
// if it is closed. If it is open, its SYN-ACK is dropped. The client then repeats its SYN after a second, when the port is listed,
// so no connection goes past the proxy.

export type IpFamily = 'ip' | 'ip6';

export const LOOPBACKS = { ip: '127.0.0.1', ip6: '::1' } as const;
/** The proxy's own connections go to these addresses, so that servers still see the loopback as their client. */
export const DIRECT_HOSTS = { ip: '127.78.0.1', ip6: 'fd77::1:0' } as const;
export const IPV6_PREFIX = 'fd77::/96';

export function writeRedirectTable(family: IpFamily, proxyPort: number): string {
  const direct = `${family} daddr ${DIRECT_HOSTS[family]}`;
  const opens = 'tcp flags & (syn | ack) == syn';
  return `table ${family} suite {
  set listed { type inet_service; }
  map watched { type inet_service : ${family === 'ip' ? 'ipv4_addr' : 'ipv6_addr'}; }
  chain untracked {
    type filter hook output priority -300;
    ${direct} accept
    ${opens} tcp dport != @listed notrack
  }
  chain redirected {
    type nat hook output priority -100;
    ${direct} dnat to ${LOOPBACKS[family]}
    ${opens} dnat to tcp dport map @watched : ${proxyPort}
  }
  chain held {
    type filter hook output priority 0;
    tcp flags & (syn | ack) == syn | ack ct state invalid drop
  }
}
`;
}

/** A port that is listed but not watched gets its connections directly. */
export function writePortChange(verb: 'add' | 'delete', family: IpFamily, ports: readonly number[], isWatched: boolean): string {
  const entries = ports.map((port) => (verb === 'add' ? `${port} : ${encodePort(family, port)}` : port));
  const listed = `${verb} element ${family} suite listed { ${ports.join()} }\n`;
  return isWatched ? `${listed}${verb} element ${family} suite watched { ${entries.join()} }\n` : listed;
}

function encodePort(family: IpFamily, port: number): string {
  return family === 'ip' ? `127.77.${port >> 8}.${port & 255}` : `fd77::${port.toString(16)}`;
}

/** Returns what a client has asked for. @param address the address at which its connection has arrived */
export function decodePort(address: string): { readonly family: IpFamily; readonly port: number } | undefined {
  const [, high, low] = /127\.77\.(\d+)\.(\d+)$/.exec(address) ?? [];
  if (high !== undefined) return { family: 'ip', port: 256 * Number(high) + Number(low) };
  const [, hex] = /^fd77::(\w+)$/.exec(address) ?? [];
  return hex === undefined ? undefined : { family: 'ip6', port: Number.parseInt(hex, 16) };
}
