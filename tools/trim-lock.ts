// Removes the fields of package-lock.json with which the user's own Node and npm would install an incomplete checkout. npm
// writes them again when it updates such a package. Then run:
//
//   npx --no-install node tools/trim-lock.ts

import { readFileSync, writeFileSync } from 'node:fs';

interface LockedPackage {
  dev?: boolean;
  optional?: boolean;
  bin?: Record<string, string>;
  engines?: Record<string, string>;
}

export function trimLock(text: string): string {
  const lock = JSON.parse(text) as { packages: Record<string, LockedPackage> };
  for (const [path, entry] of Object.entries(lock.packages)) {
    if (!path.startsWith('node_modules/') || entry.dev !== true || entry.optional !== true) continue;
    // npm 10 deletes the links of the packages that it skips, and the Node of every platform has the same link.
    if (entry.bin?.['node'] !== undefined) delete entry.bin;
    // npm skips an optional package that asks for a newer Node than npm runs on, although the pinned Node will load it.
    delete entry.engines;
  }
  return `${JSON.stringify(lock, null, 2)}\n`;
}

if (import.meta.main) {
  const file = new URL('../package-lock.json', import.meta.url);
  writeFileSync(file, trimLock(readFileSync(file, 'utf8')));
}
