// Checks out a commit or the working tree, submodules included, into a folder of its own.

import { existsSync } from 'node:fs';
import { cp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { isAbandoned } from '../../../runtime/temporary-folder.ts';
import { discardFolder } from '../../../runtime/clean-up.ts';
import { runInTree, TreeError, type TreeProgramOptions } from './run-in-tree.ts';

export interface CheckOut {
  /** Root of the source checkout, which is not modified. */
  readonly repository: string;
  readonly tree: string;
  readonly commit: string;
  readonly withChanges: boolean;
  readonly signal: AbortSignal;
}

/** Git options that disable the repository's hooks, which must not run for temporary trees. */
const GIT = ['-c', 'core.hooksPath=/dev/null', '-c', 'advice.detachedHead=false'];

/** Pathspec that excludes the result folders of runs and gates. */
export const RESULTS = ':(exclude,glob)**/????????T??????Z-*/**';

/**
 * Checks out the tree, and resolves with whether it has uncommitted changes. `cleanup` removes it.
 * @throws TreeError
 */
export async function checkOut(what: CheckOut, cleanup: AsyncDisposableStack): Promise<boolean> {
  const { repository, tree, commit, withChanges, signal } = what;
  const inRepository = { cwd: repository, signal };
  await removeAbandoned(repository, signal);
  const committed = await ask(['rev-parse', `${commit}^{tree}`], inRepository);
  const content = withChanges ? await snapshot(what) : committed;
  await runInTree('git', [...GIT, 'worktree', 'add', '--detach', '--no-checkout', '--quiet', tree, commit], inRepository);
  cleanup.defer(() => removeTree(repository, tree));
  await runInTree('git', [...GIT, 'read-tree', '--reset', '-u', content], { cwd: tree, signal });
  let isChanged = content !== committed;
  for (const submodule of await submodulesOf(content, tree, signal)) {
    const own = join(repository, submodule.path);
    // Skip a submodule that is not initialised in the user's checkout: the project evidently does not need it.
    if (!existsSync(join(own, '.git'))) continue;
    await fetchMissing(own, submodule.commit, signal);
    const place = { repository: own, tree: join(tree, submodule.path), commit: submodule.commit };
    if (await checkOut({ ...what, ...place }, cleanup)) isChanged = true;
  }
  return isChanged;
}

/** Removes a worktree, including the partial one that git leaves when a second Ctrl-C kills it. */
async function removeTree(repository: string, tree: string): Promise<void> {
  const remove = () => runInTree('git', ['worktree', 'remove', '--force', tree], { cwd: repository });
  await remove().catch(async () => {
    await discardFolder(tree);
    await remove();
  });
}

/**
 * Removes the git worktrees that were left behind by gates whose process was killed. Other missing worktrees are kept: their disk
 * may only be unmounted.
 */
async function removeAbandoned(repository: string, signal: AbortSignal): Promise<void> {
  const listed = await ask(['worktree', 'list', '--porcelain'], { cwd: repository, signal });
  for (const [, tree = ''] of listed.matchAll(/^worktree (.*)$/gm))
    if (tree.split(/[\\/]/).some(isAbandoned) && !existsSync(tree))
      await runInTree('git', ['worktree', 'remove', '--force', tree], { cwd: repository, signal });
}

/** Writes the working tree, new files included, as a git tree object. The index stays as it is. */
async function snapshot({ repository, tree, signal }: CheckOut): Promise<string> {
  const index = `${tree}.index`;
  const usual = await ask(['rev-parse', '--path-format=absolute', '--git-path', 'index'], { cwd: repository, signal });
  // With a copy of the index, git need not read unchanged files. The copy must keep its timestamp: git rereads any file that is
  // not older than the index, because that file may have changed unnoticed.
  await cp(usual, index, { preserveTimestamps: true }).catch(() => {});
  const options = { cwd: repository, signal, environment: { GIT_INDEX_FILE: index } };
  try {
    await runInTree('git', [...GIT, 'add', '--all', '--', '.', RESULTS], options);
    return await ask(['write-tree'], options);
  } finally {
    await rm(index, { force: true });
  }
}

async function submodulesOf(content: string, tree: string, signal: AbortSignal) {
  if (!existsSync(join(tree, '.gitmodules'))) return [];
  const listed = await ask(['ls-tree', '-r', '-z', '--full-tree', content], { cwd: tree, signal });
  return [...listed.matchAll(/(?:^|\0)160000 commit (\w+)\t([^\0]+)/g)].map(([, commit = '', path = '']) => ({ commit, path }));
}

/** Fetches a submodule's commit if it is missing: a CI clone has only the commit that HEAD refers to. */
async function fetchMissing(submodule: string, commit: string, signal: AbortSignal): Promise<void> {
  const options = { cwd: submodule, signal };
  const has = await ask(['cat-file', '-e', commit], options).catch(() => undefined);
  signal.throwIfAborted();
  if (has !== undefined) return;
  const isShallow = (await ask(['rev-parse', '--is-shallow-repository'], options)) === 'true';
  const depth = isShallow ? ['--depth', '1'] : [];
  await ask(['fetch', '--quiet', '--no-write-fetch-head', ...depth, 'origin', commit], options).catch((error: unknown) => {
    signal.throwIfAborted();
    throw new TreeError(`the submodule ${submodule} has no commit ${commit}, and cannot fetch it: ${(error as Error).message}`, {
      cause: error,
    });
  });
}

async function ask(args: readonly string[], options: TreeProgramOptions): Promise<string> {
  return (await runInTree('git', args, options)).trim();
}
