// The gate imports the scenario files of both commits into its own process, where no sandbox can hold them. So a file that the user
// does not have in the checkout is first imported in the sandbox of its commit.

import { existsSync, lstatSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { attempt } from '../../../runtime/attempt.ts';
import { sourcePath } from '../../../runtime/package-files.ts';
import { isWithin } from '../../../runtime/real-path.ts';
import { findMountProblem } from '../../systems/sandbox/machine-support.ts';
import { userImports } from '../../systems/packaging/user-imports.ts';
import type { Obstacle } from '../../systems/sandbox/obstacles.ts';
import { findTreeSandbox, type TreeSandbox } from '../../systems/sandbox/tree-sandbox.ts';
import { TreeError } from './run-in-tree.ts';
import type { Trees } from './trees.ts';

/** The modules that have passed their trial. */
const passed = new Set<string>();

/**
 * Call this before a module of a tree is imported.
 * @throws TreeError if the import would change a file of the user, or reach a server of this machine
 */
export async function tryModule(file: string, side: 'base' | 'head', trees: Trees): Promise<void> {
  const { folder } = trees[side];
  const sandbox = findTreeSandbox(folder);
  if (sandbox === undefined || findMountProblem() !== undefined) return;
  if (passed.has(file) || isInCheckout(file, folder, trees.checkout)) return;
  const before = await readOverwritten(sandbox);
  const command = [process.execPath, sourcePath('harness/gate/trees/try-module-program.ts'), file];
  // Node's own update of its cache would look like a change by the module.
  const environment = { ...process.env, NODE_DISABLE_COMPILE_CACHE: '1' };
  const { handle, obstacles } = await sandbox.start('benchmark', command, { folder, environment });
  await handle.ended;
  const changed = [...(await readOverwritten(sandbox))].filter(([path, timeMs]) => before.get(path) !== timeMs);
  const [first] = [...changed.map(([path]) => describeChange(path)), ...(await obstacles)];
  if (first === undefined) return void passed.add(file);
  const subject = `${relative(folder, file)} of ${side.toUpperCase()}`;
  throw new TreeError(`${subject} was not loaded, because in a trial in the sandbox it ${first.cause}. ${first.remedy}`);
}

/** Whether the checkout has the same module, with the same imports. The command has loaded that one already. */
function isInCheckout(file: string, tree: string, checkout: string): boolean {
  const modules = attempt(() => userImports([file]).modules);
  const isSame = (path: string): boolean =>
    attempt(() => readFileSync(path).equals(readFileSync(join(checkout, relative(tree, path))))) === true;
  return modules !== undefined && [file, ...modules].filter((path) => isWithin(tree, path)).every(isSame);
}

/** Returns the time of the latest private change of each file that the user has. It is 0 for a file that was removed. */
async function readOverwritten(sandbox: TreeSandbox): Promise<Map<string, number>> {
  const changes = (await sandbox.listChanges()).filter(({ path }) => existsSync(path));
  return new Map(changes.map(({ path, written }) => [path, written === undefined ? 0 : lstatSync(written).ctimeMs]));
}

function describeChange(path: string): Obstacle {
  return { cause: `changed ${path}`, remedy: `If it may do that, add --allow-outside ${path}` };
}
