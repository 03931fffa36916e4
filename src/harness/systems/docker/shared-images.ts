// Lets the runs of one command use the same images, so that only its first run builds them. The command owns and removes them.

import { randomBytes } from 'node:crypto';
import type { ContainerRuntimeClient } from 'testcontainers';
import { Guard } from '../members/guard.ts';
import { dockerEngine, labelsOf, madeFor, thisHarness } from './docker-engine.ts';

const VARIABLE = 'WINDTUNNEL_SHARED_IMAGES';

export interface SharedImages {
  /** Name of all shared images, which differ in their tags. */
  readonly name: string;
  /** Labels with which the owner finds them. */
  readonly labels: Readonly<Record<string, string>>;
}

/** Returns undefined unless a command shares images with this run. */
export function sharedImages(): SharedImages | undefined {
  const text = process.env[VARIABLE];
  return text ? (JSON.parse(text) as SharedImages) : undefined;
}

/** Makes the runs that this process starts share their images, until the result is disposed. They must run one system. */
export async function shareImages(): Promise<AsyncDisposable> {
  const name = `windtunnel-shared-${randomBytes(4).toString('hex')}`;
  const guard = new Guard();
  await guard.watchEngine(thisHarness());
  process.env[VARIABLE] = JSON.stringify({ name, labels: labelsOf(name) } satisfies SharedImages);
  return {
    async [Symbol.asyncDispose]() {
      delete process.env[VARIABLE];
      // The runs have reported an engine that does not respond.
      const images = await dockerEngine().then(
        (engine) => madeFor(engine, name),
        () => [],
      );
      for (const image of images)
        await image
          .remove()
          .catch(() =>
            process.stderr.write(`windtunnel: the image ${image.name} is left; windtunnel doctor --clean removes it\n`),
          );
      await guard.close();
    },
  };
}

export function hasImage({ container: { dockerode } }: ContainerRuntimeClient, image: string): Promise<boolean> {
  return dockerode
    .getImage(image)
    .inspect()
    .then(
      () => true,
      () => false,
    );
}
