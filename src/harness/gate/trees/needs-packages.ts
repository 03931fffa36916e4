// Decides whether the trees need node_modules. Images that install their own packages do not, and neither does a
// server in another language whose package.json is for its front end.

import { existsSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { isWithin, realPath } from '../../../runtime/real-path.ts';
import { filesOfScript } from '../../scenario/discover.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { systemKind } from '../../systems/registry.ts';
import { manifestsBelow } from './manifests.ts';
import { compareTrackedFiles } from './tracked-files.ts';
import { listMeasuredPrograms, type Measured, measuresOnlyScenarios } from './measured-programs.ts';
import { mayRunJavaScript } from './packages/ecosystems.ts';

interface PackageUsers extends Measured {
  readonly prepare: string | undefined;
  readonly head: string | undefined;
  readonly signal: AbortSignal;
}

interface TreeFolders {
  readonly checkout: string;
  readonly base: { readonly folder: string; readonly project: string };
  readonly head: { readonly folder: string; readonly project: string };
}

/** Asks the user's checkout, because only there can a wildcard of a Dockerfile match installed packages. */
export async function needsNodePackages(users: PackageUsers, { checkout, base, head }: TreeFolders): Promise<boolean> {
  const { scenarios = [], prepare, head: headRef, signal } = users;
  if (!measuresOnlyScenarios(users) || prepare !== undefined || headRef !== undefined) return true;
  // The checkout says nothing about a BASE that is built or mounted in another way.
  const { changed } = await compareTrackedFiles(base.folder, head.folder, signal);
  if (changed.some((path) => /docker|containerfile|compose/i.test(path))) return true;
  const toInstalled = (place: string): string => join(checkout, place, 'node_modules');
  const folders = (await manifestsBelow(head.folder, signal))
    .filter((place) => isWithin(join(head.folder, place), head.project) || existsSync(toInstalled(place)))
    .map(toInstalled);
  // A server in another language may still read packages, such as styles. The user has then installed them.
  const mayHostUsePackages = (scenario: ValidScenario): boolean =>
    folders.some((folder) => existsSync(folder)) ||
    [base, head].some((tree) => {
      const [programs] = listMeasuredPrograms({ scenarios: [scenario] }, { checkout, head: tree });
      return programs?.runsIn !== 'host' || [programs.commands, programs.setup ?? []].flat().some(mayRunJavaScript);
    });
  for (const scenario of scenarios) {
    const { system, module } = scenario;
    // Each tree's own scenario file is imported, with its packages.
    if (module === undefined || isWithin(checkout, realPath(scenario.basedOn ?? module))) return true;
    const inputs = systemKind(system).describeInputs?.(system, dirname(module), checkout);
    if (inputs === undefined ? mayHostUsePackages(scenario) : folders.some(inputs.uses)) return true;
    if ((await filesOfScript(scenario)).some((path) => path.split(sep).includes('node_modules'))) return true;
  }
  return false;
}
