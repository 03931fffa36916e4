// Makes the image of the link containers: Node, and the program of the links.

import { text } from 'node:stream/consumers';
import { type ContainerRuntimeClient, GenericContainer } from 'testcontainers';
import { sourcePath } from '../../../../runtime/package-files.ts';
import { endingOf } from '../../members/process-handle.ts';
import { LaunchError } from '../../running-system.ts';
import { ContainerHandle, READY_BY_ITS_OUTPUT } from '../container-handle.ts';
import { labelsOf } from '../docker-engine.ts';
import { NOT_EXPOSED } from '../hidden-settings.ts';
import { hasImage, sharedImages } from '../shared-images.ts';
import { DEFAULT_IMAGE, makeEmptyImage } from '../switch-container.ts';
import { placeOf, programFiles, SWITCH_FOLDER, toolFiles } from '../switch-files.ts';

export const LINK_PROGRAM = sourcePath('harness/systems/docker/links/link-program.ts');

/**
 * Returns the name of the image. The cleanup for `owner` removes it, unless it is shared with other runs.
 * @throws LaunchError, or the engine's error
 */
export async function makeLinkImage(engine: ContainerRuntimeClient, owner: string): Promise<string> {
  const { dockerode } = engine.container;
  const { name, labels } = sharedImages() ?? { name: owner.toLowerCase().replaceAll(/[^a-z\d]+/g, '-'), labels: labelsOf(owner) };
  const image = `${name}:links`;
  if (await hasImage(engine, image)) return image;
  const given = process.env['WINDTUNNEL_SWITCH_IMAGE'] || undefined;
  const node = given === undefined ? await toolFiles((await dockerode.version()).Arch, []) : undefined;
  const base = node === undefined ? (given ?? DEFAULT_IMAGE) : await makeEmptyImage(engine);
  // The program runs once without input. That tests it, and fills Node's compile cache for all later starts.
  const container = new GenericContainer(base)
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
    if (end.code !== 0) throw new LaunchError(`their program ended with ${endingOf(end)} in the image ${base}: ${stderr.trim()}`);
    // Testcontainers would remove an image with its session label when this process ends, although other runs may need it.
    const all = Object.entries({ ...labels, 'org.testcontainers.session-id': 'none' });
    const changes = `LABEL ${all.map(([label, value]) => `${label}=${JSON.stringify(value)}`).join(' ')}`;
    await dockerode.getContainer(handle.id).commit({ repo: name, tag: 'links', changes });
    return image;
  } finally {
    const ignore = (): void => {};
    await dockerode.getContainer(`${owner}.link-image`).remove({ force: true }).catch(ignore);
    if (node !== undefined) await dockerode.getImage(base).remove().catch(ignore);
  }
}
