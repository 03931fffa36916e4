// Builds the image that agents and the nodes of the reference cluster run in.

import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { known } from '../../../runtime/assert.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { PACKAGE_ROOT } from '../../../runtime/package-files.ts';
import { hideSecrets } from '../../../runtime/secrets.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { poll } from '../../../runtime/wait.ts';
import { discardFolder } from '../../../runtime/clean-up.ts';
import type { ImageBuilder } from './image-builder.ts';
import { APP, type ImageContent, imageContent, type WantedPackage } from './image-content.ts';
import { PackagingError } from './installed-packages.ts';

export interface ImageOptions {
  /** Packages beside Windtunnel's own. Default none. */
  readonly packages?: readonly WantedPackage[];
  /** Name of the image. Default: a name that changes with the content. */
  readonly tag?: string | undefined;
  /** Image with Node. Default: WINDTUNNEL_BASE_IMAGE, or that of the Dockerfile. */
  readonly base?: string | undefined;
  /** Platform of the image, such as 'linux/amd64'. Default: the engine's. */
  readonly platform?: string | undefined;
  /** Called when a build begins, which takes a minute. */
  readonly onBuild?: (image: string) => void;
  /** Receives the progress of a build, such as 'step 3 of 9'. */
  readonly onProgress?: (image: string, progress: string) => void;
  readonly signal?: AbortSignal | undefined;
}

/** The label that the Dockerfile gives to all Windtunnel images. */
const LABEL = 'windtunnel.image';

/** Time for the engine to remove the container of a build that was interrupted. */
const CANCEL_LIMIT_MS = 5_000;
const RETRY_MS = 250;

/** Lines at the end of a failed build's output that its error shows. */
const SHOWN_LINES = 12;

/**
 * Returns the name of the image, after building it if necessary.
 * @throws PackagingError, or the reason of the signal; then no part of the image stays
 */
export async function buildImage(builder: ImageBuilder, options: ImageOptions = {}): Promise<string> {
  const { packages = [], platform, signal = new AbortController().signal } = options;
  const content = imageContent(packages);
  const name = options.tag ?? nameOf(content, options);
  const former = await builder.inspect(name);
  if (former !== undefined && options.tag === undefined) return name;
  options.onBuild?.(name);
  const base = baseOf(options);
  const folder = makeTemporaryFolder('image');
  try {
    await content.write(folder, signal);
    const onOutput = (text: string): void => {
      const [, step, steps] = /^Step (\d+)\/(\d+)/.exec(text) ?? [];
      if (step !== undefined) options.onProgress?.(name, `step ${step} of ${steps}`);
    };
    const { isBuilt, log } = await builder.build({
      folder,
      name,
      base,
      platform,
      variables: { BASE_IMAGE: base, APP },
      signal,
      onOutput,
    });
    // Find the image that the engine leaves behind: the one that had this name before, or the last step of a failed build.
    const left = isBuilt ? former?.Id : [...log.matchAll(/^ ---> ([0-9a-f]{12})$/gm)].at(-1)?.[1];
    await removeIfNameless(builder, left, signal.aborted ? CANCEL_LIMIT_MS : 0);
    if (isBuilt) return name;
    signal.throwIfAborted();
    throw new PackagingError(`the image ${name} could not be built${await whyNot(builder, base, log)}`);
  } finally {
    await discardFolder(folder);
  }
}

/** Name of the image of Windtunnel alone, built or not. @throws PackagingError */
export function plainImageName(): string {
  return nameOf(imageContent([]), {});
}

/**
 * Returns an image's name. Agent images get a different name, because `doctor --clean` removes old images named 'windtunnel', and
 * cannot know which images agents still need.
 */
function nameOf({ hash }: ImageContent, options: ImageOptions): string {
  const all = createHash('sha256').update([hash, baseOf(options), options.platform].join('\n'));
  return `${options.packages?.length ? 'windtunnel-agent' : 'windtunnel'}:${all.digest('hex').slice(0, 12)}`;
}

function baseOf({ base }: ImageOptions): string {
  const [, usual] = /^ARG BASE_IMAGE=(.+)$/m.exec(readFileSync(join(PACKAGE_ROOT, 'Dockerfile'), 'utf8')) ?? [];
  return base ?? (process.env['WINDTUNNEL_BASE_IMAGE'] || known(usual, 'the Dockerfile names its base'));
}

/** Removes an untagged Windtunnel image. The image stays if a container or another image still needs it. */
async function removeIfNameless(builder: ImageBuilder, id: string | undefined, patienceMs: number): Promise<void> {
  const image = id === undefined ? undefined : await builder.inspect(id);
  if (image?.Config?.Labels?.[LABEL] === undefined || image.RepoTags?.length) return;
  await poll(systemClock, { intervalMs: RETRY_MS, timeoutMs: patienceMs }, () => builder.remove(image.Id));
}

async function whyNot(builder: ImageBuilder, base: string, log: string): Promise<string> {
  const lines = log
    .trim()
    .split(/[\r\n]+/)
    .map((line) => hideSecrets(line));
  // BuildKit prefixes lines with the step and the time. It also echoes commands, where the same text appears in quotes.
  const [, ours] = /^(?:#\d+ [\d.]+ )?windtunnel: (.+)$/m.exec(lines.join('\n')) ?? [];
  if (ours !== undefined) return `: ${ours}`;
  const shown = lines
    .slice(
      Math.max(
        lines.length - SHOWN_LINES,
        lines.findLastIndex((line) => line.startsWith('Step ')),
        0,
      ),
    )
    .join('\n');
  const hasBegun = /^Step 3\/|^#\d+ \[2\/\d+\]/m.test(log);
  if (hasBegun || (await builder.inspect(base)) !== undefined) return `:\n${shown}`;
  return `. Its base ${base} must be in the engine or in a reachable registry; --base-image or WINDTUNNEL_BASE_IMAGE names another:\n${shown}`;
}
