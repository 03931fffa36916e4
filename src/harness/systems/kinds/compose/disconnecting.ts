// Takes a container off all its networks, and puts it back with its names and addresses.

import type { ContainerRuntimeClient } from 'testcontainers';
import type { DisconnectControl } from '../../parts.ts';
import { LaunchError } from '../../running-system.ts';
import { RESCHEDULE_FAULT } from '../../remedies.ts';
import type { ContainerFacts, ServiceContainer } from './container.ts';

type Networks = ContainerFacts['NetworkSettings']['Networks'];

export function disconnectingOf(
  { container: { dockerode } }: ContainerRuntimeClient,
  containerOf: (member: string) => ServiceContainer,
): DisconnectControl {
  const left = new Map<string, Networks>();
  return {
    async disconnect(member) {
      const { Id: id, State: state, HostConfig: config, NetworkSettings: settings } = await containerOf(member).inspect();
      if (!state.Running)
        throw new LaunchError(`${member} is not running, so its network cannot be changed. ${RESCHEDULE_FAULT}`);
      if (/^(host$|none$|container:)/.test(config.NetworkMode ?? ''))
        throw new LaunchError(
          `${member} cannot be disconnected: its network_mode gives it no network of its own. Choose another service as the fault's target, or remove network_mode`,
        );
      left.set(member, { ...left.get(member), ...settings.Networks });
      for (const network of Object.keys(settings.Networks))
        await dockerode.getNetwork(network).disconnect({ Container: id, Force: true });
    },
    async reconnect(member) {
      for (const [network, { Aliases, IPAMConfig, Links }] of Object.entries(left.get(member) ?? {})) {
        const endpoint = { Aliases: Aliases as string[], IPAMConfig: IPAMConfig as object, Links: Links as string[] };
        await dockerode.getNetwork(network).connect({ Container: containerOf(member).created.Id, EndpointConfig: endpoint });
      }
      left.delete(member);
    },
    isConnected: async (member) => Object.keys((await containerOf(member).inspect()).NetworkSettings.Networks).length > 0,
  };
}
