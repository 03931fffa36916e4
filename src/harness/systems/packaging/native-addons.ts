// Packages go into an image as they were installed, so their native addons may be for another platform or Node version. The build
// runs bin/check-addons.js inside the image to test those addons.

import { join } from 'node:path';
import { dependenciesOf, filesOf, type InstalledPackage } from './installed-packages.ts';
import type { StoredPackage } from './package-store.ts';

/**
 * The Dockerfile's steps that try the addons. None if the packages are JavaScript alone.
 * @param wanted what scenarios import
 * @param stored those packages and their dependencies
 */
export function addonCheck(
  wanted: readonly (InstalledPackage & { readonly specifiers: readonly string[] })[],
  stored: readonly StoredPackage[],
): string[] {
  const natives = stored
    .map((each) => ({ ...each, addons: filesOf(each).filter((path) => path.endsWith('.node')) }))
    .filter(({ addons, manifest }) => addons.length > 0 || manifest.os !== undefined || manifest.cpu !== undefined);
  if (natives.length === 0) return [];
  const checks = wanted.flatMap((found) => {
    const [all, required] = [reachedFrom(found, false), reachedFrom(found, true)];
    if (!natives.some(({ folder }) => all.has(folder))) return [];
    const needed = natives.filter(({ folder, addons }) => required.has(folder) && addons.length > 0);
    return {
      name: found.name,
      folder: join('/', stored.find(({ folder }) => folder === found.folder)?.place ?? ''),
      specifiers: found.specifiers,
      addons: needed.map(({ place, addons }) => addons.map((path) => join('/', place, path))),
    };
  });
  return checks.map((check) => `RUN ${JSON.stringify(['node', '/app/bin/check-addons.js', JSON.stringify(check)])}`);
}

/** Returns the folders of a package and of its transitive dependencies. */
function reachedFrom(first: InstalledPackage, isRequiredOnly: boolean): Set<string> {
  const reached = new Map([[first.folder, first]]);
  for (const owner of reached.values()) {
    const { dependencies = {}, optionalDependencies = {} } = owner.manifest;
    const isRequired = (name: string) => Object.hasOwn(dependencies, name) && !Object.hasOwn(optionalDependencies, name);
    for (const found of dependenciesOf(owner)) if (!isRequiredOnly || isRequired(found.name)) reached.set(found.folder, found);
  }
  return new Set(reached.keys());
}
