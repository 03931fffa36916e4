// Cleans up after a killed process that had borrowed containers. The guard process calls this.

import type { ContainerRuntimeClient } from 'testcontainers';
import { systemClock } from '../../../runtime/clock.ts';
import { withTimeout } from '../../../runtime/wait.ts';
import { RELEASE_TIMEOUT_MS } from './container-switch.ts';
import { madeByOwner } from './docker-engine.ts';

/** Resumes or starts a container that a fault has paused or killed. */
export async function revive(engine: ContainerRuntimeClient, id: string): Promise<void> {
  const container = engine.container.getById(id);
  const { State: state } = await container.inspect();
  if (state.Paused) await container.unpause();
  else if (!state.Running) await container.start();
}

/** Removes a switch and its image. The switch first gets the time to restore its containers, which it does by itself. */
export async function removeSwitch(engine: ContainerRuntimeClient, owner: string): Promise<void> {
  const ended = engine.container.getById(`${owner}.switch`).wait() as Promise<unknown>;
  await withTimeout(systemClock, RELEASE_TIMEOUT_MS, ended, () => undefined).catch(() => {});
  for (const each of await madeByOwner(engine, owner)) await each.remove().catch(() => {});
}
