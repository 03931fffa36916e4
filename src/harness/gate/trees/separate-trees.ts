// Keeps the programs of each tree from changing the user's checkout, the active Python environment and the other tree.

import { commandInTree, confineTree } from '../../../runtime/tree-path.ts';
import { MountError, mountOverlays } from '../../systems/files/mounts.ts';
import { listLinkedFolders, listPythonEnvironments } from '../../systems/files/project-folders.ts';

/**
 * Gives each tree overlays of those folders, which `commandInTree` enters.
 * @returns a note on what stays exposed, if this machine has no overlays
 */
export async function separateTrees(
  trees: readonly string[],
  checkout: string,
  cleanup: AsyncDisposableStack,
): Promise<string | undefined> {
  const environments = listPythonEnvironments();
  await using mounted = new AsyncDisposableStack();
  try {
    for (const tree of trees) {
      const folders = [checkout, ...listLinkedFolders(checkout), ...environments, ...trees.filter((other) => other !== tree)];
      const mounts = mounted.use(await mountOverlays({ folders, skipsSync: true }));
      mounted.use(confineTree(tree, mounts.enter));
    }
  } catch (error) {
    if (!(error instanceof MountError)) throw error;
    const python = environments.length === 0 ? '' : ', and both share your active Python environment';
    return `Each commit runs in its own folder, but a program that names your checkout by an absolute path can change it${python}. The gate cannot use overlays here: ${error.message}.`;
  }
  cleanup.use(mounted.move());
  return undefined;
}

/** Errors of programs that need other users than the one of a user namespace, or that rename a folder of an overlay. */
const NAMESPACE_ERROR = /\bsudo: |snap-confine|newuidmap|Bad owner|EXDEV|cross-device link/i;

/** Returns a further line for the error of a program that ran in `folder`, or ''. */
export function adviseOnOverlays(folder: string, output: string): string {
  if (commandInTree(folder, []).length === 0 || !NAMESPACE_ERROR.test(output)) return '';
  return '\nThe overlay that protects your checkout may be the cause. To run without it, set WINDTUNNEL_MOUNTS=off.';
}
