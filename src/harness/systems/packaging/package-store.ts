// The layout of packages in an image. Each lies in a folder of its own, beside links to exactly the
// packages that it had where it was installed. So every version stays with its importer, whether
// npm, pnpm or Yarn has laid them out.
//
//   node_modules/pg                                           link to the next line
//   node_modules/.windtunnel/pg@8.1.0/node_modules/pg         its files
//   node_modules/.windtunnel/pg@8.1.0/node_modules/pg-pool    link to that dependency

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { dependenciesOf, findPackage, foldersUp, type InstalledPackage, packageAt } from './installed-packages.ts';

const STORE = '.windtunnel';

export interface StoredPackage extends InstalledPackage {
  /** The package's folder in the image, relative to the root. */
  readonly place: string;
}

export class PackageStore {
  /** Targets of links, by their paths. Both are relative to the root of the image. */
  readonly links = new Map<string, string>();
  /** The stored packages, by their folders on this machine. */
  readonly #stored = new Map<string, StoredPackage>();
  readonly #places = new Set<string>();

  /** @param first a package that already has its folder in the image: Windtunnel itself */
  constructor(first: StoredPackage) {
    this.#stored.set(first.folder, first);
  }

  /**
   * Adds packages and all their dependencies. A package that is already stored is shared, so a module that was one instance on
   * this machine is also one in the image.
   * @param nodeModules folder in the image
   * @returns the packages that were new
   * @throws PackagingError
   */
  add(wanted: readonly InstalledPackage[], nodeModules: string): StoredPackage[] {
    const added: StoredPackage[] = [];
    const placeOf = (found: InstalledPackage): string => {
      const stored = this.#stored.get(found.folder) ?? { ...found, place: this.#newPlace(found, nodeModules) };
      if (!this.#stored.has(found.folder)) added.push(stored);
      this.#stored.set(found.folder, stored);
      // Dependencies get a top-level link too, because some packages import what they do not declare.
      const top = join(nodeModules, found.name);
      if (!this.links.has(top)) this.links.set(top, stored.place);
      return stored.place;
    };
    for (const found of wanted) placeOf(found);
    // `placeOf` appends to `added` during this loop, so transitive dependencies are visited too.
    for (const owner of added) {
      const beside = owner.place.slice(0, -owner.name.length);
      for (const found of dependenciesOf(owner).filter(({ folder }) => folder !== owner.folder)) {
        // A package may depend on another version of itself. That dependency cannot lie beside the package under the same name,
        // so it goes into the package's own node_modules.
        const path = found.name === owner.name ? join(owner.place, 'node_modules', found.name) : join(beside, found.name);
        this.links.set(path, placeOf(found));
      }
    }
    return added;
  }

  /** Returns an unused folder for a package. One version may need several, if it is installed with different dependencies. */
  #newPlace({ name, version }: InstalledPackage, nodeModules: string): string {
    for (let copy = 1; ; copy++) {
      const place = placeIn(nodeModules, name, copy === 1 ? version : `${version}_${copy}`);
      if (this.#places.has(place)) continue;
      this.#places.add(place);
      return place;
    }
  }
}

function placeIn(nodeModules: string, name: string, version: string): string {
  return join(nodeModules, STORE, `${name}@${version}`.replaceAll('/', '+'), 'node_modules', name);
}

/** Whether `folder` is the working directory of an image. */
export function hasStore(folder: string): boolean {
  return existsSync(join(folder, 'node_modules', STORE));
}

/**
 * Finds a package from `folder`, in an image or a project. Prefers the given version.
 * @throws PackagingError
 */
export function findVersion(name: string, version: string, folder: string): InstalledPackage | undefined {
  // The scenarios' packages are at the root of an image, above Windtunnel's own.
  const stores = foldersUp(folder).filter(hasStore).toReversed();
  const places = stores.flatMap((each) => [placeIn(join(each, 'node_modules'), name, version), join(each, 'node_modules', name)]);
  const stored = places.filter((place) => existsSync(place)).map((place) => packageAt(place, name));
  return stored.find((each) => each.version === version) ?? stored[0] ?? findPackage(name, folder);
}
