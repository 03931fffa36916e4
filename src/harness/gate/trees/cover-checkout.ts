// Keeps the programs that the gate times itself, which are microbenchmarks and the members of `processes()`, from changing the
// user's checkout, the active Python environment and the other tree. They use this machine's network, so they get no whole sandbox.

import { cpSync, lstatSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname } from 'node:path';
import { attempt } from '../../../runtime/attempt.ts';
import { discardFolder } from '../../../runtime/clean-up.ts';
import { isWithin, realPath } from '../../../runtime/real-path.ts';
import { confineTree } from '../../../runtime/tree-path.ts';
import { type FileChange, FileView } from '../../systems/sandbox/files/file-view.ts';
import {
  dropCovered,
  listLinkedPaths,
  listPythonEnvironments,
  listSharedPaths,
} from '../../systems/sandbox/files/project-folders.ts';
import { isFolder } from '../../systems/sandbox/files/layers.ts';
import { HolderError } from '../../systems/sandbox/holder.ts';
import { findMountProblem, noteGaps } from '../../systems/sandbox/machine-support.ts';
import { findTreeSandbox, type TreeSandboxOptions } from '../../systems/sandbox/tree-sandbox.ts';

/** Gives each tree overlays of those folders, which `commandInTree` enters. They have the private writes of its build. */
export async function coverCheckout(
  trees: readonly string[],
  { checkout, clock, signal, onNote }: Pick<TreeSandboxOptions, 'checkout' | 'clock' | 'signal' | 'onNote'>,
  cleanup: AsyncDisposableStack,
): Promise<void> {
  if (findMountProblem() !== undefined) return;
  const ofUser = [checkout, ...listLinkedPaths(checkout).filter(isFolder), ...listPythonEnvironments()];
  try {
    for (const tree of trees) {
      const owned = [...ofUser, ...trees.filter((other) => other !== tree)];
      const { lent = [], inherited = [] } = Object.groupBy(findTreeSandbox(tree)?.builtChanges ?? [], ({ path }) =>
        isWithin(realPath(tmpdir()), path) && !owned.some((folder) => isWithin(folder, path)) ? 'lent' : 'inherited',
      );
      const covered = dropCovered([...owned, ...inherited.map(({ path }) => dirname(path))]);
      const folders = { covered, kept: listSharedPaths(covered), project: [checkout] };
      const view = cleanup.use(
        await FileView.open({ ...folders, hidesSockets: false, skipsSync: true, namespaces: [], clock, signal }),
      );
      view.inherit(inherited);
      lendTemporaryFiles(lent, cleanup);
      cleanup.use(confineTree(tree, (folder) => view.holder.enter(folder)));
    }
  } catch (error) {
    if (!(error instanceof HolderError)) throw error;
    noteGaps({ files: error.message }, onNote);
  }
}

/** These programs share the temporary folder with the gate. So the files that a build has added there exist until the gate ends. */
function lendTemporaryFiles(changes: readonly FileChange[], cleanup: AsyncDisposableStack): void {
  for (const { path, written } of changes) {
    if (written === undefined || lstatSync(path, { throwIfNoEntry: false }) !== undefined) continue;
    cleanup.defer(() => discardFolder(path));
    attempt(() => cpSync(written, path, { recursive: true, verbatimSymlinks: true, preserveTimestamps: true }));
  }
}
