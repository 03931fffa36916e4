// The images of a compose file: builds them, reads their ports, and removes what builds leave.

import type Dockerode from 'dockerode';
import type { ContainerRuntimeClient } from 'testcontainers';
import { hasImage } from '../../docker/shared-images.ts';
import { composeFailure } from './compose-program.ts';
import { isStorePort } from '../../store-ports.ts';
import type { ComposeModel, ModelService } from './model.ts';
import type { ServiceOutline } from './outline.ts';
import { exposedTcp, mainFirst } from './ports.ts';
import type { ComposeProject } from './project.ts';

export class BuiltImages {
  readonly #project: ComposeProject;
  readonly #isShared: boolean;
  #names: string[] = [];
  /** IDs of the intermediate images of build steps, children first. */
  #steps: string[] = [];

  /** @param isShared whether the images outlive the run. They are then built only if they are missing. */
  constructor(project: ComposeProject, isShared = false) {
    this.#isShared = isShared;
    this.#project = project;
  }

  /**
   * Builds the images of a compose model that `isolate` has rewritten, and then removes `build` from the model.
   * @param order the services to build, in groups that are built one after another
   * @throws LaunchError
   */
  async build(model: ComposeModel, order: readonly (readonly string[])[], onStep: (step: string) => void): Promise<void> {
    const built = Object.entries(model.services ?? {}).filter(([, { build }]) => build !== undefined);
    if (built.length === 0) return;
    const names = built.flatMap(([, { image }]) => image ?? []);
    const isBuilt =
      this.#isShared && (await Promise.all(names.map((name) => hasImage(this.#project.engine, name)))).every(Boolean);
    if (isBuilt) {
      for (const [, service] of built) delete service.build;
      return;
    }
    const building = `building ${built.map(([name]) => name).join(', ')}`;
    onStep(building);
    const { dockerode } = this.#project.engine.container;
    const before = await dockerode.listImages();
    if (!this.#isShared) this.#names = names;
    await this.#project.write(model);
    let output = '';
    let problem: string | undefined;
    for (const services of order) {
      const onLine = watchBuildSteps((step) => onStep(`${building}: ${step}`));
      const result = await this.#project.runStep(['build', '--force-rm', '--', ...services], onLine);
      output += result.output;
      if ((problem = result.problem) !== undefined) break;
    }
    // The classic builder creates an image for each step. BuildKit uses a cache instead.
    this.#steps = [...output.matchAll(/^ ---> ([\da-f]{12})\r?$/gm)]
      .map(([, id = '']) => id)
      .filter((id) => !before.some(({ Id }) => Id.startsWith(`sha256:${id}`)))
      .toReversed();
    if (problem !== undefined) {
      const lastStep = output.split(/^(?=Step \d+\/)/m).at(-1) ?? '';
      // Remove the failed step's container. Newer Compose versions ignore --force-rm, and an image cannot be removed while its
      // container exists.
      const [, container] = /^ ---> Running in ([\da-f]{12})\r?$/m.exec(lastStep) ?? [];
      if (container !== undefined)
        await dockerode
          .getContainer(container)
          .remove({ force: true })
          .catch(() => {});
      throw composeFailure('build the images', `${lastStep}${problem}`);
    }
    for (const [, service] of built) delete service.build;
  }

  /**
   * Removes the built images. Call this after their containers are gone. The engine keeps an intermediate image if another image
   * is built on it.
   */
  async remove(): Promise<void> {
    const { dockerode } = this.#project.engine.container;
    const remove = (image: string) =>
      dockerode
        .getImage(image)
        .remove({ noprune: true })
        .catch(() => {});
    for (const name of this.#names.splice(0)) await remove(name);
    let left = [...new Set(this.#steps.splice(0))];
    // Repeats until nothing more is removed, because parallel builds may print the images out of order.
    for (let before = Infinity; left.length < before;) {
      before = left.length;
      const kept: string[] = [];
      for (const id of left) {
        const facts = await imageFacts(this.#project.engine, id);
        // Remove only unnamed images. A named image is a base image that the build pulled.
        const isStep = facts !== undefined && (facts.RepoTags ?? []).length + (facts.RepoDigests ?? []).length === 0;
        if (isStep && (await remove(id)) === undefined) kept.push(id);
      }
      left = kept;
    }
  }
}

/** Returns a reader of a build's lines. The classic builder prints 'Step 2/9 : RUN', and BuildKit '#7 [stage 2/9] RUN'. */
function watchBuildSteps(onStep: (step: string) => void): (line: string) => void {
  let last = '';
  return (line) => {
    const [, stage = '', number, total] = /^(?:Step |#\d+ \[([^\]]* )?)(\d+)\/(\d+)[ \]]/.exec(line) ?? [];
    const step = `step ${number} of ${total}${stage.trim() && ` in ${stage.trim()}`}`;
    if (number === undefined || step === last) return;
    last = step;
    onStep(step);
  };
}

/** Gives services without a port the EXPOSE ports of their images. Pulls missing images. @throws LaunchError */
export async function withImagePorts(
  outline: readonly ServiceOutline[],
  model: ComposeModel,
  project: ComposeProject,
  onStep: (step: string) => void,
): Promise<ServiceOutline[]> {
  const serviceOf = (name: string): ModelService => model.services?.[name] ?? {};
  const factsOf = (name: string) => imageFacts(project.engine, serviceOf(name).image ?? '');
  const unknown = outline.filter(({ ports, isJob, members }) => ports.length === 0 && !isJob && members.length > 0);
  const missing: string[] = [];
  for (const { name } of unknown)
    if (serviceOf(name).pull_policy !== 'never' && (await factsOf(name)) === undefined) missing.push(name);
  if (missing.length > 0) {
    onStep(`pulling ${missing.join(', ')}`);
    await project.write(model);
    const { problem } = await project.runStep(['pull', '--quiet', '--', ...missing]);
    if (problem !== undefined) throw composeFailure(`pull the image of ${missing.join(', ')}`, problem);
  }
  return Promise.all(
    outline.map(async (service) => {
      const config = unknown.includes(service) ? (await factsOf(service.name))?.Config : undefined;
      const ports = mainFirst(exposedTcp(Object.keys(config?.ExposedPorts ?? {})).toSorted((a, b) => a - b));
      const [main] = ports;
      if (main === undefined) return service;
      const portsFrom = runsTheImagesServer(serviceOf(service.name), config?.Cmd?.[0], main)
        ? 'image'
        : 'image of another program';
      return { ...service, ports, portsFrom };
    }),
  );
}

/**
 * Whether a service runs the server that its image was built for. A worker often reuses a server's image with another command,
 * and then does not listen on the image's EXPOSE ports.
 */
function runsTheImagesServer({ command, entrypoint }: ModelService, program: string | undefined, port: number): boolean {
  const [first] = (Array.isArray(command) ? command : (command?.trim().split(/\s+/) ?? [])) as (string | undefined)[];
  return !entrypoint && (first === undefined || first.startsWith('-') || (first === program && isStorePort(port)));
}

export function imageFacts(
  { container: { dockerode } }: ContainerRuntimeClient,
  image: string,
): Promise<Dockerode.ImageInspectInfo | undefined> {
  return dockerode
    .getImage(image)
    .inspect()
    .catch(() => undefined);
}
