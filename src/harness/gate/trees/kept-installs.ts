// Keeps the packages that a gate installed, for the other side and for later gates. They lie in the repository's .git folder, so
// they belong to one user and disappear with the repository.

import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, rename, rm, stat, utimes } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { systemClock } from '../../../runtime/clock.ts';
import { runInTree } from './run-in-tree.ts';

/** Enough for both sides of two branches. */
const MAX_KEPT = 4;

/** Returns the folder for the install that has these inputs. It need not exist. */
export async function keptInstallPath(checkout: string, inputs: unknown, signal: AbortSignal): Promise<string> {
  const git = await runInTree('git', ['rev-parse', '--path-format=absolute', '--git-common-dir'], { cwd: checkout, signal });
  // Native addons are built for one platform and one version of Node.
  const key = JSON.stringify([inputs, process.platform, process.arch, process.version]);
  return join(git.trim(), 'windtunnel', 'installs', createHash('sha256').update(key).digest('hex').slice(0, 32));
}

/** Whether the install was kept. Marks it as used, so that it is the last to be removed. */
export async function useKeptInstall(path: string): Promise<boolean> {
  const now = new Date(systemClock.wallTime());
  await utimes(path, now, now).catch(() => {});
  return existsSync(path);
}

/**
 * Keeps an install, and removes those that were used longest ago. A failure is ignored, because it only costs a later install.
 * @param copyTo copies the packages into a folder
 */
export async function keepInstall(path: string, copyTo: (folder: string) => Promise<void>): Promise<void> {
  const all = dirname(path);
  let partial: string | undefined;
  try {
    await mkdir(all, { recursive: true });
    partial = await mkdtemp(`${path}-`);
    await copyTo(partial);
    // Other gates see the install only when it is whole.
    await rename(partial, path);
    const kept = await Promise.all(
      (await readdir(all)).map(async (name) => ({ name, ms: (await stat(join(all, name))).mtimeMs })),
    );
    for (const { name } of kept.sort((a, b) => b.ms - a.ms).slice(MAX_KEPT)) {
      partial = join(all, `${name}-old`);
      await rename(join(all, name), partial);
      await rm(partial, { recursive: true, force: true });
    }
  } catch {
    if (partial !== undefined) await rm(partial, { recursive: true, force: true }).catch(() => {});
  }
}
