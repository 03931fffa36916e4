// The network of a system of containers, and faults on a member's connection to that network.

import { randomBytes } from 'node:crypto';
import type { ContainerRuntimeClient } from 'testcontainers';
import { errorMessage } from '../../../runtime/error-message.ts';
import type { DisconnectControl } from '../parts.ts';
import { LaunchError } from '../running-system.ts';
import { RESCHEDULE_FAULT } from '../remedies.ts';
import { removeNetwork } from './engine-place.ts';

type Engine = ContainerRuntimeClient;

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
}
