// Checks whether the installed packages are those of pnpm-lock.yaml.

import { join } from 'node:path';
import { manifestOf, readOptionalFile } from './manifests.ts';

interface Importer {
  readonly [field: string]: Readonly<Record<string, { readonly specifier?: string }>> | undefined;
}

const FIELDS = ['dependencies', 'devDependencies', 'optionalDependencies'];

/** pnpm keeps a copy of the lock file from which it has installed. A workspace, which may copy its own packages, never matches. */
export async function pnpmHasInstalled(folder: string): Promise<boolean> {
  const wanted = await readOptionalFile(join(folder, 'pnpm-lock.yaml'));
  if (!wanted || wanted !== (await readOptionalFile(join(folder, 'node_modules/.pnpm/lock.yaml')))) return false;
  const { parseAllDocuments } = await import('yaml');
  // The projects come before the packages, which would take long to parse.
  const [document] = parseAllDocuments(wanted.split(/^packages:/m, 1).join(''));
  const lock = (document?.toJS() ?? {}) as Importer & { importers?: Record<string, Importer> };
  const [own, ...others] = Object.values(lock.importers ?? { '.': lock });
  const manifest = await manifestOf(folder);
  const isUpToDate = (field: string): boolean =>
    Object.entries(manifest[field] ?? {}).every(
      ([name, range]) => own?.[field]?.[name]?.specifier === range && !/^(file|link):/.test(String(range)),
    );
  return others.length === 0 && FIELDS.every(isUpToDate);
}
