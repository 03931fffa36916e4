// Finds the version of this package.

import { readFileSync } from 'node:fs';

export function version(): string {
  // package.json is two folders up from src/runtime, three from dist/src/runtime.
  for (const path of ['../../package.json', '../../../package.json']) {
    try {
      return (JSON.parse(readFileSync(new URL(path, import.meta.url), 'utf8')) as { version: string }).version;
    } catch {
      continue;
    }
  }
  return 'unknown';
}
