// Removes the services that a run leaves out from the model of a compose file.

import { didYouMean } from '../../../../runtime/did-you-mean.ts';
import { LaunchError } from '../../running-system.ts';
import type { ComposeModel } from './model.ts';
import { needsOf } from './startup.ts';

/** Changes `model` in place. @throws LaunchError for an unknown name, or if another container cannot exist without the service */
export function removeServices({ services = {} }: ComposeModel, names: readonly string[]): void {
  const all = Object.keys(services);
  const unknown = names.find((name) => !all.includes(name));
  if (unknown !== undefined)
    throw new LaunchError(
      `without: the compose file starts no service '${unknown}'; it starts ${all.join(', ')}${didYouMean(unknown, all)}`,
    );
  for (const name of names) delete services[name];
  for (const [name, service] of Object.entries(services)) {
    for (const removed of names) delete service.depends_on?.[removed];
    if (service.links) service.links = service.links.filter((link) => !names.includes(link.replace(/:.*/, '')));
    const needed = Object.keys(needsOf(service)).find((other) => names.includes(other));
    if (needed !== undefined)
      throw new LaunchError(`without: ${name} shares the network, processes or volumes of ${needed}. Leave out both, or neither`);
  }
}
