// Decides which files of a history a figure may depend on, so that the search can skip the commits that change none of them.

import { basename } from 'node:path';
import { isSourcePath } from '../trees/affected.ts';

/** Matches the files that decide which packages are installed. */
const MANIFEST = /^(package\.json|package-lock\.json|npm-shrinkwrap\.json|yarn\.lock|pnpm-.*\.yaml|bun\.lockb?|\.npmrc)$/;

export interface PathUse {
  /** The paths that differ between the two ends, and that the benchmark's trial runs have used. Undefined without such runs. */
  readonly used: readonly string[] | undefined;
  /** The paths that git has in either end. */
  readonly tracked: ReadonlySet<string>;
}

export function makePathFilter({ used, tracked }: PathUse): (path: string) => boolean {
  if (used === undefined) return isSourcePath;
  const own = used.filter((path) => !path.split('/').includes('node_modules'));
  // Any source file may go into a file that a build writes.
  if (own.some((path) => !tracked.has(path))) return (path) => isSourcePath(path) || own.includes(path);
  const usesPackages = own.length < used.length;
  return (path) => {
    if (own.includes(path)) return true;
    if (MANIFEST.test(basename(path))) return usesPackages;
    // No trial run has seen a file that exists only between the ends, such as a module that was renamed twice.
    return !tracked.has(path) && isSourcePath(path);
  };
}
