// Part of the script `build`: copies the modules of the simulation to dist/unbundled/, without their types. `simulate --mutant`
// changes the text of one module, and the bundle keeps neither the modules nor their text.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { transformSync } from 'amaro';

/** This module must stay at its own path, so the copies import that of the bundle. */
const PACKAGE_FILES = 'src/runtime/package-files.ts';

const builtPath = (file) => join(file === PACKAGE_FILES ? 'dist' : 'dist/unbundled', file.replace(/\.ts$/, '.js'));

const files = new Set(['src/simulate/simulation.ts']);
for (const file of files) {
  const folder = dirname(builtPath(file));
  const { code } = transformSync(readFileSync(file, 'utf8'), { mode: 'strip-only' });
  const linked = code.replaceAll(/(?<=\b(?:from |import[ (])')\.[^']+\.ts(?=')/g, (specifier) => {
    const imported = join(dirname(file), specifier);
    if (imported !== PACKAGE_FILES) files.add(imported);
    return `./${relative(folder, builtPath(imported))}`;
  });
  mkdirSync(folder, { recursive: true });
  writeFileSync(builtPath(file), linked);
}
