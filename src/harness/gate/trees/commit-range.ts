// Resolves a range such as 'v1.0..main', and lists its commits.

import type { Clock } from '../../../runtime/clock.ts';
import { UsageError } from '../../../runtime/exit-code.ts';
import { git } from '../../result/environment.ts';
import { commitOf } from './commits.ts';
import { runInTree, TreeError } from './run-in-tree.ts';

export interface RangeRefs {
  readonly from: string;
  readonly to: string;
}

export interface RangeCommit {
  readonly id: string;
  /** The first parent comes first. A parent may lie outside the range. */
  readonly parents: readonly string[];
  /** The first line of the message, as its author wrote it. */
  readonly subject: string;
}

export interface CommitRange {
  /** The top folder of the repository. */
  readonly root: string;
  readonly from: RangeCommit;
  readonly to: RangeCommit;
  /** The commits that `to` has and `from` lacks. Parents come before their children, so `to` is the last. */
  readonly commits: readonly RangeCommit[];
}

const UNSHALLOW = "run 'git fetch --unshallow' first (in GitHub Actions: fetch-depth: 0)";

/**
 * Splits 'A..B'. As in git, 'A..' ends at HEAD.
 * @param subject names the argument in errors: '--commits'
 * @throws UsageError
 */
export function parseRange(text: string, subject: string): RangeRefs {
  const [from = '', to, ...rest] = text.split('..');
  if (from === '' || to === undefined || to.startsWith('.') || rest.length > 0)
    throw new UsageError(`${subject} takes two commits with two dots between them, such as v1.0..main, not '${text}'`);
  return { from, to: to === '' ? 'HEAD' : to };
}

/** @throws TreeError if there is no repository, a ref is unknown, or `from` is not an ancestor of `to` */
export async function resolveRange(checkout: string, refs: RangeRefs, clock: Clock): Promise<CommitRange> {
  const name = `${refs.from}..${refs.to}`;
  const root = await git(checkout, clock, 'rev-parse', '--show-toplevel');
  if (root === undefined) throw new TreeError(`${checkout} is not a git checkout: use ${name} inside a repository`);
  const from = await commitOf(root, refs.from, undefined, clock);
  const to = await commitOf(root, refs.to, undefined, clock);
  if (from === to) throw new TreeError(`${name} has no commits, because both ends are ${from.slice(0, 7)}`);
  const shared = await git(root, clock, 'merge-base', from, to);
  const isShallow = (await git(root, clock, 'rev-parse', '--is-shallow-repository')) === 'true';
  const shallowError = new TreeError(`${root} is a shallow clone, which lacks commits of ${name}: ${UNSHALLOW}`);
  if (shared === undefined) throw isShallow ? shallowError : new TreeError(`${refs.from} and ${refs.to} have no common commit`);
  if (shared === to) throw new TreeError(`${refs.from} is newer than ${refs.to}: write ${refs.to}..${refs.from}`);
  if (shared !== from)
    throw new TreeError(
      `${refs.from} is not an ancestor of ${refs.to}. To begin at their last common commit, write ${shared.slice(0, 12)}..${refs.to}`,
    );
  const commits = await listCommitsBetween(root, from, to);
  // Git shows the commits at the edge of a shallow clone without parents.
  if (isShallow && commits.some(({ parents }) => parents.length === 0)) throw shallowError;
  return { root, from: await readCommit(root, from), to: await readCommit(root, to), commits };
}

/**
 * Returns the commits after `from` on one line of descent to `to`, oldest first. The line follows first parents, unless only
 * another parent descends from `from`. So a merged branch counts as one step.
 */
export function mainLine({ from, to, commits }: Omit<CommitRange, 'root'>): RangeCommit[] {
  const descendants = new Map<string, RangeCommit>();
  for (const commit of commits)
    if (commit.parents.some((id) => id === from.id || descendants.has(id))) descendants.set(commit.id, commit);
  const line: RangeCommit[] = [];
  let commit = descendants.get(to.id);
  while (commit !== undefined) {
    line.push(commit);
    const parent = commit.parents.find((id) => id === from.id || descendants.has(id));
    commit = parent === undefined ? undefined : descendants.get(parent);
  }
  return line.reverse();
}

/** Lists the commits that `to` has and `from` lacks, parents first. @throws TreeError */
export function listCommitsBetween(root: string, from: string, to: string): Promise<RangeCommit[]> {
  return listCommits(root, [`${from}..${to}`]);
}

/** @throws TreeError */
export async function readCommit(root: string, id: string): Promise<RangeCommit> {
  const [commit] = await listCommits(root, ['--max-count=1', id]);
  if (commit === undefined) throw new TreeError(`${root} has no commit ${id}`);
  return commit;
}

async function listCommits(root: string, selection: readonly string[]): Promise<RangeCommit[]> {
  const args = ['rev-list', '--topo-order', '--reverse', '--format=%P%x00%s%x00', ...selection, '--'];
  const listed = await runInTree('git', args, { cwd: root });
  return [...listed.matchAll(/commit (\w+)\n([\w ]*)\0([^\0]*)\0/g)].map(([, id = '', parents = '', subject = '']) => ({
    id,
    parents: parents === '' ? [] : parents.split(' '),
    subject,
  }));
}
