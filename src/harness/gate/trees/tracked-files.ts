// Lists the files of two trees as git has them, without what an install or a build adds.

import { runInTree } from './run-in-tree.ts';

export interface TrackedFiles {
  /** The paths of either tree, relative to its root. */
  readonly all: readonly string[];
  readonly changed: readonly string[];
}

export async function compareTrackedFiles(base: string, head: string, signal: AbortSignal): Promise<TrackedFiles> {
  const [before, after] = [await readHashes(base, signal), await readHashes(head, signal)];
  const all = [...new Set([...before.keys(), ...after.keys()])];
  return { all, changed: all.filter((path) => before.get(path) !== after.get(path)) };
}

async function readHashes(tree: string, signal: AbortSignal): Promise<Map<string, string>> {
  const listed = await runInTree('git', ['ls-files', '--stage', '-z'], { cwd: tree, signal });
  return new Map([...listed.matchAll(/\d+ (\w+) \d\t([^\0]+)/g)].map(([, hash = '', path = '']) => [path, hash]));
}
