// Checks and copies files on the machine of the Docker engine, which may be remote. Bind mounts refer to paths on that machine.

import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { ContainerRuntimeClient } from 'testcontainers';
import { errorMessage } from '../../../runtime/error-message.ts';
import { formatBytes } from '../../../runtime/numbers.ts';
import { BUILT_LABEL } from './docker-engine.ts';
import { enginePlace } from './engine-place.ts';

export interface EngineFiles {
  /** Whether the path exists on the engine's machine. Also true if the engine does not tell, as with Podman. */
  has(path: string): Promise<boolean>;
  /** Resolves with false if the engine is known to see the files of another machine or container. */
  mayBeOurs(): Promise<boolean>;
  /** Copies `name` from the local `folder` to the engine's machine, with owners. Resolves with its path there. */
  send(folder: string, name: string): Promise<string>;
  /**
   * Lets the engine copy a path of its own machine, with owners, which this user may not be able to do. Resolves with the path of
   * the copy. Rejects if the copy would exceed `maxBytes`.
   */
  copy(source: string, name: string, maxBytes: number): Promise<string>;
}

/** A tar archive without files. */
const EMPTY_ARCHIVE = Buffer.alloc(1_024);

/**
 * Returns access to the files of the engine's machine.
 * @param labels labels for the volume, container and image that `send` and `copy` create. The system that owns the labels removes those
 *   resources.
 */
export function engineFiles(engine: ContainerRuntimeClient, labels: Readonly<Record<string, string>>): EngineFiles {
  const { dockerode } = engine.container;
  let store: ReturnType<typeof makeStore> | undefined;
  return {
    // Test the path by mounting it with an image that does not exist. The engine checks mounts first, so nothing is created.
    has: (path) =>
      dockerode
        .createContainer({
          Image: `windtunnel-none-${randomUUID()}`,
          HostConfig: { Mounts: [{ Type: 'bind', Source: path, Target: '/probe', ReadOnly: true }] },
        })
        .then(
          () => true,
          (error: unknown) => !/source path does not exist/.test(errorMessage(error)),
        ),
    mayBeOurs: async () => ['here', 'forwarded'].includes((await enginePlace(engine)).kind),
    async send(folder, name) {
      const { container, path } = await (store ??= makeStore(engine, labels));
      // Without COPYFILE_DISABLE, macOS's tar adds an extra file of attributes for each file.
      const env = { ...process.env, COPYFILE_DISABLE: '1' };
      // Do not use `startProgram`, which closes the pipes 2 s after the program exits. A slow upload may need longer to read
      // tar's output.
      const tar = spawn('tar', ['--numeric-owner', '-C', folder, '-cf', '-', name], { env, stdio: ['ignore', 'pipe', 'pipe'] });
      try {
        const [[code], problem] = await Promise.all([
          once(tar, 'close'),
          text(tar.stderr),
          container.putArchive(tar.stdout, { path: '/copies' }),
        ]);
        if (code !== 0) throw new Error(problem);
      } finally {
        tar.kill();
      }
      return `${path}/${name}`;
    },
    async copy(source, name, maxBytes) {
      const { container, path, image } = await (store ??= makeStore(engine, labels));
      const reader = await dockerode.createContainer({
        Image: image,
        Cmd: ['none'],
        Labels: { ...labels },
        HostConfig: { Mounts: [{ Type: 'bind', Source: source, Target: `/${name}`, ReadOnly: true }], NetworkMode: 'none' },
      });
      let bytes = 0;
      async function* readArchive() {
        for await (const chunk of await reader.getArchive({ path: `/${name}` })) {
          if ((bytes += chunk.length) > maxBytes) return;
          yield chunk;
        }
      }
      try {
        // An archive that was cut at the limit fails too, but the limit is the better reason.
        await container.putArchive(Readable.from(readArchive()), { path: '/copies' }).catch((error: unknown) => {
          if (bytes <= maxBytes) throw error;
        });
      } finally {
        await reader.remove({ force: true });
      }
      if (bytes > maxBytes) throw new RangeError(`the mount is larger than ${formatBytes(maxBytes)}`);
      return `${path}/${name}`;
    },
  };
}

/** Creates a volume, and a container through which files are copied into it. The container never runs, so its image is empty. */
async function makeStore({ container: { dockerode } }: ContainerRuntimeClient, labels: Readonly<Record<string, string>>) {
  const name = `windtunnel-copies-${randomUUID()}`;
  await text(await dockerode.importImage(Readable.from([EMPTY_ARCHIVE]), { repo: name }));
  await dockerode.createVolume({ Name: name, Labels: { ...labels } });
  const container = await dockerode.createContainer({
    name,
    Image: name,
    Cmd: ['none'],
    Labels: { ...labels, [BUILT_LABEL]: name },
    HostConfig: { Mounts: [{ Type: 'volume', Source: name, Target: '/copies' }], NetworkMode: 'none' },
  });
  return { container, image: name, path: (await dockerode.getVolume(name).inspect()).Mountpoint };
}
