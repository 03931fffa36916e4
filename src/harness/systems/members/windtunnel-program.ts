import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { LaunchError } from '../running-system.ts';

/**
 * Returns the path of bin/windtunnel.js. It searches upwards, because src/ and dist/ have different depths.
 * @throws LaunchError
 */
export function windtunnelProgram(): string {
  let folder = dirname(fileURLToPath(import.meta.url));
  while (!existsSync(join(folder, 'bin', 'windtunnel.js'))) {
    const parent = dirname(folder);
    if (parent === folder) throw new LaunchError('bin/windtunnel.js is missing from this installation');
    folder = parent;
  }
  return join(folder, 'bin', 'windtunnel.js');
}
