// Runs a function of another file in a mount namespace of its own, and returns its result.

import { execFile, spawnSync } from 'node:child_process';
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';
import { probeDevice } from '../probe.ts';
import { type DiskOptions, SimulatedDisk } from '../simulated-disk.ts';

export const isRoot = process.getuid?.() === 0;
// The pid namespace ends whatever a failed test leaves behind.
const UNSHARE = [...(isRoot ? [] : ['-Uc', '--keep-caps']), '-mpf', '--mount-proc', '--kill-child'];

/** Says loudly why tests are skipped. */
export function canMount(...programs: string[]): boolean {
  const missing = programs.find((program) => spawnSync('sh', ['-c', 'command -v "$0"', program]).status !== 0);
  const reason =
    probeDevice()?.problem ??
    (spawnSync('unshare', [...UNSHARE, 'true']).status === 0 ? undefined : 'unshare fails') ??
    (missing && `${missing} is not installed`);
  if (reason) process.stderr.write(`SKIPPED: tests of the simulated disk, because ${reason}\n`);
  return !reason;
}

type Trial<F> = F extends (folder: string, ...rest: infer Rest) => infer Result ? { rest: Rest; result: Awaited<Result> } : never;
type Caller<Module> = <Name extends keyof Module & string>(
  name: Name,
  ...rest: Trial<Module[Name]>['rest']
) => Promise<Trial<Module[Name]>['result']>;

/** Each function receives an empty folder first. @param more further flags of unshare. */
export function inside<Module>(module: URL, more: readonly string[] = []): Caller<Module> {
  return async (name, ...rest) => {
    const folder = makeTemporaryFolder('disk-test');
    try {
      const args = [process.execPath, fileURLToPath(import.meta.url), module.href, name, JSON.stringify([folder, ...rest])];
      const options = { timeout: 110_000, killSignal: 'SIGKILL', maxBuffer: 2 ** 26 } as const;
      return JSON.parse((await promisify(execFile)('unshare', [...UNSHARE, ...more, ...args], options)).stdout);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  };
}

export async function mountAt(parent: string, name: string, options: Partial<DiskOptions> = {}) {
  const folder = join(parent, name);
  mkdirSync(folder, { recursive: true });
  const disk = await SimulatedDisk.mount({
    folder,
    onFailure(error) {
      throw error;
    },
    ...options,
  });
  return { folder, disk };
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const [module = '', name = '', values = ''] = process.argv.slice(2);
  void import(module)
    .then((trials) => trials[name](...JSON.parse(values)))
    .then((result) => process.stdout.write(JSON.stringify(result), () => process.exit(0)));
}
