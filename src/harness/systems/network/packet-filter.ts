// Builds nftables scripts. Each path (one direction between two members) has a chain, which a map finds with one lookup. Without
// a fault, the chain only counts packets.

import { CLIENT, type LinkRule } from '../../links/rule.ts';
import type { Command, End, Path } from './packet-ends.ts';

const TABLE = 'bridge windtunnel';
/** A netdev table is needed, because only the hooks of a single device can reject a packet or redirect it. */
export const PORT_TABLE = 'netdev windtunnel';

/** UDP port at both ends of a probe. Linux assigns no ephemeral port above 60999 by default. */
export const PROBE_PORT = 61_999;
/** Packets with this mark are routed through the relay process that delays them. */
export const DELAY_MARK = 0x77;

/**
 * Maximum number of lines in one nft transaction. Without root, the transaction must fit into a socket's buffer, often 208 KiB.
 */
const MAX_LINES = 800;
/** IP protocol number of IGMP. The name is not used, because nft looks it up in a file that a container may lack. */
export const IGMP = 2;
const CHANCES = 1_000_000_000;
const PROBE = `udp sport ${PROBE_PORT} udp dport ${PROBE_PORT}`;

type Counter = 'passed' | 'changes' | 'dialled' | 'blocked' | 'refused' | 'lost' | 'delayed' | 'closes';

export function nft(lines: readonly string[]): Command {
  return { args: ['nft', '-f', '-'], input: `${lines.join('\n')}\n` };
}

/**
 * Packs groups of lines into as few commands as possible. A command takes effect at once, so a
 * partition of a few members begins everywhere at the same moment.
 */
export function transactions(groups: readonly (readonly string[])[]): Command[] {
  const packed: string[][] = [];
  for (const group of groups) {
    const last = packed.at(-1);
    if (last !== undefined && last.length + group.length <= MAX_LINES) last.push(...group);
    else packed.push([...group]);
  }
  return packed.map(nft);
}

/** Returns the commands that create the filter. Packets from or to other addresses match no rule. */
export function openFilter(paths: readonly Path[]): Command[] {
  return transactions([
    [
      `add table ${TABLE}`,
      `add map ${TABLE} unicast { type ipv4_addr . ipv4_addr : verdict; }`,
      `add map ${TABLE} copies { type ipv4_addr . ifname : verdict; }`,
      `add chain ${TABLE} forward { type filter hook forward priority 0; }`,
      `add rule ${TABLE} forward ip saddr . ip daddr vmap @unicast`,
      // The bridge copies a broadcast or multicast to each port, so match each copy by its sender and its output port. Skip IGMP,
      // which is sent by the kernel and not by the members.
      `add rule ${TABLE} forward meta pkttype { broadcast, multicast } ip protocol != ${IGMP} ip saddr . oifname vmap @copies`,
    ],
    ...paths.map((path) => [`add chain ${TABLE} path${path.number}`, ...pathRules(path, {}), ...pathElements(path)]),
  ]);
}

/** Returns the commands that map the members' current addresses to their paths' chains, and drop all older mappings. */
export function readdressedFilter(paths: readonly Path[]): string[] {
  return [`flush map ${TABLE} unicast`, `flush map ${TABLE} copies`, ...paths.flatMap(pathElements)];
}

function pathElements({ sender, receiver, number }: Path): string[] {
  return sender.addresses.flatMap((from) => [
    ...receiver.addresses.map((to) => `add element ${TABLE} unicast { ${from} . ${to} : goto path${number} }`),
    `add element ${TABLE} copies { ${from} . "${receiver.device}" : goto path${number} }`,
  ]);
}

export function closeFilter(hasPortTable: boolean): Command {
  return nft([`delete table ${TABLE}`, ...(hasPortTable ? [`add table ${PORT_TABLE}`, `delete table ${PORT_TABLE}`] : [])]);
}

/** Returns the nft commands that replace the rules of a path. Its counters are kept. */
export function pathRules({ number, to }: Path, { block, lossProbability, delayMs, jitterMs, closeDelayMs }: LinkRule): string[] {
  const counters: string[] = [];
  const count = (counter: Counter) => {
    counters.push(`add counter ${TABLE} ${counter}${number}`);
    return `counter name ${counter}${number}`;
  };
  const delay = `meta mark set ${DELAY_MARK}`;
  const isDelayed = delayMs !== undefined || jitterMs !== undefined;
  const rules = [
    // Faults apply to probes too, but probes are not counted as the system's traffic.
    ...(block || isDelayed ? [`${PROBE} ${block ? 'drop' : delay}`] : []),
    `${PROBE} accept`,
    `tcp flags & (syn | fin | rst) != 0 ${count('changes')}`,
    `tcp flags & (syn | ack) == syn ${count('dialled')}`,
    // The socket of a client at a mapped port is out of reach, so only the member's reset can break its connection.
    ...(block === 'cut' && to === CLIENT ? [`tcp flags & rst != 0 ${count('blocked')} accept`] : []),
    ...(block ? [`${count('blocked')} drop`] : []),
    ...(lossProbability ? [`numgen random mod ${CHANCES} < ${Math.ceil(lossProbability * CHANCES)} ${count('lost')} drop`] : []),
    ...(isDelayed ? [`${count('delayed')} ${delay}`] : []),
    ...(closeDelayMs ? [`tcp flags & (fin | rst) != 0 ${count('closes')} ${delay}`] : []),
    count('passed'),
  ];
  return [...counters, `flush chain ${TABLE} path${number}`, ...rules.map((rule) => `add rule ${TABLE} path${number} ${rule}`)];
}

/**
 * Returns the nft commands that reject a member's TCP packets with a reset. A TCP connection needs traffic in both directions. So
 * if either direction between two members is blocked, connections are rejected no matter which member opens them.
 * @param cut all paths (pairs of sender and receiver) that are blocked with `block: 'cut'`
 */
export function refusalRules(end: End, cut: readonly Path[]): string[] {
  const chain = `${PORT_TABLE} refuse-${end.device}`;
  const own = cut.filter(({ sender }) => sender === end).map(({ receiver, number }) => ({ other: receiver, number }));
  const back = cut.filter(({ receiver }) => receiver === end).map(({ sender, number }) => ({ other: sender, number }));
  return [
    `add table ${PORT_TABLE}`,
    `add chain ${chain} { type filter hook ingress device "${end.device}" priority 0; }`,
    `flush chain ${chain}`,
    ...[...own, ...back].flatMap(({ other, number }) => [
      `add counter ${PORT_TABLE} refused${number}`,
      ...end.addresses.flatMap((from) =>
        other.addresses.map(
          (to) =>
            `add rule ${chain} ip saddr ${from} ip daddr ${to} tcp flags & rst == 0 ` +
            `counter name refused${number} reject with tcp reset`,
        ),
      ),
    ]),
  ];
}

export const LIST_COUNTERS: Command = { args: ['nft', '--json', 'list', 'counters'] };

interface Count {
  readonly packets: number;
  readonly bytes: number;
}

/** Reads the output of `LIST_COUNTERS`. A counter that no rule has needed yet is 0. */
export function readCounters(output: string): (path: Path, counter: Counter) => Count {
  const { nftables } = JSON.parse(output) as { nftables: { counter?: Count & { name: string; table: string } }[] };
  const counts = new Map(nftables.flatMap(({ counter }) => (counter?.table === 'windtunnel' ? [[counter.name, counter]] : [])));
  return ({ number }, counter) => counts.get(`${counter}${number}`) ?? { packets: 0, bytes: 0 };
}
