// Lets a Dockerfile, a mount or a container that names the image of another service use the image of this run. Built images get
// names of their own, so the old name would lead to an image that the user built earlier, or to none.

import { copyFileSync, existsSync, writeFileSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { attempt } from '../../../../runtime/attempt.ts';
import { readSavedTextSync } from '../../../../runtime/saved-text.ts';
import { escaped, unescaped } from '../../docker/mount-parts.ts';
import { LaunchError } from '../../running-system.ts';
import type { ComposeModel, ModelService } from './model.ts';

type Build = NonNullable<ModelService['build']>;

/** Matches the image after `FROM`, `COPY --from=` and the `from=` of `RUN --mount`. */
const IMAGE = /(?<=^[ \t]*FROM(?:\s|\\|--\S+)*\s)[^\s\\-]\S*|(?<=(?:\s--|[=,])from=)[^\s,]+/gim;

export function withTag(image: string): string {
  return /:[^/]+$/.test(image) ? image : `${image}:latest`;
}

/**
 * Points the builds, mounts and containers in `model` at the run's own images. Returns the services to build, in groups that must be built in order.
 * @param builders the service that builds each image, by the image's name and tag in the compose file
 * @param directory the project's folder, after which Compose names the images that have no name
 * @param folder where the rewritten Dockerfiles go
 * @throws LaunchError if images are built on each other
 */
export function buildOrder(
  model: ComposeModel,
  builders: ReadonlyMap<string, string>,
  directory: string,
  folder: string,
): string[][] {
  const built = Object.entries(model.services ?? {}).flatMap(([name, { build }]) =>
    build === undefined ? [] : [{ name, build }],
  );
  const project = basename(directory)
    .toLowerCase()
    .replaceAll(/[^\w-]/g, '');
  const unnamed = built.flatMap(({ name }) => ['-', '_'].map((joint) => [`${project}${joint}${name}:latest`, name] as const));
  const all = new Map([...unnamed, ...builders]);
  const ownImageOf = (service: string | undefined): string | undefined =>
    built.some(({ name }) => name === service) ? model.services?.[service ?? '']?.image : undefined;
  for (const service of Object.values(model.services ?? {})) {
    redirectUses(service, (image) => ownImageOf(all.get(withTag(image))));
    // A mount may also name the service that builds its image.
    redirectMounts(service, (source) => ownImageOf(all.get(withTag(source)) ?? source));
  }
  let left = built.map(({ name, build }, at) => {
    const bases = new Set<string>();
    redirect(build, join(folder, `${at}.Dockerfile`), (image) => {
      const base = all.get(withTag(image));
      // A service may extend the published image whose name it takes.
      if (base === undefined || base === name) return undefined;
      bases.add(base);
      return model.services?.[base]?.image;
    });
    return { name, bases };
  });
  const groups: string[][] = [];
  while (left.length > 0) {
    const waiting = left.map(({ name }) => name);
    const free = left.filter(({ bases }) => !waiting.some((name) => bases.has(name))).map(({ name }) => name);
    if (free.length === 0)
      throw new LaunchError(
        `the images of ${waiting.join(', ')} cannot be built: each Dockerfile needs the image of another. Remove the cycle from their FROM or COPY --from lines`,
      );
    groups.push(free);
    left = left.filter(({ name }) => !free.includes(name));
  }
  return groups;
}

/** Replaces the images that a service and its init containers run. */
function redirectUses(service: ModelService, replace: (image: string) => string | undefined): void {
  for (const user of [service, ...(service.pre_start ?? [])]) {
    const image = user.image === undefined ? undefined : replace(user.image);
    if (image === undefined) continue;
    user.image = image;
    if (user === service) delete service.pull_policy;
  }
}

function redirectMounts({ volumes = [] }: ModelService, replace: (source: string) => string | undefined): void {
  for (const mount of volumes)
    if (typeof mount === 'object' && mount.type === 'image' && mount.source !== undefined)
      mount.source = replace(mount.source) ?? mount.source;
}

/** Replaces the images that a build uses. A Dockerfile that changes is copied to `copy`. */
function redirect(build: Build, copy: string, replace: (image: string) => string | undefined): void {
  const contexts = build.additional_contexts ?? {};
  for (const [name, context] of Object.entries(contexts))
    contexts[name] = context.replace(/(?<=^docker-image:\/\/).+/, (image) => replace(image) ?? image);
  const path = resolve(unescaped(build.context ?? '.'), unescaped(build.dockerfile ?? 'Dockerfile'));
  // A context may be a URL. Compose reports a Dockerfile that is missing.
  const text =
    build.dockerfile_inline === undefined ? attempt(() => readSavedTextSync(path)) : unescaped(build.dockerfile_inline);
  if (text === undefined) return;
  const defaults = [...text.matchAll(/^[ \t]*ARG\s+(\w+)=["']?([^\s"']*)/gim)].map(
    ([, name = '', value = '']) => [name, value] as const,
  );
  const values = new Map<string, unknown>([
    ...defaults.toReversed(),
    ...Object.entries(build.args ?? {}).filter(([, value]) => value !== null),
  ]);
  const stages = new Set([...Object.keys(contexts), ...(text.match(/(?<=^[ \t]*FROM\s.*\sAS\s+)\S+/gim) ?? [])]);
  const rewritten = text.replaceAll(IMAGE, (written) => {
    const image = written.replaceAll(
      /\$\{?(\w+)(?::?-([^}]*))?\}?/g,
      (_, name: string, fallback: string | undefined) => (values.get(name) as string | undefined) || (fallback ?? ''),
    );
    return (stages.has(image) ? undefined : replace(image)) ?? written;
  });
  if (rewritten === text) return;
  writeFileSync(copy, rewritten);
  if (existsSync(`${path}.dockerignore`)) copyFileSync(`${path}.dockerignore`, `${copy}.dockerignore`);
  build.dockerfile = escaped(copy);
  delete build.dockerfile_inline;
}
