// Decides, for each manifest or lock file that differs, whether each side gets the packages that its own file asks for.

import { basename, dirname, join, relative } from 'node:path';
import { isWithin } from '../../../../runtime/real-path.ts';
import type { UnhonouredFile } from '../../../result/documents/gate.ts';
import type { MeasuredPrograms } from '../measured-programs.ts';
import type { TrackedFiles } from '../tracked-files.ts';
import { type Ecosystem, ECOSYSTEMS, mayRun, programPattern, PYTHON } from './ecosystems.ts';

export interface ManifestPlan {
  /** The files from which the gate must install Python packages. */
  readonly python: readonly string[];
  readonly unhonoured: readonly UnhonouredFile[];
  readonly warnings: readonly string[];
}

/** Folders and files whose packages are no part of the product. They count only if a command names their folder. */
const AUXILIARY =
  /(^|\/)(docs?|website|examples?|samples?|fixtures?|testdata|node_modules|vendor|\.[^/]+)\/|(^|[/_.-])(docs?|lint)([_.-][^/]*)?\.txt$/;
const BUILDS_FROM_SOURCE = programPattern(String.raw`(?:docker|podman)[ -](?:buildx?|compose)|bazel(?:isk)?|nix`);
const INSTALLS_PYTHON = programPattern('(?:pip3?|poetry|pipenv|pdm) (?:install|sync)|uv (?:sync|run)');
const COMPOSE_FILE = /compose[^/]*\.ya?ml$|(^|\/)\.env$/;

/** @param prepare the expanded command of --prepare */
export function planManifests(
  files: TrackedFiles,
  measured: readonly MeasuredPrograms[],
  prepare: string | undefined,
): ManifestPlan {
  const python: string[] = [];
  const unhonoured: UnhonouredFile[] = [];
  const warnings: string[] = [];
  for (const ecosystem of ECOSYSTEMS) {
    const manifests = files.all.filter((path) => ecosystem.files.test(path));
    const isPrepared = prepare !== undefined && mayRun(prepare, ecosystem);
    const unused: string[] = [];
    for (const file of files.changed.filter((path) => ecosystem.files.test(path) && !isVendored(path, ecosystem, files))) {
      const near = measured.filter((programs) => isInScope(file, manifests, programs));
      const users = near.filter(({ runsIn, commands }) => runsIn === 'build' || mayRun(commands, ecosystem));
      const exposed = users.filter((programs) => !resolvesItself(programs, file, ecosystem, files));
      const inImage = exposed.some(({ runsIn }) => runsIn === 'image');
      // A `pip install` in --prepare would write into the environment that both sides share, so Python always gets its own.
      if (ecosystem === PYTHON && exposed.some(({ runsIn }) => runsIn === 'host')) python.push(file);
      if (isPrepared) continue;
      if (inImage) unhonoured.push({ file, reason: 'the compose file builds no image' });
      else if (exposed.length > 0 && ecosystem !== PYTHON)
        unhonoured.push({ file, reason: `the gate does not install packages for ${ecosystem.name}` });
      else if (near.length > 0 && users.length === 0) unused.push(file);
    }
    if (unused.length > 0)
      warnings.push(
        `${unused[0]} differs, but nothing that is measured seems to use ${ecosystem.name}. If something does, install its packages with --prepare.`,
      );
  }
  return { python, unhonoured, warnings };
}

function isVendored(file: string, { vendorFolder }: Ecosystem, { all }: TrackedFiles): boolean {
  return vendorFolder !== undefined && all.some((path) => path.startsWith(`${join(dirname(file), vendorFolder)}/`));
}

/** Returns the folder whose code a manifest describes. */
export function findOwner(file: string): string {
  return dirname(file.replace(/(^|\/)(requirements|gradle)\/.*/, '$1$2'));
}

/**
 * A manifest counts if it lies in or above a folder in which a program starts, or in a folder that a command names. If commands
 * name no such folder, all manifests below count too.
 */
function isInScope(file: string, manifests: readonly string[], { commands, folders }: MeasuredPrograms): boolean {
  const words = commands.split(/[ =]/).map((word) => word.replace(/^\.\//, ''));
  const isNamed = (path: string): boolean =>
    folders.some((folder) => {
      const way = relative(folder, findOwner(path));
      return way !== '' && words.some((word) => `${word}/`.startsWith(`${way}/`));
    });
  if (AUXILIARY.test(basename(file))) return false;
  if (isNamed(file) || folders.some((folder) => isWithin(findOwner(file), folder))) return true;
  // Benchmarks may have a manifest of their own, and still run the code of another folder.
  const namesAnother = manifests.some((path) => !/bench|perf|test/.test(dirname(path)) && isNamed(path));
  return !namesAnother && folders.some((folder) => isWithin(folder, file) && !AUXILIARY.test(relative(folder, file)));
}

function resolvesItself(
  { commands, runsIn, scenario }: MeasuredPrograms,
  file: string,
  ecosystem: Ecosystem,
  files: TrackedFiles,
): boolean {
  // A scenario may start only its database with Docker, beside a service on this machine.
  const isBuilt = BUILDS_FROM_SOURCE.test(commands) && (scenario === undefined || !ecosystem.runs.test(commands));
  if (runsIn === 'build' || isBuilt || ecosystem.resolves.test(commands)) return true;
  // A changed compose file may name another image for each side.
  if (runsIn === 'image')
    return files.changed.some((path) => COMPOSE_FILE.test(path)) || (ecosystem === PYTHON && INSTALLS_PYTHON.test(commands));
  const syncsProject = /\buv run\b/.test(commands) && !/--(no-sync|active|no-project)\b/.test(commands);
  return syncsProject && ['uv.lock', 'pyproject.toml'].includes(basename(file));
}
