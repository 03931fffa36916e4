// The library papaparse, from its own package.

import { createRequire } from 'node:module';
import type { Exports } from '../loading/instances.ts';

export function papaparse(): Exports {
  return { ...(createRequire(import.meta.url)('papaparse') as Exports) };
}
