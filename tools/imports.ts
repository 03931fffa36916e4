// Reads the references between the repository's files from their text. Paths are relative to the root of the repository.

import { dirname, join } from 'node:path';

/** Finds imports, exports, and the programs and workers that a file names. */
export function findImports(file: string, text: string): string[] {
  const specifiers = [
    ...text.matchAll(/^(?:import|export)\b[^;'"]*?from\s+['"](\.[^'"]+)['"]/gms),
    ...text.matchAll(/^import\s+['"](\.[^'"]+)['"]/gm),
    ...text.matchAll(/\bimport\(\s*['"](\.[^'"]+)['"]\s*\)/g),
    ...text.matchAll(/new URL\(\s*['"](\.[^'"]+\.ts)['"]\s*,\s*import\.meta\.url/g),
  ].map((match) => match[1] as string);
  const programs = findPackageFiles(text).filter((path) => path.endsWith('.ts'));
  return [...specifiers.map((specifier) => join(dirname(file), specifier)), ...programs];
}

/** Finds the files that a text names with `sourceUrl` or `sourcePath`. */
export function findPackageFiles(text: string): string[] {
  return [...text.matchAll(/\bsource(?:Url|Path)\(\s*'([^']+)'/g)].map(([, path]) => `src/${path}`);
}
