// One container's connection to the switch (its cable): a second device in the container's network namespace, and routes that
// send its packets for other members through that device. The container's own devices and addresses stay.

import { closeSync, fstatSync, openSync, statSync } from 'node:fs';
import { assert } from '../../../runtime/assert.ts';
import { attempt } from '../../../runtime/attempt.ts';
import { type End, runHere } from './packet-ends.ts';
import { IGMP, nft } from './packet-filter.ts';
import { bringUp } from './private-network.ts';
import { ENTRANCE_ADDRESS, type RunningContainer, type Wiring } from './switch-protocol.ts';

/** Name of the extra network device inside the container. */
export const DEVICE = 'windtunnel0';
/** A separate routing table, so that the output of `ip route` in the container does not change. */
export const ROUTES = 'table 77';
/** Priority of the routing rules that the cable adds. */
export const PRIORITY = 77;
/** The load's port on the bridge, and its device in the switch. */
export const LOAD = { device: 'port0', ownDevice: 'load', addresses: [ENTRANCE_ADDRESS] };
const TABLE = 'ip windtunnel';
const ELSEWHERE = `iifname != "lo" iifname != "${DEVICE}"`;

export function ip(lines: readonly string[], namespace?: string): Promise<string> {
  return runHere({ args: ['ip', '-batch', '-'], input: `${lines.join('\n')}\n`, namespace });
}

/** Keeps a network namespace open. Otherwise the device that leads to the switch would vanish when its container exits. */
export class HeldNamespace {
  readonly path: string;
  readonly #file: number;

  /** Opens the network namespace of a process. Returns undefined if the process has ended. */
  static of(pid: number): HeldNamespace | undefined {
    const file = attempt(() => openSync(`/proc/${pid}/ns/net`, 'r'));
    return file === undefined ? undefined : new HeldNamespace(file);
  }

  private constructor(file: number) {
    this.#file = file;
    this.path = `/proc/${process.pid}/fd/${file}`;
  }

  is(path: string | undefined): boolean {
    return path !== undefined && fstatSync(this.#file).ino === attempt(() => statSync(path).ino);
  }

  close(): void {
    closeSync(this.#file);
  }
}

export class Cable {
  readonly end: End;
  /** Name of the container's side of the veth pair until it is moved from the switch into the container. */
  protected readonly loose: string;
  #namespace: HeldNamespace | undefined;
  #others: readonly string[] = [];
  /** The nftables script that was last applied in the container. An unchanged script is not applied again. */
  #filter = '';

  constructor(id: string, number: number) {
    this.end = { id, device: `port${number}`, ownDevice: DEVICE, addresses: [] };
    this.loose = `loose${number}`;
  }

  /** Returns the `ip` commands that create the cable (the veth pair for one container) in the switch's namespace. */
  making(bridge: string): string[] {
    const { device } = this.end;
    return [`link add ${device} master ${bridge} type veth peer name ${this.loose}`, ...bringUp(device)];
  }

  /**
   * Moves the cable (a veth pair) to a container that has started. The cable's port in the switch stays, with its rules and
   * queues. Nothing passes before `route` is called.
   * @param namespace the cable takes ownership of it
   * @returns the path of the namespace that has the cable
   */
  async plugInto(namespace: HeldNamespace): Promise<string> {
    const before = this.#namespace;
    if (before !== undefined && namespace.is(before.path)) {
      namespace.close();
      return before.path;
    }
    assert(!namespace.is('/proc/1/ns/net'), "the machine's own network is never changed");
    await this.claim(namespace);
    await ip([`link set ${before === undefined ? this.loose : DEVICE} netns ${namespace.path} name ${DEVICE}`], before?.path);
    this.#namespace = namespace;
    this.#others = [];
    this.#filter = '';
    await ip([...bringUp(DEVICE), `rule add priority ${PRIORITY} ${ROUTES}`], namespace.path);
    return namespace.path;
  }

  /** Called before the cable moves into a namespace. A container that the run has started needs no preparation. */
  protected async claim(_namespace: HeldNamespace): Promise<void> {}

  protected get namespace(): HeldNamespace | undefined {
    return this.#namespace;
  }

  /** Routes the container's subnets through the cable. The addresses in `others` keep their normal route. */
  async route({ addresses }: RunningContainer, { others }: Wiring): Promise<void> {
    const gone = this.#others.filter((address) => !others.includes(address));
    this.#others = others;
    const own = (to: string, from: string): string => `route replace ${to} dev ${DEVICE} src ${from} ${ROUTES}`;
    await ip(
      [
        ...others.map((address) => `route replace throw ${address} ${ROUTES}`),
        ...gone.map((address) => `route delete throw ${address} ${ROUTES}`),
        ...addresses.map(({ address, subnet }) => own(subnet, address)),
        ...addresses.slice(0, 1).map(({ address }) => own(ENTRANCE_ADDRESS, address)),
        // Flush the ARP cache, because two restarted members may have swapped addresses.
        `neighbour flush dev ${DEVICE}`,
      ],
      this.#namespace?.path,
    );
  }

  /**
   * Drops other members' packets that bypass the switch. Packets bypass the switch from a member's start until the member is
   * connected to it. Broadcasts and multicasts always bypass the switch, so they are dropped only from blocked senders.
   * @param members addresses of all members
   * @param blocked addresses that must not reach this member
   */
  async closeOtherWays(members: readonly string[], blocked: readonly string[]): Promise<void> {
    const from = (addresses: readonly string[], what: string): string[] =>
      addresses.length === 0 ? [] : [`add rule ${TABLE} ways ${ELSEWHERE} ip saddr { ${addresses.join(', ')} } ${what} drop`];
    await this.filter([
      `add table ${TABLE}`,
      `add chain ${TABLE} ways { type filter hook input priority -10; }`,
      `flush chain ${TABLE} ways`,
      ...from(members, 'meta pkttype host'),
      ...from(blocked, `ip protocol != ${IGMP}`),
    ]);
  }

  /** Applies an nftables script in the container. */
  protected async filter(lines: readonly string[]): Promise<void> {
    const command = nft(lines);
    if (this.#namespace === undefined || command.input === this.#filter) return;
    await runHere({ ...command, namespace: this.#namespace.path });
    this.#filter = command.input ?? '';
  }
}
