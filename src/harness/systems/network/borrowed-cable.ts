// The cable to a container that somebody else has started, and that must run as before when the switch is gone.
//
// The container keeps its mapped ports, so their packets arrive at its own device. They take a detour through the switch:
//
//   request:  eth0 -> cable -> the load's device -> bridge, with the faults -> cable -> the container's socket
//   response: the container's socket -> cable -> bridge, with the faults -> the load's device -> cable -> eth0
//
// Invariant: nothing in the container drops or diverts a packet once the cable is gone, because the switch may be killed. Routes
// vanish with their device, so a rule diverts a packet only if the route back to its sender exists, and no rule uses `drop`. A
// kernel without NFT_FIB_NETDEV cannot ask that. Older kernels then skip a rule whose device is missing, and newer ones drop.

import { LaunchError } from '../running-system.ts';
import { runHere } from './packet-ends.ts';
import { IGMP, nft } from './packet-filter.ts';
import { Cable, DEVICE, type HeldNamespace, ip, LOAD, PRIORITY, ROUTES } from './switch-cable.ts';
import { ENTRANCE_ADDRESS, isInSubnet, type RunningContainer, type Wiring } from './switch-protocol.ts';

const TABLE = 'netdev windtunnel-detour';
/** Routes for the responses of exposed ports. The container's other packets to the same addresses do not use them. */
const CLIENT_ROUTES = 'table 78';
const INTO_SWITCH = `fwd ip to ${ENTRANCE_ADDRESS} device "${DEVICE}"`;
/** Marks a packet while the cable's routes are searched for its sender. */
const LOOKUP_MARK = 0x77_74_00_77;
const IF_PLUGGED = `meta mark set ${LOOKUP_MARK} fib saddr . mark oif exists`;
const LOOKUP_RULES = [CLIENT_ROUTES, 'unreachable'].map((action) => `priority ${PRIORITY} fwmark ${LOOKUP_MARK} ${action}`);
const MAX_MTU = 65_535;
const REMOVE_TABLE = [`add table ${TABLE}`, `delete table ${TABLE}`];

/** One of the container's own routes. */
interface Route {
  readonly dst: string;
  readonly dev: string;
  readonly gateway?: string;
  readonly mtu: number;
}

export class BorrowedCable extends Cable {
  /** The end of each rule that diverts packets. */
  readonly #divert: string;
  #routes: readonly string[] = [];
  #rules: readonly string[] = [];
  /** The input of the last `route`. Containers that come and go on the same network change nothing here. */
  #routed = '';

  /** @param canLookUp whether the kernel has the mechanism `ROUTE_LOOKUP` */
  constructor(id: string, number: number, canLookUp: boolean) {
    super(id, number);
    this.#divert = canLookUp ? `${IF_PLUGGED} ${INTO_SWITCH}` : INTO_SWITCH;
  }

  /** Open connections keep the size of their packets, so the cable takes any size. Its routes have the container's own limit. */
  override making(bridge: string): string[] {
    const devices = [this.end.device, this.loose, LOAD.device, LOAD.ownDevice];
    return [...super.making(bridge), ...devices.map((device) => `link set ${device} mtu ${MAX_MTU}`)];
  }

  /** @throws LaunchError if another switch has a cable in the container */
  protected override async claim(namespace: HeldNamespace): Promise<void> {
    const shown = await ip(['link show', 'rule show'], namespace.path);
    if (shown.includes(`: ${DEVICE}@`))
      throw new LaunchError(
        `another test or run is attached to ${this.end.id}. Wait for its end, or give each test file containers of its own`,
      );
    // A switch that was killed has left its rules.
    const stale = shown.match(new RegExp(`^${PRIORITY}:`, 'gm')) ?? [];
    if (stale.length > 0) await ip(stale.map(deleteRule), namespace.path);
    this.#routes = [];
    this.#rules = [];
    this.#routed = '';
  }

  /** Routes only the packets of members and clients through the cable, so that other containers keep their way at all times. */
  override async route({ addresses }: RunningContainer, { running, mapped }: Wiring): Promise<void> {
    const { namespace, id } = this.end;
    const own = addresses.map(({ address }) => address);
    const peers = running
      .filter(({ member }) => member !== id)
      .flatMap((peer) => peer.addresses)
      .filter((peer) => addresses.some(({ subnet }) => subnet === peer.subnet));
    const clients = mapped?.clients ?? [];
    const ports = mapped?.ports[id] ?? [];
    const input = JSON.stringify([addresses, peers, clients, ports]);
    if (input === this.#routed || own.length === 0) return;
    const ownRoutes = await readRoutes(namespace);
    const ways = clients.flatMap((client) => findWay(client, ownRoutes) ?? []);
    await runHere(nft(this.#turnInSwitch(own, clients)));

    const through = (to: string, from: string): string =>
      `${to} dev ${DEVICE} src ${from} mtu ${findWay(from, ownRoutes)?.mtu ?? MAX_MTU} ${ROUTES}`;
    const routes = [
      ...addresses.flatMap(({ address, subnet }) =>
        peers.filter((peer) => peer.subnet === subnet).map((peer) => through(peer.address, address)),
      ),
      ...own.slice(0, 1).map((address) => through(ENTRANCE_ADDRESS, address)),
      ...ways.map(({ client, mtu }) => `${client} via ${ENTRANCE_ADDRESS} dev ${DEVICE} onlink mtu ${mtu} ${CLIENT_ROUTES}`),
    ];
    const rules = [
      ...LOOKUP_RULES,
      ...ports.map(({ protocol, port }) => `priority ${PRIORITY} ipproto ${PROTOCOLS[protocol]} sport ${port} ${CLIENT_ROUTES}`),
    ];
    const reached = ways.map(({ client }) => client);
    const detour = [
      ...REMOVE_TABLE,
      `add table ${TABLE}`,
      `add chain ${TABLE} leaving { type filter hook ingress device "${DEVICE}" priority 0; }`,
      ...ways.map(({ client, hop, dev }) => `add rule ${TABLE} leaving ip daddr ${client} fwd ip to ${hop} device "${dev}"`),
      `add chain ${TABLE} blocked`,
      `add chain ${TABLE} arriving`,
      `add rule ${TABLE} arriving jump blocked`,
      ...[...new Set(ownRoutes.map(({ dev }) => dev))].flatMap((dev, at) => [
        `add chain ${TABLE} device${at} { type filter hook ingress device "${dev}" priority 0; }`,
        `add rule ${TABLE} device${at} goto arriving`,
      ]),
      // A member sends directly from its restart until its cable is back.
      ...this.#diverting(
        'arriving',
        peers.map(({ address }) => address),
        `ip daddr ${setOf(own)}`,
      ),
      ...(['tcp', 'udp'] as const).flatMap((protocol) => {
        const numbers = ports.filter((each) => each.protocol === protocol).map(({ port }) => port);
        return numbers.length === 0
          ? []
          : this.#diverting('arriving', reached, `ip daddr ${setOf(own)} ${protocol} dport ${setOf(numbers)}`);
      }),
      `add rule ${TABLE} arriving meta mark ${LOOKUP_MARK} meta mark set 0`,
    ];
    // The way out of the cable must exist before a route leads into it.
    await this.filter(detour);
    const changes = [
      ...routes.map((route) => `route replace ${route}`),
      ...this.#rules.filter((rule) => !rules.includes(rule)).map((rule) => `rule delete ${rule}`),
      ...rules.filter((rule) => !this.#rules.includes(rule)).map((rule) => `rule add ${rule}`),
      `neighbour flush dev ${DEVICE}`,
    ];
    // The kernel may have removed a route already, together with its source address.
    await tryIp(
      this.#routes.filter((route) => !routes.includes(route)).map((route) => `route delete ${route}`),
      namespace,
    );
    await ip(changes, namespace);
    this.#routes = routes;
    this.#rules = rules;
    this.#routed = input;
  }

  /** Sends the broadcasts and multicasts of blocked members into the switch, where they end. */
  override async closeOtherWays(members: readonly string[], blocked: readonly string[]): Promise<void> {
    if (this.#routed === '') return;
    const senders = blocked.filter((address) => members.includes(address));
    await this.filter([`flush chain ${TABLE} blocked`, ...this.#diverting('blocked', senders, `ip protocol != ${IGMP}`)]);
  }

  /** Removes all that the cable has added to the container. */
  async unplug(): Promise<void> {
    const namespace = this.namespace?.path;
    if (namespace === undefined) return;
    // The routes go first, because the responses that they send into the cable need the table to leave it.
    await tryIp([ROUTES, ...this.#rules].map(deleteRule), namespace);
    await runHere({ ...nft(REMOVE_TABLE), namespace });
    await ip([`link delete ${DEVICE}`], namespace);
  }

  /** Returns the rule that sends the matching packets of `senders` into the switch, if there are senders. */
  #diverting(chain: string, senders: readonly string[], match: string): string[] {
    return senders.length === 0 ? [] : [`add rule ${TABLE} ${chain} ip saddr ${setOf(senders)} ${match} ${this.#divert}`];
  }

  /** Returns the switch's rules that make the detour's packets enter and leave the bridge at the load's port. */
  #turnInSwitch(own: readonly string[], clients: readonly string[]): string[] {
    const { device } = this.end;
    const chain = (name: string, hooked: string): string[] => [
      `add chain ${TABLE} ${name}-${device} { type filter hook ingress device "${hooked}" priority -10; }`,
      `flush chain ${TABLE} ${name}-${device}`,
    ];
    return [
      `add table ${TABLE}`,
      ...chain('from', device),
      ...chain('to', LOAD.ownDevice),
      ...own.flatMap((address) => [
        `add rule ${TABLE} from-${device} ip daddr ${address} fwd ip to ${address} device "${LOAD.ownDevice}"`,
        ...clients.map((client) => `add rule ${TABLE} to-${device} ip saddr ${address} ip daddr ${client} fwd to "${device}"`),
      ]),
    ];
  }
}

/** IP protocol numbers. The names are not used, because `ip` looks them up in a file that a container may lack. */
const PROTOCOLS = { tcp: 6, udp: 17 } as const;

async function readRoutes(namespace: string | undefined): Promise<Route[]> {
  const output = await runHere({ args: ['ip', '-json', '-batch', '-'], input: 'route show\nlink show\n', namespace });
  const [routes = '', links = ''] = output.trim().split('\n');
  const mtus = new Map((JSON.parse(links) as { ifname: string; mtu: number }[]).map(({ ifname, mtu }) => [ifname, mtu]));
  // A route without a device, such as a black hole, carries nothing.
  return (JSON.parse(routes) as Omit<Route, 'mtu'>[]).flatMap((route) => {
    const mtu = mtus.get(route.dev);
    return mtu === undefined ? [] : [{ ...route, mtu }];
  });
}

/** Returns the next hop and the device of a container's own route to a client. Undefined if it has no such route. */
function findWay(client: string, routes: readonly Route[]): (Route & { client: string; hop: string }) | undefined {
  const route =
    routes.find(({ dst }) => dst !== 'default' && isInSubnet(client, dst)) ?? routes.find(({ dst }) => dst === 'default');
  return route && { ...route, client, hop: route.gateway ?? client };
}

function deleteRule(): string {
  return `rule delete priority ${PRIORITY}`;
}

/** Runs all `ip` commands, and ignores those that fail. */
async function tryIp(lines: readonly string[], namespace: string | undefined): Promise<void> {
  if (lines.length === 0) return;
  await runHere({ args: ['ip', '-force', '-batch', '-'], input: `${lines.join('\n')}\n`, namespace }).catch(() => {});
}

function setOf(values: readonly (string | number)[]): string {
  return `{ ${values.join(', ')} }`;
}
