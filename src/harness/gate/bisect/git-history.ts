// Answers the search's questions about a history with git.

import type { Clock } from '../../../runtime/clock.ts';
import { git } from '../../result/environment.ts';
import { listCommitsBetween, mainLine, readCommit } from '../trees/commit-range.ts';
import { runInTree } from '../trees/run-in-tree.ts';
import type { SearchHistory } from './search-inputs.ts';

export interface GitHistoryOptions {
  readonly root: string;
  /** Whether the figure may depend on a path from the root. */
  readonly mayUse: (path: string) => boolean;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

/** Turns off the user's settings that would change the output of git. */
const PLAIN_DIFF = ['--no-renames', '--no-color', '--no-ext-diff', '--no-textconv', '--no-relative'];
const PLAIN_LOG = ['log', ...PLAIN_DIFF, '--no-show-signature', '--diff-merges=first-parent'];

/** Shorter lines, such as '});', are in every diff. */
const MIN_LINE_LENGTH = 5;

/** A revert changes the same files, so some of them suffice. All might not fit on a command line. */
const MAX_PATHS = 200;

export function openGitHistory({ root, mayUse, clock, signal }: GitHistoryOptions): SearchHistory {
  const ask = (...args: string[]): Promise<string> =>
    runInTree('git', ['--literal-pathspecs', '-c', 'log.follow=false', ...args], { cwd: root, signal });
  return {
    async listLine(from, to) {
      const commits = await listCommitsBetween(root, from, to);
      return mainLine({ from: await readCommit(root, from), to: await readCommit(root, to), commits });
    },

    async selectReaching(from, line) {
      // A path never begins with a slash, so the slash marks an id.
      const listed = await ask(...PLAIN_LOG, '-z', '--name-only', '--format=/%H', `${from}..${line.at(-1)?.id ?? from}`, '--');
      const reaching = new Set<string>();
      let id = '';
      for (const entry of listed.split(/\0\n?/)) {
        if (entry.startsWith('/')) id = entry.slice(1);
        else if (entry !== '' && mayUse(entry)) reaching.add(id);
      }
      // Git has compared each commit with its first parent, which the line may not follow.
      return line.filter((commit, at) => reaching.has(commit.id) || commit.parents[0] !== (line[at - 1]?.id ?? from));
    },

    async listRewrites(parent, commit, to) {
      const changed = await ask('diff', ...PLAIN_DIFF, '-z', '--name-only', parent, commit, '--');
      const paths = changed.split('\0').filter((path) => path !== '' && mayUse(path));
      if (commit === to || paths.length === 0) return [];
      const selection = ['--', ...paths.slice(0, MAX_PATHS)];
      const own = listChangedLines(await ask('diff', ...PLAIN_DIFF, '-U0', parent, commit, ...selection));
      const reversed = new Set(own.map((line) => (line.startsWith('+') ? '-' : '+') + line.slice(1)));
      const later = await ask(...PLAIN_LOG, '--full-history', '-U0', '--format=/%H', `${commit}..${to}`, ...selection);
      const rewrites = later.split(/^\//m).map((patch) => ({
        id: patch.slice(0, patch.indexOf('\n')),
        lines: listChangedLines(patch).filter((line) => reversed.has(line)).length,
      }));
      return rewrites
        .filter(({ lines }) => lines > 0)
        .sort((a, b) => b.lines - a.lines)
        .map(({ id }) => id);
    },

    findFork: (one, other) => git(root, clock, 'merge-base', one, other),
  };
}

/** Returns the added and removed lines of a patch, each with its sign and without its indentation. */
function listChangedLines(patch: string): string[] {
  const lines = patch.split('\n').filter((line) => /^(\+(?!\+\+ )|-(?!-- ))/.test(line));
  return lines.map((line) => line.charAt(0) + line.slice(1).trim()).filter((line) => line.length > MIN_LINE_LENGTH);
}
