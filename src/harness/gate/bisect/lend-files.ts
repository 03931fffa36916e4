// Gives old commits the files that measure them. A benchmark is often written only after the slowdown was noticed.

import { existsSync, lstatSync } from 'node:fs';
import { cp } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { isWithin, realPath } from '../../../runtime/real-path.ts';
import { suiteFiles } from '../../benchmarks/micro/discover.ts';
import { RESULTS } from '../trees/check-out.ts';
import { runInTree, TreeError } from '../trees/run-in-tree.ts';

/** More untracked files are a data set or the output of a build, whose copies would slow down every comparison. */
const MAX_UNTRACKED = 5_000;

/** Paths from the root of the repository. */
export interface LentFiles {
  /** Benchmarks that replace a commit's own version, so that all commits do the same work. */
  readonly benchmarks: readonly string[];
  /** Files that git does not track and does not ignore. A commit that has such a file keeps its own. */
  readonly untracked: readonly string[];
}

export interface LendOptions {
  readonly root: string;
  /** The folder in which the command was started. */
  readonly checkout: string;
  readonly patterns: readonly string[] | undefined;
  /** Whether all benchmark files are lent, and not only those that `inGood` lacks. */
  readonly sharesSuites: boolean;
  readonly inGood: ReadonlySet<string>;
  readonly signal: AbortSignal;
}

/** @throws TreeError */
export async function chooseLentFiles(options: LendOptions): Promise<LentFiles> {
  const { root, checkout, patterns, sharesSuites, inGood, signal } = options;
  const listFiles = async (...flags: string[]): Promise<string[]> => {
    const args = ['ls-files', '-z', ...flags, '--', '.', RESULTS, ':(exclude,glob)**/node_modules/**'];
    const listed = await runInTree('git', args, { cwd: root, signal });
    return listed.split('\0').filter((path) => path !== '' && lstatSync(join(root, path), { throwIfNoEntry: false })?.isFile());
  };
  const untracked = await listFiles('--others', '--exclude-standard');
  if (untracked.length > MAX_UNTRACKED)
    throw new TreeError(
      `every commit gets the untracked files of ${root}, and there are more than ${MAX_UNTRACKED}, such as ${untracked.at(-1)}. List those that no benchmark needs in .gitignore`,
    );
  const suites = (await suiteFiles(checkout, patterns)).map((file) => relative(root, join(realPath(checkout), file)));
  const lent = suites.filter((path) => sharesSuites || !inGood.has(path));
  // A folder of benchmarks also has their helpers and data.
  const folders = lent.map(dirname).filter((folder) => /(^|\/)(bench|benchmarks?)$/.test(folder));
  const tracked = await listFiles('--cached');
  const helpers = tracked.filter(
    (path) => folders.some((folder) => isWithin(folder, path)) && (sharesSuites || !inGood.has(path)),
  );
  return { benchmarks: [...new Set([...lent, ...helpers])], untracked };
}

/** Copies the files from the working tree into the tree of a commit. */
export async function lendFiles({ benchmarks, untracked }: LentFiles, root: string, tree: string): Promise<void> {
  const missing = untracked.filter((path) => !existsSync(join(tree, path)));
  for (const path of new Set([...benchmarks, ...missing])) {
    const copy = join(tree, path);
    // An old commit may have a link in this place, which leads to the user's own files.
    if (isWithin(realPath(tree), realPath(copy))) await cp(join(root, path), copy, { dereference: true }).catch(keepOwn);
  }
}

/** A commit may have a file where the working tree has a folder, or the reverse. It then keeps its own. */
function keepOwn(error: NodeJS.ErrnoException): void {
  if (!/^(ENOTDIR|EEXIST|ERR_FS_CP_)/.test(error.code ?? '')) throw error;
}
