// Gives a private network the look of a laptop's. With only a loopback, browsers believe that they are offline, and the machine's
// own name leads nowhere. The card is one end of a veth pair, whose other end drops every packet.

import { isIPv4 } from 'node:net';
import { listOwnAddresses } from '../../../../runtime/this-machine.ts';
import type { Holder } from '../holder.ts';

export const CARD = 'eth0';
/** The card's address on a machine that has none. RFC 5737 reserves it for examples. */
const SPARE_ADDRESS = '192.0.2.1';

/** Returns the addresses of the card, which are those of this machine. The first is the source of outgoing connections. */
export function listCardAddresses(): [string, ...string[]] {
  const [first = SPARE_ADDRESS, ...others] = new Set(listOwnAddresses().filter((address) => isIPv4(address)));
  return [first, ...others];
}

/** Runs commands of `ip`, and stops at the first that fails. @throws HolderError */
export async function runIp(holder: Holder, commands: readonly string[]): Promise<void> {
  await holder.run(`ip -batch - <<'END'\n${commands.join('\n')}\nEND`);
}

/** Returns the commands that raise the loopback, and add the card. */
export function describeCard(): string[] {
  return [
    'link set lo up',
    `link add ${CARD} type veth peer name void`,
    'link set void arp off up',
    `link set ${CARD} arp off up`,
    ...listCardAddresses().map((address) => `address add ${address}/32 dev ${CARD}`),
  ];
}

/**
 * The kernel confirms a link-local address of IPv6 after a second, and Chromium then fails its requests with ERR_NETWORK_CHANGED.
 * Without any such address, 'localhost' would resolve only to IPv4. A container may have /proc/sys read-only.
 */
export async function prepareForCard(holder: Holder): Promise<void> {
  await holder.run('echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad; :');
}

/** Sets up a network that leads nowhere. @throws HolderError if not even the loopback works */
export async function closeNetwork(holder: Holder): Promise<void> {
  // Programs learn their own address by connecting a UDP socket to any other. TCP and DNS must fail at once, and not time out.
  const routes = [
    'rule add pref 1 dport 53 unreachable',
    'rule add pref 2 ipproto udp lookup 1',
    `route add default dev ${CARD} table 1`,
  ];
  await prepareForCard(holder);
  // A kernel may lack veth or routing rules, and most programs need neither.
  await runIp(holder, [...describeCard(), ...routes]).catch(() => runIp(holder, ['link set lo up']));
}
