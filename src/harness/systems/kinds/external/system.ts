// Attaches to a running system. Faults can kill and pause members whose processes or containers the
// scenario names. Everything is left running.

import { withPackage } from '../../../../runtime/optional-package.ts';
import { FoundSystem, type FoundSystemOptions } from '../../found/found-system.ts';
import { startedOrStopped } from '../../members/launched-system.ts';
import type { ValidExternal } from './options.ts';

/**
 * Finds the members' processes and containers, without sending them any request.
 * @throws LaunchError if a process or container is missing; the system is left untouched
 */
export async function attachExternal(options: FoundSystemOptions & { readonly system: ValidExternal }): Promise<FoundSystem> {
  const { members, endpoints, httpEndpoints } = options.system;
  const hasContainers = members.some(({ control }) => control?.kind === 'container');
  const containers = () => withPackage('testcontainers', 'containers need', () => import('../../docker/docker-engine.ts'));
  const engine = hasContainers ? await (await containers()).dockerEngine() : undefined;
  const unnamed = (endpoints.length > 0 ? endpoints : httpEndpoints).map((address) => ({ name: address, service: '', address }));
  const system = new FoundSystem(members.length > 0 ? members : unnamed, engine, options);
  return startedOrStopped(system, () => system.find());
}
