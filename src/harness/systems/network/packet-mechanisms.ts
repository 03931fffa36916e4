// The kernel features that each packet fault needs. Each feature is tested with the same rules that the faults use.

import { CLIENT, type LinkRule } from '../../links/rule.ts';
import { type Mechanism, tryInside } from '../namespaces/mechanisms.ts';
import { type End, type Path, pathsBetween } from './packet-ends.ts';
import { nft, openFilter, pathRules, refusalRules } from './packet-filter.ts';
import { queueCommands, rootCommand } from './packet-queues.ts';
import { relayDevices, relayRules } from './packet-relay.ts';

const MEMBER: End = { id: 'member', addresses: ['10.0.0.2'], device: 'one', ownDevice: 'other' };
const ENDS = [MEMBER, { id: CLIENT, addresses: ['10.0.0.1'], device: 'other', ownDevice: 'one' }];
const PATHS = [...pathsBetween(ENDS).values()];

/**
 * Runs commands in a new network namespace. Resolves with the problem if one fails.
 * @param steps each a command, and its input
 */
function tryCommands(...steps: (readonly [command: string, input: string | undefined])[]): Promise<string | undefined> {
  const script = steps.map(([command], at) => `printf '%s\\n' "$${at + 1}" | ${command}`);
  const inputs = steps.map(([, input = '']) => input);
  return tryInside(['network'], ['ip link add one type veth peer name other', ...script].join('\n'), inputs);
}

function tryRule(rule: LinkRule, more: readonly string[] = []): Promise<string | undefined> {
  const rules = PATHS.flatMap((path) => pathRules(path, rule));
  return tryCommands(...openFilter(PATHS).map(({ input }) => ['nft -f -', input] as const), [
    'nft -f -',
    nft([...rules, ...more]).input,
  ]);
}

/** Counts packets and blocks them. Every private network needs it. */
export const PACKET_FILTER: Mechanism = {
  name: 'partitions of packets',
  need: 'network',
  probe: async () => (await tryRule({ block: 'hold' })) ?? tryInside(['network'], 'ss -Htn'),
  remedy: 'install nftables and iproute2, and use a kernel with NF_TABLES_BRIDGE',
};

export const PACKET_REFUSAL: Mechanism = {
  name: 'refused connections',
  need: 'network',
  probe: () => tryRule({ block: 'cut' }, refusalRules(MEMBER, PATHS)),
  remedy: "use Linux 5.11 or newer with NFT_REJECT_NETDEV, or a partition with mode: 'hold'",
};

export const PACKET_LOSS: Mechanism = {
  name: 'loss of packets',
  need: 'network',
  probe: () => tryRule({ lossProbability: 0.5 }),
  remedy: 'use a kernel with NFT_NUMGEN',
};

export const PACKET_DELAY: Mechanism = {
  name: 'delay of packets',
  need: 'network',
  probe: () => tryCommands(['ip -batch -', relayDevices(ENDS, 'self').join('\n')], ['nft -f -', relayRules(ENDS).input]),
  remedy: 'use nftables 1.0.1 and Linux 5.16 or newer, with VXLAN, NFT_FWD_NETDEV and NETFILTER_EGRESS',
};

function tryAtIngress(rule: string): readonly [string, string | undefined] {
  const chain = 'add chain netdev trial in { type filter hook ingress device "one" priority 0; }';
  return ['nft -f -', nft(['add table netdev trial', chain, `add rule netdev trial in ${rule}`]).input];
}

/** The detour of borrowed-cable.ts. Only containers that the run has not started need it. */
export const MAPPED_PORTS: Mechanism = {
  name: 'faults on mapped ports',
  need: 'network',
  probe: () =>
    tryCommands(['ip -batch -', 'rule add ipproto 6 sport 80 table 78'], tryAtIngress('fwd ip to 10.0.0.1 device "other"')),
  remedy: 'use Linux 4.18 or newer, with IP_MULTIPLE_TABLES, NF_TABLES_NETDEV and NFT_FWD_NETDEV',
};

/** Lets that detour end by itself if the switch is killed. Faults work without it. */
export const ROUTE_LOOKUP: Mechanism = {
  name: 'lookup of routes',
  need: 'network',
  probe: () => tryCommands(tryAtIngress('fib saddr . mark oif exists accept')),
  remedy: 'use a kernel with NFT_FIB_NETDEV',
};

export const PACKET_QUEUES: Mechanism = {
  name: 'bandwidth of packets',
  need: 'network',
  probe() {
    const limit = (path: Path) => [rootCommand(path.receiver), ...queueCommands(path, 1_000_000, true)];
    return tryCommands(['tc -batch -', PATHS.flatMap(limit).join('\n')]);
  },
  remedy: 'install iproute2, and load the kernel modules sch_htb, sch_tbf and cls_u32',
};

/** ss reports no error if the kernel cannot destroy a socket, so the probe checks that a socket really disappears. */
const DESTROY_A_SOCKET = `
  const { execFileSync } = require('node:child_process');
  const server = require('node:net').createServer().listen(0, '127.0.0.1', () => {
    execFileSync('ss', ['-Htl', '--kill']);
    const isLeft = execFileSync('ss', ['-Htl']).length > 0;
    if (isLeft) console.error('ss --kill destroyed no socket');
    process.exit(isLeft ? 1 : 0);
  });`;

export const SOCKET_RESETS: Mechanism = {
  name: 'resets of connections',
  need: 'network',
  probe: () => tryInside(['network'], '"$1" -e "$2"', [process.execPath, DESTROY_A_SOCKET]),
  remedy: 'install iproute2, and use a kernel with INET_DIAG_DESTROY',
};

export const PACKET_MECHANISMS = [PACKET_FILTER, PACKET_REFUSAL, SOCKET_RESETS, PACKET_LOSS, PACKET_DELAY, PACKET_QUEUES];
