// Recognises a change that cannot reach the system, such as one to a README, so that the gate need not start anything.

import { basename, join } from 'node:path';
import { realPath } from '../../../../runtime/real-path.ts';
import { systemKind } from '../../../systems/registry.ts';
import { findChangedPaths } from '../../trees/changed-files.ts';
import { SIDES } from '../benchmarks/paired-round.ts';
import { measuresAll } from '../subject-group.ts';
import type { LoadContext } from './loads/count-load.ts';

/** Whether both sides provably run the same images, files and settings. */
export async function runsSameSystem(context: LoadContext): Promise<boolean> {
  const { sides, trees, signal, prepare } = context;
  // --prepare may build an image, or write outside the trees.
  if (measuresAll(context) || prepare !== undefined) return false;
  const [base, head] = SIDES.map((side) => {
    const root = realPath(trees[side].folder);
    const { system, systemFolder = root } = sides[side];
    const inputs = root === trees[side].folder ? systemKind(system).describeInputs?.(system, systemFolder, root) : undefined;
    return inputs && { ...inputs, root };
  });
  if (base === undefined || head === undefined || base.settings !== head.settings) return false;
  // A system that takes nothing from its commit is a mistake, which must not look like a proof.
  if (!head.uses(head.root)) return false;
  const changed = await findChangedPaths(base.root, head.root, new Set(), signal);
  // The entries of a folder are listed by themselves, and a worktree's .git only names that worktree.
  return changed
    .filter((each) => !(each.base?.isDirectory() && each.head?.isDirectory()) && basename(each.path) !== '.git')
    .every(
      (each) => each.head?.isSymbolicLink() !== true && [base, head].every(({ uses, root }) => !uses(join(root, each.path))),
    );
}
