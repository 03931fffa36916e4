// Asks git how the commits of recorded results are related.

import { ConfigurationError } from '../../../runtime/exit-code.ts';
import { runProgram } from '../../../runtime/program.ts';

/** Older commits are not read. Their results are ordered by time. */
const MAX_COMMITS = 200_000;
const GIT_TIMEOUT_MS = 60_000;

const MAIN_REFS = ['main', 'master', 'origin/HEAD', 'origin/main', 'origin/master'];

export interface CommitGraph {
  /** The parents of each commit. A commit comes after all its ancestors. */
  readonly parents: ReadonlyMap<string, readonly string[]>;
  /** The full hash of each recorded commit that git knows. Files of other runners may have short hashes. */
  readonly hashes: ReadonlyMap<string, string>;
  /** Candidates for the latest commit of the main branch. */
  readonly mainTips: readonly string[];
}

export const NO_COMMITS: CommitGraph = { parents: new Map(), hashes: new Map(), mainTips: [] };

/** Reads the commits and their ancestors. The graph is empty without git, or outside a repository. */
export async function readCommitGraph(folder: string, commits: readonly string[]): Promise<CommitGraph> {
  const recorded = [...new Set(commits)].filter((commit) => /^[0-9a-f]{7,64}$/.test(commit));
  const hashes = await resolveCommits(folder, recorded);
  if (hashes.size === 0) return NO_COMMITS;
  const named = await resolveCommits(folder, MAIN_REFS);
  const mainTips = [...(named.size > 0 ? named : await resolveCommits(folder, ['HEAD'])).values()];
  const args = ['rev-list', '--date-order', '--reverse', '--parents', `--max-count=${MAX_COMMITS}`, '--stdin'];
  const lines = await askGit(folder, args, [...hashes.values(), ...mainTips]).catch(() => []);
  const parents = new Map(lines.map((line) => line.split(' ')).map(([commit = '', ...own]) => [commit, own]));
  return { parents, hashes: new Map([...hashes].filter(([, hash]) => parents.has(hash))), mainTips };
}

/**
 * Returns the hashes of the commits that are part of HEAD and not of `ref`.
 * @throws ConfigurationError if git does not know `ref`
 */
export async function listCommitsSince(folder: string, ref: string): Promise<Set<string>> {
  const hash = (await resolveCommits(folder, /\n/.test(ref) ? [] : [ref])).get(ref);
  if (hash === undefined)
    throw new ConfigurationError(
      `--since '${ref}' is not a commit of ${folder}. In a shallow clone, run 'git fetch --unshallow' first`,
    );
  return new Set(await askGit(folder, ['rev-list', '--stdin'], ['HEAD', `^${hash}`]));
}

/** Returns the hash for each name that is a commit. */
async function resolveCommits(folder: string, names: readonly string[]): Promise<Map<string, string>> {
  const input = names.map((name) => `${name}^{commit}`);
  const lines = await askGit(folder, ['cat-file', '--batch-check=%(objectname)'], input).catch(() => []);
  return new Map(names.flatMap((name, at) => (/^[0-9a-f]+$/.test(lines[at] ?? '') ? [[name, lines[at] as string]] : [])));
}

async function askGit(folder: string, args: readonly string[], lines: readonly string[]): Promise<string[]> {
  const output = await runProgram(['git', ...args], {
    cwd: folder,
    // A partial clone would ask its remote for every unknown commit.
    env: { ...process.env, GIT_NO_LAZY_FETCH: '1' },
    input: lines.map((line) => `${line}\n`).join(''),
    timeoutMs: GIT_TIMEOUT_MS,
  });
  return output.split('\n').filter((line) => line !== '');
}
