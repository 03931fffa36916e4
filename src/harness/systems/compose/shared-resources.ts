// Finds what two runs of one compose file would share, although each has its own project.

import type { ComposeModel, ComposeResource } from './model.ts';

/** Returns the first such thing, as a clause for a sentence. */
export function findSharedResource({ services = {}, networks = {} }: ComposeModel): string | undefined {
  const ofServices = Object.entries(services).flatMap(([name, { network_mode: mode, volumes = [] }]) => [
    ...(mode === 'host' ? [`${name} uses the host's network`] : []),
    // A proxy that asks the engine for containers would find those of the other run too.
    ...(/(docker|podman)\.sock/.test(JSON.stringify(volumes)) ? [`${name} mounts the engine's socket`] : []),
  ]);
  const ofNetworks = Object.entries(networks).flatMap(([name, network]) => {
    const { ipam } = (network ?? {}) as ComposeResource & { readonly ipam?: { readonly config?: readonly unknown[] } };
    return (ipam?.config ?? []).length > 0 ? [`the network ${name} has a fixed subnet`] : [];
  });
  return [...ofServices, ...ofNetworks][0];
}
