// The network of a system of containers, and faults on a member's connection to that network.

import { randomBytes } from 'node:crypto';
import type { ContainerRuntimeClient } from 'testcontainers';
import { errorMessage } from '../../../runtime/error-message.ts';
import { sum } from '../../../runtime/sum.ts';
import type { DisconnectControl, PacketFilter } from '../parts.ts';
import { LaunchError } from '../running-system.ts';
import { RESCHEDULE_FAULT } from '../remedies.ts';
import { removeNetwork } from './engine-place.ts';

type Engine = ContainerRuntimeClient;

/** The iptables chains and filters that match all traffic except a member's own loopback. */
const CHAINS = [
  { chain: 'INPUT', others: ['!', '-i', 'lo'] },
  { chain: 'OUTPUT', others: ['!', '-o', 'lo'] },
] as const;

/**
 * Returns a network name, which also prefixes container names. The name does not depend on the run's seed, because two runs with
 * the same seed may share an engine.
 */
export function uniqueName(systemId: string): string {
  return `windtunnel-${systemId}-${randomBytes(4).toString('hex')}`;
}

export class ContainerNetwork {
  readonly name: string;
  readonly #engine: Engine;

  /** Creates a bridge network in the Docker engine. @throws LaunchError */
  static async create(engine: Engine, name: string, labels: Record<string, string>): Promise<ContainerNetwork> {
    const { dockerode } = engine.container;
    try {
      await dockerode.createNetwork({ Name: name, Driver: 'bridge', Labels: labels, CheckDuplicate: true });
      return new ContainerNetwork(engine, name);
    } catch (error) {
      throw new LaunchError(
        `the network ${name} could not be created: ${errorMessage(error)}; npx --no-install windtunnel doctor --clean removes what earlier runs left`,
        { cause: error },
      );
    }
  }

  private constructor(engine: Engine, name: string) {
    this.#engine = engine;
    this.name = name;
  }

  /** Resolves with the reason if packets cannot be dropped in a container. */
  whyNoPacketFilter(container: string): Promise<string | undefined> {
    return this.#iptables(container, ['-L', 'INPUT', '-n']).then(() => undefined, errorMessage);
  }

  /**
   * Returns the control that takes members off this network and puts them back.
   * @param find returns the container of a member, or undefined if it is not running
   * @param linksOf returns the engine's `Links` of a member
   */
  disconnecting(
    find: (member: string) => string | undefined,
    linksOf: (member: string) => string[] = () => [],
  ): DisconnectControl {
    const container = (member: string) => {
      const id = find(member);
      if (id === undefined)
        throw new LaunchError(`${member} is not running, so its network cannot be changed. ${RESCHEDULE_FAULT}`);
      return id;
    };
    const network = () => this.#engine.container.dockerode.getNetwork(this.name);
    return {
      disconnect: async (member) => {
        await network().disconnect({ Container: container(member), Force: true });
      },
      reconnect: async (member) => {
        await network().connect({ Container: container(member), EndpointConfig: { Aliases: [member], Links: linksOf(member) } });
      },
      isConnected: async (member) => {
        const { NetworkSettings: settings } = await this.#engine.container.getById(container(member)).inspect();
        return Object.hasOwn(settings.Networks, this.name);
      },
    };
  }

  /** Removes the network. Resolves with an error message if that failed. */
  async remove(): Promise<string | undefined> {
    try {
      await removeNetwork(this.#engine, this.name);
      return undefined;
    } catch (error) {
      return `the network ${this.name} could not be removed: ${errorMessage(error)}`;
    }
  }

  async dropPackets(container: string, share: number): Promise<PacketFilter> {
    const atRandom = share < 1 ? ['-m', 'statistic', '--mode', 'random', '--probability', String(share)] : [];
    const rules = CHAINS.map(({ chain, others }) => ({ chain, args: [...others, ...atRandom, '-j', 'DROP'] }));
    const lift = async () => {
      for (const { chain, args } of rules) await this.#iptables(container, ['-D', chain, ...args]);
    };
    for (const { chain, args } of rules) await this.#iptables(container, ['-I', chain, ...args]);
    return {
      dropped: async () => {
        const counts = await Promise.all(CHAINS.map(({ chain }) => this.#iptables(container, ['-nvxL', chain, '1'])));
        // The rule's line begins with its packet count.
        return sum(counts, (line) => Number(/^\s*(\d+)/.exec(line)?.[1] ?? 0));
      },
      lift,
    };
  }

  /** Runs iptables in a container, and returns its output. @throws LaunchError with the output of iptables */
  async #iptables(container: string, args: readonly string[]): Promise<string> {
    const { exitCode, output } = await this.#engine.container.exec(
      this.#engine.container.getById(container),
      ['iptables', '-w', ...args],
      { user: 'root' },
    );
    if (exitCode === 0) return output;
    throw new LaunchError(
      `iptables ${args.join(' ')} failed in the container: ${output.trim()}. Check that the image has iptables, and that the run has --net-admin`,
    );
  }
}
