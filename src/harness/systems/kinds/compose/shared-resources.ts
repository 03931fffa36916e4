// Finds what two runs of one compose file would share, although each has its own project.

import { type ComposeModel, mountsEngineSocket } from './model.ts';
import { isFixed, publicationOf } from './ports.ts';

/** Returns the first such thing, as a clause for a sentence. @param keepsPorts whether published ports keep their numbers */
export function findSharedResource({ services = {}, networks = {} }: ComposeModel, keepsPorts = false): string | undefined {
  const ofServices = Object.entries(services).flatMap(([name, { network_mode: mode, volumes = [], ports = [] }]) => [
    ...(mode === 'host' ? [`${name} uses the host's network`] : []),
    ...(keepsPorts && ports.map(publicationOf).some(isFixed)
      ? [`${name} publishes a fixed port, and compose() lacks the option { ports: 'free' }`]
      : []),
    // A proxy that asks the engine for containers would find those of the other run too.
    ...(mountsEngineSocket({ volumes }) ? [`${name} mounts the engine's socket`] : []),
  ]);
  const ofNetworks = Object.entries(networks).flatMap(([name, network]) =>
    (network?.ipam?.config ?? []).length > 0 ? [`the network ${name} has a fixed subnet`] : [],
  );
  return [...ofServices, ...ofNetworks][0];
}
