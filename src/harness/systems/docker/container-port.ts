// Checks whether a container listens on a port. The engine's proxy at the published port accepts
// connections even if nobody is behind it, and a busy machine may close them too late to tell.

import type { ContainerRuntimeClient } from 'testcontainers';
import { type Clock, sleep } from '../../../runtime/clock.ts';
import type { Member } from '../services/options.ts';
import { accepts } from '../services/readiness.ts';
import { enginePlace } from './engine-place.ts';

/** Added to the pause between two attempts, each of which asks the engine. */
const ENGINE_PAUSE_MS = 100;

/** Resolves if the container listens at its own address, where we can reach that, and at `endpoint`. */
export async function checkContainerPort(
  engine: ContainerRuntimeClient,
  id: string,
  { endpoint, port }: Pick<Member, 'endpoint' | 'port'>,
  clock: Clock,
): Promise<void> {
  const { State: state, HostConfig: config, NetworkSettings: settings } = await engine.container.getById(id).inspect();
  // A container may share the network of another one.
  const [, owner] = /^container:(.+)/.exec(config.NetworkMode ?? '') ?? [];
  const { Networks: networks } =
    owner === undefined ? settings : (await engine.container.getById(owner).inspect()).NetworkSettings;
  const isReachable = (await enginePlace(engine)).kind === 'here';
  const own = Object.values(networks).flatMap(({ IPAddress: address }) => (isReachable && address ? [`${address}:${port}`] : []));
  try {
    if (own.length > 0) await Promise.any(own.map((address) => accepts(address, clock)));
    // A container that is down has no address.
    else if (state.Restarting) throw new Error('it is down');
    await accepts(endpoint, clock);
  } catch (error) {
    await sleep(clock, ENGINE_PAUSE_MS);
    throw new Error(`nothing listens on its port ${port}`, { cause: error });
  }
}
