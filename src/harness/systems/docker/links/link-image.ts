// Makes the image of the link containers: Node, and the program of the links.

import { text } from 'node:stream/consumers';
import type { ContainerRuntimeClient } from 'testcontainers';
import { sourcePath } from '../../../../runtime/package-files.ts';
import { endingOf } from '../../members/process-handle.ts';
import { LaunchError } from '../../running-system.ts';
import { ContainerHandle, READY_BY_ITS_OUTPUT } from '../container-handle.ts';
import { labelsOf } from '../docker-engine.ts';
import { NOT_EXPOSED } from '../hidden-settings.ts';
import { hasImage, sharedImages } from '../shared-images.ts';
import { DEFAULT_IMAGE, makeEmptyImage } from '../switch-container.ts';
import { type CopiedFile, placeOf, programFiles, SWITCH_FOLDER, toolFiles } from '../switch-files.ts';
import { type FileMount, MountingContainer, planMounts } from '../tool-mounts.ts';

export const LINK_PROGRAM = sourcePath('harness/systems/docker/links/link-program.ts');

export interface LinkImage {
  readonly name: string;
  /** Node and its libraries, unless the image has them. */
  readonly mounts: readonly FileMount[];
}

/** The image that a system of this process is making for all systems of its command. */
let underWay: Promise<unknown> | undefined;

/**
 * Makes the image if it is missing. The cleanup for `owner` removes it, unless it is shared with other runs.
 * @throws LaunchError, or the engine's error
 */
export async function makeLinkImage(engine: ContainerRuntimeClient, owner: string): Promise<LinkImage> {
  if (sharedImages() === undefined) return makeIfMissing(engine, owner);
  const made = Promise.allSettled([underWay]).then(() => makeIfMissing(engine, owner));
  underWay = made;
  return made;
}

async function makeIfMissing(engine: ContainerRuntimeClient, owner: string): Promise<LinkImage> {
  const node =
    givenImage() === undefined ? await toolFiles((await engine.container.dockerode.version()).Arch, ['node']) : undefined;
  const withCopies = (): Promise<LinkImage> => buildImage(engine, owner, node, []);
  const mounts = node && (await planMounts(engine, node));
  if (mounts === undefined) return withCopies();
  return buildImage(engine, owner, [], mounts).catch(withCopies);
}

function givenImage(): string | undefined {
  return process.env['WINDTUNNEL_SWITCH_IMAGE'] || undefined;
}

/** @param node the files to copy into an empty image. Undefined to begin with an image that has Node. */
async function buildImage(
  engine: ContainerRuntimeClient,
  owner: string,
  node: readonly CopiedFile[] | undefined,
  mounts: readonly FileMount[],
): Promise<LinkImage> {
  const { dockerode } = engine.container;
  const { name, labels } = sharedImages() ?? { name: owner.toLowerCase().replaceAll(/[^a-z\d]+/g, '-'), labels: labelsOf(owner) };
  const tag = mounts.length === 0 ? 'links' : 'links-without-node';
  const image = { name: `${name}:${tag}`, mounts };
  if (await hasImage(engine, image.name)) return image;
  const base = node === undefined ? (givenImage() ?? DEFAULT_IMAGE) : await makeEmptyImage(engine);
  // The program runs once without input. That tests it, and fills Node's compile cache for all later starts.
  const container = new MountingContainer(base)
    .withFileMounts(mounts)
    .withName(`${owner}.link-image`)
    .withLabels({ ...labelsOf(owner), ...NOT_EXPOSED })
    .withUser('0')
    .withNetworkMode('none')
    .withEntrypoint(['node', placeOf(LINK_PROGRAM)])
    .withEnvironment({ NODE_COMPILE_CACHE: `${SWITCH_FOLDER}/cache`, ...(node && { PATH: '/bin', LD_LIBRARY_PATH: '/lib' }) })
    .withCopyFilesToContainer([...programFiles([LINK_PROGRAM]), ...(node ?? [])])
    .withCopyContentToContainer([{ content: '{ "type": "module" }', target: `${SWITCH_FOLDER}/package.json` }])
    .withWaitStrategy(READY_BY_ITS_OUTPUT);
  try {
    const handle = await ContainerHandle.start(engine, container, { name: `${owner}.link-image`, afterwards: 'stays' });
    const [end, stderr] = await Promise.all([handle.ended, text(handle.stderr), text(handle.stdout)]);
    if (end.code !== 0)
      throw new LaunchError(
        `the program of Windtunnel's proxies ended with ${endingOf(end)} in the image ${base}: ${stderr.trim()}`,
      );
    // Testcontainers would remove an image with its session label when this process ends, although other runs may need it.
    const all = Object.entries({ ...labels, 'org.testcontainers.session-id': 'none' });
    const changes = `LABEL ${all.map(([label, value]) => `${label}=${JSON.stringify(value)}`).join(' ')}`;
    await dockerode.getContainer(handle.id).commit({ repo: name, tag, changes });
    return image;
  } finally {
    const ignore = (): void => {};
    await dockerode.getContainer(`${owner}.link-image`).remove({ force: true }).catch(ignore);
    if (node !== undefined) await dockerode.getImage(base).remove().catch(ignore);
  }
}
