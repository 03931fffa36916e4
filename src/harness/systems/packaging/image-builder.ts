// The two ways to ask a Docker engine for a build. The command `docker` needs no package, and knows
// the user's contexts and logins. A run builds in the engine that Testcontainers has found for it.

import { readdirSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { stripVTControlCharacters } from 'node:util';
import type { ContainerRuntimeClient } from 'testcontainers';
import { jsonObjectIn } from '../../../runtime/attempt.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { startProgram } from '../../../runtime/program.ts';
import { PackagingError } from './installed-packages.ts';

export interface Build {
  /** Folder of the build context, with a Dockerfile. */
  readonly folder: string;
  readonly name: string;
  readonly base: string;
  readonly platform: string | undefined;
  /** Values of the Dockerfile's ARGs. */
  readonly variables: Readonly<Record<string, string>>;
  readonly signal: AbortSignal;
  /** Receives pieces of the build's output. Only a build through the engine's API reports them. */
  readonly onOutput?: (text: string) => void;
}

/** The fields of `docker image inspect` that the harness reads. */
export interface ImageFacts {
  readonly Id: string;
  readonly RepoTags?: readonly string[] | null;
  readonly Config?: { readonly Labels?: Readonly<Record<string, string>> | null };
}

export interface ImageBuilder {
  /** Resolves with undefined if there is no image of this name or id. */
  inspect(image: string): Promise<ImageFacts | undefined>;
  /** Builds an image. The build steps have no network, and leave no container. */
  build(build: Build): Promise<{ readonly isBuilt: boolean; readonly log: string }>;
  /** Removes an image. Resolves with whether the engine removed it. */
  remove(id: string): Promise<boolean>;
}

/** Resolves with undefined if the command `docker` is not installed. @throws PackagingError if no engine responds */
export async function commandBuilder(): Promise<ImageBuilder | undefined> {
  const { code, log } = await docker(['version', '--format', '{{.Server.Os}}']);
  if (code === 'ENOENT') return undefined;
  if (code !== 0) throw new PackagingError(`no Docker engine responds: start one, or name it in DOCKER_HOST (${log.trim()})`);
  return {
    async inspect(image) {
      const { out } = await docker(['image', 'inspect', '--format', '{{json .}}', '--', image]);
      return jsonObjectIn(out) as ImageFacts | undefined;
    },
    async build({ folder, name, platform, variables, signal }) {
      const values = Object.entries(variables).map(([variable, value]) => `--build-arg=${variable}=${value}`);
      const flags = [`--tag=${name}`, '--force-rm', '--network=none', ...values, ...(platform ? [`--platform=${platform}`] : [])];
      const ended = await docker(['build', ...flags, folder], signal);
      return { isBuilt: ended.code === 0, log: ended.log };
    },
    remove: async (id) => (await docker(['image', 'rm', id])).code === 0,
  };
}

interface Ended {
  /** The exit code, or why the command did not start. */
  readonly code: number | string | null;
  readonly out: string;
  /** Standard output and error together. */
  readonly log: string;
}

async function docker(args: readonly string[], signal?: AbortSignal): Promise<Ended> {
  const env = { ...process.env, BUILDKIT_PROGRESS: 'plain' };
  const { child, ended } = startProgram(['docker', ...args], {
    env,
    signal,
    stdio: ['ignore', 'pipe', 'pipe'],
    readsStderr: true,
  });
  let [out, log] = ['', ''];
  child.stdout?.setEncoding('utf8').on('data', (text: string) => (out += text));
  for (const stream of [child.stdout, child.stderr?.setEncoding('utf8')]) stream?.on('data', (text: string) => (log += text));
  const { code, startError } = await ended;
  return { code: startError?.code ?? code, out, log: stripVTControlCharacters(log) };
}

/** A line of the engine's response to a build. Newer engines have deprecated `error`. */
interface BuildMessage {
  readonly stream?: string;
  readonly error?: string;
  readonly errorDetail?: { readonly message?: string };
}

/** Returns the command if it builds with BuildKit, because the engine's API has only the classic builder. */
export async function preferredBuilder(engine: ContainerRuntimeClient): Promise<ImageBuilder> {
  const hasBuildKit = (await docker(['buildx', 'version'])).code === 0;
  return (hasBuildKit && (await commandBuilder().catch(() => undefined))) || engineBuilder(engine);
}

export function engineBuilder(engine: ContainerRuntimeClient): ImageBuilder {
  const { dockerode } = engine.container;
  return {
    inspect: (image) =>
      dockerode
        .getImage(image)
        .inspect()
        .catch(() => undefined),
    async build({ folder, name, base, platform, variables, signal, onOutput }) {
      let log = '';
      try {
        // Pull the base image first. A pull through Testcontainers uses the user's registry logins, but a pull during a build
        // does not use them.
        const { ImageName } = await import('testcontainers');
        await engine.image.pull(ImageName.fromString(base), { force: false, platform });
        const options = { t: name, buildargs: variables, forcerm: true, networkmode: 'none', abortSignal: signal };
        const context = { context: folder, src: readdirSync(folder) };
        const answer = await dockerode.buildImage(context, { ...options, ...(platform && { platform }) });
        for await (const line of createInterface({ input: answer })) {
          const { stream = '', error, errorDetail } = (jsonObjectIn(line) ?? {}) as BuildMessage;
          if (error !== undefined || errorDetail !== undefined)
            throw new Error(errorDetail?.message ?? error ?? 'the build failed');
          log += stripVTControlCharacters(stream);
          onOutput?.(stream);
        }
        signal.throwIfAborted();
        return { isBuilt: true, log };
      } catch (error) {
        return { isBuilt: false, log: log + errorMessage(error) };
      }
    },
    remove: (id) =>
      dockerode
        .getImage(id)
        .remove()
        .then(
          () => true,
          () => false,
        ),
  };
}
