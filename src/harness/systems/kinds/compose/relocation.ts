// Points a compose project at another copy of its repository, such as the checkout of another commit.

import { existsSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { hasComposeFiles, type ValidComposeFile } from './options.ts';

/** See `SystemKind.relocate`. */
export function relocateProject(system: ValidComposeFile, folder: string, findCopy: (path: string) => string): ValidComposeFile {
  const app = system.app && { ...system.app, cwd: findCopy(resolve(folder, system.app.cwd)) };
  if (!hasComposeFiles(system)) return { ...system, app };
  const originals = [system.file].flat().map((file) => resolve(folder, file));
  const copies = originals.map(findCopy);
  // Most projects do not commit their .env, so the copy may need the original's.
  const dotEnv = [copies, originals]
    .map(([first = folder]) => join(statSync(first).isDirectory() ? first : dirname(first), '.env'))
    .find(existsSync);
  const envFile = system.envFile === undefined ? dotEnv : resolve(folder, system.envFile);
  return { ...system, file: copies, ...(app && { app }), ...(envFile !== undefined && { envFile }) };
}
