// Finds the commits that --base and --head name.

import type { Clock } from '../../../runtime/clock.ts';
import { plural } from '../../../runtime/numbers.ts';
import { git } from '../../result/environment.ts';
import { TreeError } from './run-in-tree.ts';

export interface GatedCommits {
  readonly base: string;
  readonly head: string;
  /** Present if BASE has commits that HEAD lacks. */
  readonly warning?: string;
}

/**
 * @param baseRef as in `git checkout`, 'main...' is the merge base of main and HEAD, and 'A...B' that of A and B
 * @throws TreeError
 */
export async function findCommits(root: string, baseRef: string, headRef: string, clock: Clock): Promise<GatedCommits> {
  const [, left, right] = /^(.+?)\.{3}(.*)$/.exec(baseRef) ?? [];
  const named = await commitOf(root, left ?? baseRef, '--base', clock);
  const head = await commitOf(root, headRef, '--head', clock);
  const other = right ? await commitOf(root, right, '--base', clock) : head;
  const shared = await git(root, clock, 'merge-base', named, other);
  if (left !== undefined) {
    if (shared !== undefined) return { base: shared, head };
    throw new TreeError(
      `--base '${baseRef}': ${left} and ${right || headRef} have no common commit. In a shallow clone, run 'git fetch --unshallow' first (in GitHub Actions: fetch-depth: 0)`,
    );
  }
  // Without a common commit, as in a shallow clone, the number of commits between them is unknown.
  if (shared === undefined || shared === named) return { base: named, head };
  const ahead = plural(Number(await git(root, clock, 'rev-list', '--count', `${head}..${named}`)), 'commit');
  const warning = `${baseRef} is ahead of ${headRef} by ${ahead}, so an improvement there looks like a regression here. To judge only your own changes, use '--base ${baseRef}...'.`;
  return { base: named, head, warning };
}

/**
 * Returns the id of the commit that `ref` names.
 * @param flag the flag that had the ref, for errors. Undefined for an end of a range
 * @throws TreeError
 */
export async function commitOf(root: string, ref: string, flag: string | undefined, clock: Clock): Promise<string> {
  // Git would read a leading '-' as an option.
  const find = (name: string) => git(root, clock, 'rev-parse', '--verify', '--quiet', `${name}^{commit}`);
  const commit = ref.startsWith('-') ? undefined : await find(ref);
  if (commit !== undefined) return commit;
  const option = flag === undefined ? '' : `${flag} `;
  throw new TreeError(`${option}'${ref}' is not a commit of ${root}${await adviceFor(root, ref, option, find, clock)}`);
}

const MAX_BRANCHES = 8;

const UNSHALLOW_ADVICE = ", which is a shallow clone: run 'git fetch --unshallow' first (in GitHub Actions: fetch-depth: 0)";

async function describeBranches(root: string, clock: Clock): Promise<string> {
  const listed = await git(
    root,
    clock,
    'for-each-ref',
    '--sort=-committerdate',
    '--format=%(refname:lstrip=2)',
    'refs/heads',
    'refs/remotes',
  );
  const names = (listed ?? '').split('\n').filter((name) => name !== '' && !name.endsWith('/HEAD'));
  if (names.length === 0) return ". The repository has no branch: name a commit from 'git log'";
  const shown = names.slice(0, MAX_BRANCHES).join(', ');
  return names.length > MAX_BRANCHES
    ? `. The latest branches are: ${shown}. 'git branch --all' lists the rest`
    : `. The branches are: ${shown}`;
}

/** Returns advice on how to fetch the commit. Clones in CI often have one branch and one commit. */
async function adviceFor(
  root: string,
  ref: string,
  option: string,
  find: (ref: string) => Promise<string | undefined>,
  clock: Clock,
): Promise<string> {
  if ((await find(`origin/${ref}`)) !== undefined) return `; there is ${option}origin/${ref}`;
  if (ref === 'main' && (await find('master')) !== undefined) return `; there is ${option}master`;
  if ((await git(root, clock, 'rev-parse', '--is-shallow-repository')) !== 'true') return describeBranches(root, clock);
  // A range needs the commits between its ends too.
  if (option === '') return UNSHALLOW_ADVICE;
  if (/^[0-9a-f]{40}$/.test(ref)) return `, which is a shallow clone: run 'git fetch --depth 1 origin ${ref}' first`;
  const branch = /^(?:origin\/)?([\w./-]+)$/.exec(ref)?.[1];
  const isBranch = branch !== undefined && !/^([0-9a-f]{7,40}|HEAD)$/.test(branch);
  return isBranch
    ? `, which is a shallow clone: run 'git fetch --depth 1 origin ${branch}:refs/remotes/origin/${branch}', and use ${option}origin/${branch}`
    : UNSHALLOW_ADVICE;
}
