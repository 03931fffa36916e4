// Removes what one system of containers made in the Docker engine, and nothing else.

import type { ContainerRuntimeClient } from 'testcontainers';
import { errorMessage } from '../../../runtime/error-message.ts';
import { type Leftover, madeFor } from './docker-engine.ts';
import type { MountCopies } from './mount-copies.ts';

/**
 * Removes the system's containers, networks, volumes, images and mount copies. Never rejects: problems go to standard error.
 * @param owner the system ID that was passed to `labelsOf`
 */
export async function removeMadeFor(engine: ContainerRuntimeClient, owner: string, copies?: MountCopies): Promise<void> {
  const say = (problem: string): void =>
    void process.stderr.write(`windtunnel: ${problem}; npx --no-install windtunnel doctor --clean removes it\n`);
  const remove = (each: Leftover): Promise<void> =>
    each.remove().catch((error: unknown) => say(`the ${each.kind} ${each.name} could not be removed: ${errorMessage(error)}`));
  const made = await madeFor(engine, owner).catch((error: unknown) => {
    say(`the run's resources in the Docker engine could not be listed: ${errorMessage(error)}`);
    return [];
  });
  await Promise.all(made.filter(({ kind }) => kind === 'container').map(remove));
  await Promise.all(made.filter(({ kind }) => kind === 'network' || kind === 'volume').map(remove));
  const problem = await copies?.remove(engine, [...new Set(made.flatMap(({ image }) => image ?? []))]);
  if (problem !== undefined) process.stderr.write(`windtunnel: ${problem}\n`);
  for (const image of made.filter(({ kind }) => kind === 'image')) await remove(image);
}
