// Drops the packets of a node's container. A helper container runs `nft` in the node's network, so the node's image needs no tool,
// and the node no capability.

import { randomBytes } from 'node:crypto';
import { text } from 'node:stream/consumers';
import { GenericContainer } from 'testcontainers';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { safeLine } from '../../../../runtime/plain-text.ts';
import { sum } from '../../../../runtime/sum.ts';
import { abortable } from '../../../../runtime/wait.ts';
import { ContainerHandle, READY_BY_ITS_OUTPUT } from '../../docker/container-handle.ts';
import { controlGroupOf, labelsOf } from '../../docker/docker-engine.ts';
import { NOT_EXPOSED } from '../../docker/hidden-settings.ts';
import { DEFAULT_IMAGE } from '../../docker/switch-container.ts';
import { type ContainersInEngine, FirewallContainer, type FirewallImage, makeFirewallImage } from '../../outside/firewall.ts';
import type { PacketFilter } from '../../parts.ts';
import { LaunchError } from '../../running-system.ts';

/** The engine, and the owner whose cleanup removes the helpers and their image. */
type Helpers = Omit<ContainersInEngine, 'members'>;

/** Starts to drop that share of a container's packets, from 0 to 1. */
export type DropPackets = (containerId: string, share: number) => Promise<PacketFilter>;

/** The hooks and matches of all traffic except a node's own loopback. */
const CHAINS = [
  { hook: 'input', match: 'iifname != "lo"' },
  { hook: 'output', match: 'oifname != "lo"' },
] as const;

/** Largest value of nft's `meta random`. */
const MAX_RANDOM = 2 ** 32 - 1;

/**
 * Provides the helper's image, and tries the rules in one container without applying them.
 * @throws LaunchError if packets cannot be dropped here
 */
export async function preparePacketDrops(helpers: Helpers, containerId: string, signal: AbortSignal): Promise<DropPackets> {
  try {
    const image = await makeFirewallImage(helpers).catch(() => installNft(helpers, DEFAULT_IMAGE, signal));
    const helper = await startHelper(helpers, image, containerId);
    await runNft(helpers, helper, '--check', writeRules('inet windtunnel_trial', 0.5));
    helper.kill('SIGKILL');
    return (id, share) => dropPackets(helpers, image, id, share);
  } catch (error) {
    signal.throwIfAborted();
    throw new LaunchError(
      `packets cannot be dropped in the nodes' containers: ${errorMessage(error)}. Install nftables on Linux, or name an image ` +
        'with nft in WINDTUNNEL_SWITCH_IMAGE. To run without the fault drop-packets, leave out --net-admin or `netAdmin`',
      { cause: error },
    );
  }
}

/** Makes an image with `nft` from a Debian image, for a machine that has no `nft` which the engine could run. */
export async function installNft({ engine, owner }: Helpers, base: string, signal: AbortSignal): Promise<FirewallImage> {
  const name = `${owner}.nft-install`;
  const container = new GenericContainer(base)
    .withName(name)
    .withLabels({ ...labelsOf(owner), ...NOT_EXPOSED })
    .withEntrypoint(['sh', '-c', '{ apt-get update && apt-get install -y --no-install-recommends nftables; } 2>&1'])
    .withWaitStrategy(READY_BY_ITS_OUTPUT);
  const handle = await ContainerHandle.start(engine, container, { name, afterwards: 'stays' });
  const [output, { code }] = await abortable(Promise.all([text(handle.stdout), handle.ended]), signal);
  if (code !== 0)
    throw new Error(`apt-get could not install nftables in ${base}: ${safeLine(output.trim().split('\n').at(-1) ?? '')}`);
  // The image gets the container's labels, by which the cleanup finds it.
  const image = { repo: 'windtunnel-nft', tag: randomBytes(6).toString('hex') };
  await engine.container.getById(handle.id).commit(image);
  return { name: `${image.repo}:${image.tag}`, files: [] };
}

async function dropPackets(helpers: Helpers, image: FirewallImage, containerId: string, share: number): Promise<PacketFilter> {
  // Faults may overlap on one node, so each has its own table.
  const table = `inet windtunnel_drop_${randomBytes(4).toString('hex')}`;
  const helper = await startHelper(helpers, image, containerId);
  await runNft(helpers, helper, writeRules(table, share));
  return {
    async dropped() {
      const listing = await runNft(helpers, helper, `list table ${table}`);
      return sum([...listing.matchAll(/counter packets (\d+)/g)], ([, packets]) => Number(packets));
    },
    async lift() {
      await runNft(helpers, helper, `delete table ${table}`);
      helper.kill('SIGKILL');
    },
  };
}

/** Returns one line of commands, which the kernel takes as a transaction. */
function writeRules(table: string, share: number): string {
  const atRandom = share < 1 ? `meta random < ${Math.ceil(share * MAX_RANDOM)}` : '';
  const chains = CHAINS.flatMap(({ hook, match }) => [
    `add chain ${table} ${hook} { type filter hook ${hook} priority 0; }`,
    `add rule ${table} ${hook} ${match} ${atRandom} counter drop`,
  ]);
  return [`add table ${table}`, ...chains].join('; ');
}

/** Starts a container that waits in the network of another one. It ends when this process does. */
async function startHelper({ engine, owner }: Helpers, image: FirewallImage, containerId: string): Promise<ContainerHandle> {
  const name = `${owner}.nft-${randomBytes(4).toString('hex')}`;
  // The files are copied, because some engines refuse mounts.
  const container = new FirewallContainer({ ...image, mounts: undefined }, await controlGroupOf(engine))
    .withName(name)
    .withLabels({ ...labelsOf(owner), ...NOT_EXPOSED })
    .withNetworkMode(`container:${containerId}`);
  return ContainerHandle.start(engine, container, { name, afterwards: 'stays' });
}

/** Resolves with the output of `nft`. @throws LaunchError */
async function runNft({ engine: { container } }: Helpers, helper: ContainerHandle, ...args: string[]): Promise<string> {
  const { exitCode, output } = await container.exec(container.getById(helper.id), ['nft', ...args]).catch((error: unknown) => {
    // A helper whose image has no `nft` ends at once, and may be gone by now.
    throw new LaunchError(`nft could not be run in the helper container: ${errorMessage(error)}`, { cause: error });
  });
  if (exitCode !== 0) throw new LaunchError(`nft failed: ${safeLine(output.split('\n')[0] ?? '')}`);
  return output;
}
