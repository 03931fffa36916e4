// Delays packets. Many kernels lack netem, so marked packets leave their receiver's port through a VXLAN device, wait in a relay
// process, and return to the same port. Unmarked packets are not affected.

import { readFile } from 'node:fs/promises';
import { sourcePath } from '../../../runtime/package-files.ts';
import type { LinkRule } from '../../links/rule.ts';
import { tool } from '../namespaces/namespaces.ts';
import type { Command, End, Path, RunCommand } from './packet-ends.ts';
import { DELAY_MARK, nft, PORT_TABLE } from './packet-filter.ts';
import { Helper } from './packet-helper.ts';
import type { RelayRule } from './packet-relay-program.ts';

/** IP addresses of the two ends of the veth pair to the relay. The pair exists only in the run's own namespaces. */
const [NEAR, FAR] = ['192.0.2.1', '192.0.2.2'];
const VXLAN_PORT = 4_789;
const DEVICE = 'wt-relay';

export class PacketRelay {
  readonly #run: RunCommand;
  readonly #ends: readonly End[];
  readonly #helper: Helper;

  /** Starts the relay process, and connects it to the bridge's ports. @throws LaunchError */
  static async start(run: RunCommand, ends: readonly End[], seed: number): Promise<PacketRelay> {
    const relay = new PacketRelay(run, ends, seed);
    try {
      await relay.#helper.answer();
      await relay.#connect();
      return relay;
    } catch (error) {
      await relay.stop();
      throw error;
    }
  }

  private constructor(run: RunCommand, ends: readonly End[], seed: number) {
    this.#run = run;
    this.#ends = ends;
    const program = sourcePath('harness/systems/network/packet-relay-program.ts');
    const args = [process.execPath, program, String(seed), NEAR, String(VXLAN_PORT)];
    this.#helper = new Helper('the relay that delays packets', [tool('unshare'), '--net', ...args]);
  }

  /** Sets the delay rules. Packets that are already waiting keep their delay. */
  async delay(rules: readonly (readonly [Path, LinkRule])[]): Promise<void> {
    const message = rules.flatMap(([{ sender, receiver }, rule]) =>
      sender.addresses.map((address): RelayRule => ({ port: this.#ends.indexOf(receiver) + 1, sender: address, rule })),
    );
    this.#helper.process.send(message, () => {});
    await this.#helper.answer();
  }

  /** Number of packets that came faster than the relay could take them, as the kernel counts. */
  async overflowed(): Promise<number> {
    const table = await readFile(`/proc/${this.#helper.process.pid}/net/udp`, 'utf8').catch(() => this.#helper.answer());
    return Number(String(table).trim().split(/\s+/).at(-1));
  }

  /** Deletes the relay's devices, and stops its process. Never rejects. */
  async stop(): Promise<void> {
    const devices = [DEVICE, ...tunnelsOf(this.#ends).map(({ tunnel }) => tunnel)];
    const input = devices.map((device) => `link delete ${device}\n`).join('');
    await this.#run({ args: ['ip', '-force', '-batch', '-'], input }).catch(() => {});
    await this.#helper.stop();
  }

  async #connect(): Promise<void> {
    const { pid } = this.#helper.process;
    const ip = (lines: readonly string[], namespace?: string) =>
      this.#run({ args: ['ip', '-batch', '-'], input: `${lines.join('\n')}\n`, namespace });
    await ip(relayDevices(this.#ends, pid ?? 'self'));
    await ip([`address add ${FAR}/30 dev eth0`, 'link set eth0 up'], `/proc/${pid}/ns/net`);
    await this.#run(relayRules(this.#ends));
  }
}

/** Returns the VXLAN device for each bridge port. Its identifier tells the relay who receives a packet. */
function tunnelsOf(ends: readonly End[]): { device: string; id: number; tunnel: string }[] {
  return ends.map(({ device }, at) => ({ device, id: at + 1, tunnel: `${DEVICE}${at + 1}` }));
}

/** Returns the `ip` commands that create the relay's devices. @param pid process ID of the relay */
export function relayDevices(ends: readonly End[], pid: number | 'self'): string[] {
  const vxlan = `remote ${FAR} dstport ${VXLAN_PORT} dev ${DEVICE} nolearning`;
  return [
    `link add ${DEVICE} mtu 65535 type veth peer name eth0 mtu 65535${pid === 'self' ? '' : ` netns ${pid}`}`,
    `address add ${NEAR}/30 dev ${DEVICE}`,
    `link set ${DEVICE} up`,
    // `gso_max_segs 1` makes the kernel split large TCP writes into packets, which the relay could not do.
    ...tunnelsOf(ends).map(({ id, tunnel }) => `link add ${tunnel} up gso_max_segs 1 type vxlan id ${id} ${vxlan}`),
  ];
}

export function relayRules(ends: readonly End[]): Command {
  return nft([
    `add table ${PORT_TABLE}`,
    ...tunnelsOf(ends).flatMap(({ device, id, tunnel }) => [
      `add chain ${PORT_TABLE} away${id} { type filter hook egress device "${device}" priority 0; }`,
      `add rule ${PORT_TABLE} away${id} meta mark ${DELAY_MARK} fwd to "${tunnel}"`,
      // A packet that returns from the relay has lost its mark, so it is not delayed again.
      `add chain ${PORT_TABLE} back${id} { type filter hook ingress device "${tunnel}" priority 0; }`,
      `add rule ${PORT_TABLE} back${id} fwd to "${device}"`,
    ]),
  ]);
}
