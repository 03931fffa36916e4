// The image for nodes in containers, rebuilt when Windtunnel's files change.

import type { ContainerRuntimeClient } from 'testcontainers';
import { buildImage } from '../../packaging/build-image.ts';
import { preferredBuilder } from '../../packaging/image-builder.ts';
import { PackagingError } from '../../packaging/installed-packages.ts';
import { LaunchError } from '../../running-system.ts';

/** The Dockerfile exposes these ports. */
export const IMAGE_PORTS = { grpc: 7_401, http: 7_404 } as const;

/**
 * Returns the name of the image of this Windtunnel, after building it if necessary.
 * @param onBuild called when a build begins, which takes a minute, and with each of its steps
 * @throws LaunchError, or the reason of the signal
 */
export async function imageOfCheckout(
  engine: ContainerRuntimeClient,
  onBuild: (image: string, progress?: string) => void,
  signal?: AbortSignal,
): Promise<string> {
  try {
    return await buildImage(await preferredBuilder(engine), { onBuild, onProgress: onBuild, signal });
  } catch (error) {
    throw error instanceof PackagingError ? new LaunchError(error.message, { cause: error }) : error;
  }
}
