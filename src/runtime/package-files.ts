// Knows where the package's files are, in a checkout and in an installation. The bundle moves other modules into shared
// files, so their own URLs say nothing. It keeps this module at its path, which therefore imports no other module of ours.

import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

/** Whether the sources are running, and not the bundle. */
export const IS_CHECKOUT: boolean = import.meta.url.endsWith('.ts');

/** The folder src/ of a checkout or dist/src/ of an installation, with a slash at its end. */
export const SOURCE_URL: string = new URL('..', import.meta.url).href;
export const SOURCE_FOLDER: string = fileURLToPath(SOURCE_URL);

/** The folder of package.json. */
export const PACKAGE_ROOT: string = IS_CHECKOUT ? dirname(SOURCE_FOLDER) : dirname(dirname(SOURCE_FOLDER));

/**
 * Returns the URL of a program, a thread's module or another file below src/.
 * @param path the path in a checkout, from src/. It must be a literal, because tools/bundle.js finds its entries by these calls.
 */
export function sourceUrl(path: string): URL {
  return new URL(IS_CHECKOUT ? path : path.replace(/\.ts$/, '.js'), SOURCE_URL);
}

/** Like `sourceUrl`, but returns a path. */
export function sourcePath(path: string): string {
  return fileURLToPath(sourceUrl(path));
}

/** Returns the URL of the simulation as separate modules, whose text a mutant can change. See tools/copy-simulation.js. */
export function unbundledSimulation(): string {
  return new URL(IS_CHECKOUT ? 'simulate/simulation.ts' : '../unbundled/src/simulate/simulation.js', SOURCE_URL).href;
}

/** Returns a folder that lies beside src/, both in a checkout and in dist/. */
export function packageFolder(name: 'bench' | 'scenarios' | 'dashboards'): string {
  return join(SOURCE_FOLDER, '..', name);
}

/** Returns the path of bin/windtunnel.js. */
export function windtunnelProgram(): string {
  return join(PACKAGE_ROOT, 'bin', 'windtunnel.js');
}

interface OwnManifest {
  readonly version: string;
  readonly exports: Readonly<Record<string, string | { readonly source: string; readonly default: string }>>;
}

function readManifest(): OwnManifest {
  return JSON.parse(readFileSync(join(PACKAGE_ROOT, 'package.json'), 'utf8')) as OwnManifest;
}

export function version(): string {
  return readManifest().version;
}

/** Returns the file behind an export such as './scenario', or undefined if there is no such export. */
export function exportedFile(subpath: string): string | undefined {
  const entry = readManifest().exports[subpath];
  if (entry === undefined) return undefined;
  return join(PACKAGE_ROOT, typeof entry === 'string' ? entry : entry[IS_CHECKOUT ? 'source' : 'default']);
}
