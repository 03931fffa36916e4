// Describes everything that a compose project takes from its repository.

import type { SystemInputs } from '../../system-kind.ts';
import { findBuildInputs, overlapsAny } from './build-inputs.ts';
import { mountsEngineSocket } from './model.ts';
import type { ReadProject } from './read-model.ts';

/** See `SystemKind.describeInputs`. */
export function describeProjectInputs(
  { model, directory }: Pick<ReadProject, 'model' | 'directory'>,
  root: string,
): SystemInputs | undefined {
  const services = Object.values(model.services ?? {});
  if (services.some((each) => mountsEngineSocket(each) || each.provider !== undefined)) return undefined;
  const builds = services.flatMap(({ build }) => build ?? []);
  const rest = { ...model, services: services.map((each) => ({ ...each, build: { ...each.build, context: undefined } })) };
  // Compose prints the paths of mounts, secrets and further contexts as absolute ones. A few options keep relative paths.
  const named = listTexts(rest).flatMap((text) => (text.includes(root) ? root + text.split(root)[1]?.split(':')[0] : []));
  const hasRelativePaths = /"device":"[^/]|seccomp[:=](?!unconfined)/.test(JSON.stringify(model));
  const tests = [overlapsAny(hasRelativePaths ? [root] : named), ...builds.map((build) => findBuildInputs(build, directory))];
  return { settings: JSON.stringify(model).replaceAll(root, ''), uses: (path) => tests.some((test) => test(path)) };
}

function listTexts(value: unknown): string[] {
  if (typeof value === 'string') return [value];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(listTexts) : [];
}
