// Checks whether a container listens on a port. The published port alone cannot tell: the engine's proxy accepts connections even
// if nothing listens behind it, and on a busy machine may close those connections too late for the check to notice.

import type { ContainerRuntimeClient } from 'testcontainers';
import { type Clock, sleep } from '../../../runtime/clock.ts';
import type { Member } from '../services/options.ts';
import { accepts } from '../services/readiness.ts';
import { enginePlace } from './engine-place.ts';

/** Added to the pause between two attempts, because each attempt sends a request to the engine. */
const ENGINE_PAUSE_MS = 100;

/**
 * Resolves if the container listens at `endpoint`. If the harness can reach the container's own IP address, the container must
 * listen there too.
 */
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
    else if (state.Restarting) throw new Error('the container is restarting');
    await accepts(endpoint, clock);
  } catch (error) {
    await sleep(clock, ENGINE_PAUSE_MS);
    throw new Error(`nothing listens on the container's port ${port}`, { cause: error });
  }
}
