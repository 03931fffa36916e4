import { rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { abandonedFolders, makeTemporaryFolder } from '../../runtime/temporary-folder.ts';
import { discardFolder } from '../../runtime/clean-up.ts';

const COMPILE_CACHE = 'NODE_COMPILE_CACHE';

/**
 * Variables with which git tells a hook its repository. They must be unset, because a gate runs git in several repositories and
 * worktrees.
 */
const OF_ONE_REPOSITORY = ['GIT_DIR', 'GIT_WORK_TREE', 'GIT_INDEX_FILE', 'GIT_PREFIX', 'GIT_COMMON_DIR'];

/**
 * Creates the gate's temporary folder, which `cleanup` removes. Node's compile cache is moved there too: in the default cache,
 * each gate would leave megabytes, and HEAD would start with a warmer cache than BASE.
 */
export async function makeGateFolder(cleanup: AsyncDisposableStack): Promise<string> {
  await removeAbandoned();
  for (const name of OF_ONE_REPOSITORY) delete process.env[name];
  const folder = makeTemporaryFolder('gate');
  cleanup.defer(() => discardFolder(folder));
  const usual = process.env[COMPILE_CACHE];
  process.env[COMPILE_CACHE] = join(folder, 'compile-cache');
  cleanup.defer(() => {
    if (usual === undefined) delete process.env[COMPILE_CACHE];
    else process.env[COMPILE_CACHE] = usual;
  });
  return folder;
}

async function removeAbandoned(): Promise<void> {
  const folders = abandonedFolders().filter((folder) => basename(folder).startsWith('windtunnel-gate-'));
  await Promise.allSettled(folders.map((folder) => rm(folder, { recursive: true, force: true })));
}
