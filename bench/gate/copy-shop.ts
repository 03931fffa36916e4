// The shops of the benchmarks take their database clients from the examples, so that their images need no registry.

import { cpSync, globSync } from 'node:fs';
import { join } from 'node:path';
import { makeTemporaryFolder } from '../../src/runtime/temporary-folder.ts';

const PACKAGES = join(import.meta.dirname, '../../examples/node_modules');
export const POSTGRES_CLIENT = '{pg*,postgres-*,split2,xtend}';

/** Copies a shop into a new temporary folder, with the packages that match the patterns in `vendor`. Returns the copy. */
export function copyShop(source: string, patterns: readonly string[]): string {
  const folder = join(makeTemporaryFolder('bench'), 'shop');
  cpSync(source, folder, { recursive: true });
  const packages = globSync(patterns, { cwd: PACKAGES });
  if (packages.length === 0) throw new Error('the shop needs the packages of the examples: run `npm ci --prefix examples`');
  for (const name of packages) cpSync(join(PACKAGES, name), join(folder, 'vendor', name), { recursive: true });
  return folder;
}
