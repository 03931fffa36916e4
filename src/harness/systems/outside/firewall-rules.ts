// The nftables rules that keep a container's connections inside the run, and the parser of their counters.

import { isIP } from 'node:net';
import type { End } from '../sockets/socket-tables.ts';
import { type Boundary, DNS_PORT, isMachine } from './boundary.ts';

const TABLE = 'inet windtunnel_outside';
const FAMILIES = [
  { version: 4, match: 'ip daddr', type: 'ipv4_addr', local: '224.0.0.0/4, 255.255.255.255' },
  { version: 6, match: 'ip6 daddr', type: 'ipv6_addr', local: 'ff00::/8' },
] as const;
/** nft would look the names up in /etc/protocols, which its container lacks. */
const PROTOCOL = { icmp: 1, igmp: 2, tcp: 6, udp: 17, icmpV6: 58 };
const TRANSPORT = `meta l4proto { ${PROTOCOL.tcp}, ${PROTOCOL.udp} }`;

export const LIST_TABLE = `list table ${TABLE}`;

/** The number of refused packets for each address. */
export type FirewallListing = readonly (End & { readonly packets: number })[];

interface ListedObject {
  readonly set?: { elem?: { elem: { val: { concat: [string, number] }; counter: { packets: number } } }[] };
}

/** Returns the commands for `nft`. */
export function writeFirewall(boundary: Boundary): string[] {
  const rules = [
    'oifname "lo" accept',
    'ct direction reply accept',
    `meta l4proto { ${PROTOCOL.icmp}, ${PROTOCOL.igmp}, ${PROTOCOL.icmpV6} } accept`,
    `${TRANSPORT} th dport ${DNS_PORT} accept`,
    // These packets only end a connection, such as that of a download at the start.
    'tcp flags & rst == rst accept',
    'tcp flags & (fin | psh) == fin accept',
    ...FAMILIES.flatMap((family) => listExceptions(boundary, family)).map((match) => `${match} accept`),
    ...FAMILIES.map(({ version, match }) => `${TRANSPORT} update @refused${version} { ${match} . th dport counter }`),
    `meta l4proto ${PROTOCOL.tcp} reject with tcp reset`,
    'reject',
  ];
  return [
    `add table ${TABLE}`,
    ...FAMILIES.map(
      ({ version, type }) => `add set ${TABLE} refused${version} { type ${type} . inet_service; flags dynamic; size 256; }`,
    ),
    `add chain ${TABLE} out { type filter hook output priority 0; }`,
    ...rules.map((rule) => `add rule ${TABLE} out ${rule}`),
  ];
}

/** Parses the response of `nft -j` to `LIST_TABLE`. */
export function parseFirewall(json: string): FirewallListing {
  const { nftables: objects } = JSON.parse(json) as { nftables: ListedObject[] };
  return objects
    .flatMap(({ set }) => set?.elem ?? [])
    .map(({ elem: { val, counter } }) => ({ host: val.concat[0], port: val.concat[1], packets: counter.packets }));
}

/** Returns the matches of what `isOutside` calls inside. Multicast does not leave the container's network. */
function listExceptions(boundary: Boundary, { version, match, local }: (typeof FAMILIES)[number]): string[] {
  const select = (addresses: readonly string[]): string =>
    [...new Set(addresses)].filter((address) => isIP(address.replace(/\/.*/, '')) === version).join(', ');
  const matchAny = (addresses: readonly string[], more: string): string[] =>
    select(addresses) === '' ? [] : [`${match} { ${select(addresses)} } ${more}`];
  const toPorts = (ports: readonly number[]): string => `${TRANSPORT} th dport { ${[...new Set(ports)].join(', ')} }`;
  const { machine, ports, subnets, allowed } = boundary;
  return [
    `${match} { ${local} }`,
    // Older versions of nft refuse a set whose ranges overlap, so each subnet has its own rule.
    ...subnets.flatMap((subnet) => matchAny([subnet], select(machine) === '' ? '' : `${match} != { ${select(machine)} }`)),
    ...(ports.length === 0 ? [] : matchAny(machine, toPorts(ports))),
    ...allowed.flatMap(({ host, port }) => {
      const onPort = port === undefined ? '' : toPorts([port]);
      if (host === undefined) return onPort || [];
      return matchAny(isMachine(boundary, host) ? machine : [host], onPort);
    }),
  ];
}
