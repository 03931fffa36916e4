// Mounts this machine's tools into helper containers, because copying them takes time and memory.

import { constants, statSync } from 'node:fs';
import { type ContainerRuntimeClient, GenericContainer } from 'testcontainers';
import { enginePlace } from './engine-place.ts';
import type { CopiedFile } from './switch-files.ts';

export interface FileMount {
  readonly Type: 'bind';
  readonly Source: string;
  readonly Target: string;
  readonly ReadOnly: true;
}

export class MountingContainer extends GenericContainer {
  /** Unlike `withBindMounts`, this does not create a missing source on the engine's machine. */
  withFileMounts(mounts: readonly FileMount[]): this {
    this.hostConfig.Mounts = [...mounts];
    return this;
  }
}

/** Resolves with undefined if the files must be copied. An engine may still refuse the mounts, so callers then copy them too. */
export async function planMounts(engine: ContainerRuntimeClient, files: readonly CopiedFile[]): Promise<FileMount[] | undefined> {
  if ((await enginePlace(engine)).kind !== 'here' || !files.every(isOpenToAll)) return undefined;
  return files.map(({ source, target }) => ({ Type: 'bind', Source: source, Target: target, ReadOnly: true }));
}

/** A helper container lacks the capability to read a file that is private to its owner. */
function isOpenToAll({ source }: CopiedFile): boolean {
  return (statSync(source).mode & constants.S_IROTH) !== 0;
}
