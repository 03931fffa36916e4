// Lets the runs of one command use the same images, so that only its first run builds them. The command owns and removes them.

import { randomBytes } from 'node:crypto';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { ContainerRuntimeClient } from 'testcontainers';
import type { Clock } from '../../../runtime/clock.ts';
import { sum } from '../../../runtime/sum.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { discardFolderSync } from '../../../runtime/clean-up.ts';
import { Guard } from '../members/guard.ts';
import type { SharedBuilds } from '../system-kind.ts';
import { dockerEngine, labelsOf, madeFor, thisHarness } from './docker-engine.ts';

const VARIABLE = 'WINDTUNNEL_SHARED_IMAGES';

export interface SharedImages {
  /** Name of all shared images, which differ in their tags. */
  readonly name: string;
  /** Labels with which the owner finds them. */
  readonly labels: Readonly<Record<string, string>>;
  /** A file with a line for each build, which has its milliseconds. */
  readonly timesFile: string;
}

/** Returns undefined unless a command shares images with this run. */
export function sharedImages(): SharedImages | undefined {
  const text = process.env[VARIABLE];
  return text ? (JSON.parse(text) as SharedImages) : undefined;
}

/** Makes the runs that this process starts share their images, until the result is disposed. A command may do so already. */
export async function shareImages(): Promise<SharedBuilds> {
  const shared = sharedImages();
  if (shared !== undefined) return { spentMs: () => readBuildTimes(shared.timesFile), async [Symbol.asyncDispose]() {} };
  const name = `windtunnel-shared-${randomBytes(4).toString('hex')}`;
  const guard = new Guard();
  await guard.watchEngine(thisHarness());
  const timesFile = join(makeTemporaryFolder('builds'), 'times');
  writeFileSync(timesFile, '');
  process.env[VARIABLE] = JSON.stringify({ name, labels: labelsOf(name), timesFile } satisfies SharedImages);
  return {
    spentMs: () => readBuildTimes(timesFile),
    async [Symbol.asyncDispose]() {
      discardFolderSync(dirname(timesFile));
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
            process.stderr.write(
              `windtunnel: the image ${image.name} could not be removed; npx --no-install windtunnel doctor --clean removes it\n`,
            ),
          );
      await guard.close();
    },
  };
}

function readBuildTimes(timesFile: string): number {
  return sum(readFileSync(timesFile, 'utf8').split('\n'), Number);
}

/** Tells the owner of the shared images how long `build` takes, so that it does not expect later runs to be as slow. */
export async function timeBuild<Result>(clock: Clock, build: () => Promise<Result>): Promise<Result> {
  const startMs = clock.now();
  const result = await build();
  const shared = sharedImages();
  if (shared !== undefined) appendFileSync(shared.timesFile, `${clock.now() - startMs}\n`);
  return result;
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
