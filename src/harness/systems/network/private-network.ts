// A private network: one bridge in the run's namespace, and for each member a namespace with an address and a host name. Only
// open file descriptors keep those namespaces alive, so nothing outlives the run and its members.

import { closeSync, existsSync, openSync, writeFileSync } from 'node:fs';
import { assert, known } from '../../../runtime/assert.ts';
import { attempt } from '../../../runtime/attempt.ts';
import { describeEnd, type ProgramEnd, startProgram } from '../../../runtime/program.ts';
import { widened } from '../members/find-program.ts';
import { addHosts } from '../namespaces/hosts.ts';
import { type Mechanism, tryInside } from '../namespaces/mechanisms.ts';
import { isInside, tool } from '../namespaces/namespaces.ts';
import { runTool } from '../namespaces/run-tool.ts';
import { LaunchError } from '../running-system.ts';
import type { End } from './packet-ends.ts';
import { addressAt, DIRECT_RULES, directAddressAt, HARNESS_ADDRESS, LOAD_ADDRESS, macOf } from './addresses.ts';

const BRIDGE = 'wt0';
/** The run's end of the load's veth pair. */
const OWN_DEVICE = 'load0';

export const BRIDGE_AND_VETH: Mechanism = {
  name: 'bridge and veth',
  need: 'network',
  probe: () =>
    tryInside(
      ['network'],
      `ip link add wt0 type bridge
      ip link add wt0-1 master wt0 type veth peer name eth0
      nsenter --net=/proc/self/ns/net unshare --uts hostname member`,
    ),
  remedy: 'install iproute2 and hostname, and load the kernel modules bridge and veth',
};

export const REWRITING: Mechanism = {
  name: 'nftables for addresses',
  need: 'network',
  probe: () => tryInside(['network'], 'nft "$1"', [DIRECT_RULES]),
  remedy: 'install nftables, and load the kernel modules nf_tables, nft_ct and nft_nat',
};

/** A member on the private network. Its id is also its host name. */
export interface NetworkMember extends End {
  readonly address: string;
  /** The member's second address, which only the harness uses. Faults that cut off the load do not block it. */
  readonly directAddress: string;
  /** Path of its network namespace, for nsenter. */
  readonly namespace: string;
}

interface Machine extends NetworkMember {
  /** Path of the member's UTS namespace, which holds its host name. */
  readonly names: string;
}

export class PrivateNetwork {
  readonly bridge = BRIDGE;
  /** The load's addresses and devices. It is attached to the bridge like a member. */
  readonly load = { addresses: [LOAD_ADDRESS], device: `${BRIDGE}-load`, ownDevice: OWN_DEVICE };
  readonly #cleanup = new AsyncDisposableStack();
  #machines: readonly Machine[] = [];

  /** Creates the network. A namespace can hold only one at a time. @throws LaunchError; then nothing is left */
  static async open(ids: readonly string[]): Promise<PrivateNetwork> {
    if (!isInside('network'))
      throw new LaunchError(
        "network: 'private' requires Linux namespaces, which only the commands run and gate set up. Start the scenario with npx --no-install windtunnel run FILE",
      );
    const network = new PrivateNetwork();
    try {
      await network.#build(ids);
      return network;
    } catch (error) {
      await network.close();
      throw error;
    }
  }

  get members(): readonly NetworkMember[] {
    return this.#machines;
  }

  /** Returns the arguments to put before a program, so that it runs in a member's network and UTS namespaces. */
  enter(id: string): string[] {
    const { namespace, names } = this.#machine(id);
    return [tool('nsenter'), `--net=${namespace}`, `--uts=${names}`, '--'];
  }

  /** Takes a member off the bridge. Its packets are dropped silently. */
  async disconnect(id: string): Promise<void> {
    await ip([`link set ${this.#machine(id).device} nomaster`]);
  }

  async reconnect(id: string): Promise<void> {
    await ip([`link set ${this.#machine(id).device} master ${BRIDGE}`]);
  }

  async isConnected(id: string): Promise<boolean> {
    return (await ip([`link show ${this.#machine(id).device}`])).includes(` master ${BRIDGE} `);
  }

  /**
   * Destroys the TCP sockets that a dead member left. Otherwise the kernel would go on sending their data, which a real power
   * failure would have lost. On kernels that cannot destroy sockets, `ss` silently does nothing.
   */
  async forgetConnections(id: string): Promise<void> {
    await runTool([...this.enter(id), tool('ss'), '--kill', '--tcp', '--numeric']);
  }

  /** Removes the network's devices, rules and host names. Never rejects. */
  async close(): Promise<void> {
    await this.#cleanup.disposeAsync().catch(() => {});
  }

  async #build(ids: readonly string[]): Promise<void> {
    const addresses = ids.map((_, at) => addressAt(at));
    await ip([`link add ${BRIDGE} group 1 arp off type bridge mcast_snooping 0`]);
    // Delete the veth pairs now, by their device group. The kernel would remove them by itself, but not before the next network
    // needs their names.
    this.#cleanup.defer(async () => void (await ip(['link delete group 1'])));
    const made = await Promise.allSettled(ids.map((id, at) => this.#makeMachine(id, at, addresses)));
    this.#machines = made.map((each) => {
      if (each.status === 'rejected') throw each.reason;
      return each.value;
    });
    const ports = [...this.#machines, this.load].map(({ device }) => device);
    await ip([
      `link add ${OWN_DEVICE} address ${macOf(LOAD_ADDRESS)} group 1 type veth peer name ${this.load.device}`,
      ...[LOAD_ADDRESS, HARNESS_ADDRESS].map((address) => `address add ${address}/24 dev ${OWN_DEVICE}`),
      ...ports.map((device) => `link set ${device} master ${BRIDGE}`),
      ...[...ports, OWN_DEVICE, BRIDGE].flatMap(bringUp),
      ...neighbours([...addresses, ...this.#machines.map(({ directAddress }) => directAddress)], OWN_DEVICE),
    ]);
    // If br_netfilter is loaded, iptables would slow every bridged packet. The setting affects only this namespace.
    attempt(() => writeFileSync('/proc/sys/net/bridge/bridge-nf-call-iptables', '0'));
    await runTool([tool('nft'), DIRECT_RULES]);
    this.#cleanup.defer(async () => void (await runTool([tool('nft'), 'delete table ip direct'])));
    this.#cleanup.defer(await addHosts(this.#machines.map(({ id, address }) => ({ name: id, address }))));
  }

  async #makeMachine(id: string, at: number, all: readonly string[]): Promise<Machine> {
    const [address, device] = [addressAt(at), `${BRIDGE}-${at + 1}`];
    const commands = [
      'link set lo up',
      `link add eth0 address ${macOf(address)} type veth peer name ${device} group 1 netns ${process.pid}`,
      `address add ${address}/24 broadcast + dev eth0`,
      ...bringUp('eth0'),
      // There is no default route, so that a connection to the outside fails at once.
      'route add 224.0.0.0/4 dev eth0',
      `route add ${HARNESS_ADDRESS} dev eth0`,
      ...neighbours([LOAD_ADDRESS, HARNESS_ADDRESS, ...all.filter((other) => other !== address)], 'eth0'),
    ];
    const holder = startProgram([tool('unshare'), '--net', '--uts', '/bin/sh', '-ec', SET_UP, 'sh', id, commands.join('\n')], {
      stdio: 'pipe',
      env: { PATH: widened(process.env['PATH']) },
      detached: true,
    });
    try {
      const earlyEnd = await new Promise<ProgramEnd | undefined>((resolve) => {
        holder.child.stdout?.once('data', () => resolve(undefined));
        void holder.ended.then(resolve);
      });
      if (earlyEnd !== undefined)
        throw new LaunchError(
          `the private network of ${id} could not be set up: ${holder.stderrTail() || describeEnd(earlyEnd)}. To see what this machine lacks, run npx --no-install windtunnel doctor`,
        );
      const hold = (kind: string): string => {
        const file = openSync(`/proc/${holder.child.pid}/ns/${kind}`, 'r');
        this.#cleanup.defer(() => closeSync(file));
        return `/proc/${process.pid}/fd/${file}`;
      };
      const end = { id, addresses: [address], device, ownDevice: 'eth0', namespace: hold('net') };
      return { ...end, address, directAddress: directAddressAt(at), names: hold('uts') };
    } finally {
      holder.child.stdin?.destroy();
    }
  }

  #machine(id: string): Machine {
    return known(
      this.#machines.find((each) => each.id === id),
      `no such member: ${id}`,
    );
  }
}

/**
 * Shell script that runs in a member's new namespaces, and keeps them alive until its input closes. It also lets the member bind
 * ports such as 80 without a capability, unless a container has made /proc/sys read-only.
 */
const SET_UP = `hostname "$1"
printf '%s\\n' "$2" | ip -batch -
{ echo 0 > /proc/sys/net/ipv4/ip_unprivileged_port_start; } 2>/dev/null || true
echo ready
read -r _`;

/** Returns the commands that bring a device up without an IPv6 address. Members could use IPv6 to bypass a fault. */
export function bringUp(device: string): string[] {
  const hasIpv6 = existsSync('/proc/net/if_inet6');
  return [...(hasIpv6 ? [`link set ${device} addrgenmode none`] : []), `link set ${device} up`];
}

/**
 * Returns commands that add fixed neighbour entries, so that no ARP is needed. This has three effects. Packets to a disconnected
 * member vanish without an error. The member is reachable at once when it is reconnected. And the entries take no room in the
 * kernel's ARP table, which all namespaces share.
 */
function neighbours(addresses: readonly string[], device: string): string[] {
  return addresses.map((address) => `neighbour add ${address} lladdr ${macOf(address)} dev ${device} nud permanent`);
}

function ip(commands: readonly string[]): Promise<string> {
  assert(isInside('network'), "the machine's own network is never changed");
  return runTool([tool('ip'), '-batch', '-'], `${commands.join('\n')}\n`);
}
