// Finds the result that a user means by a path, a commit, 'latest' or 'baseline'.

import { readdir, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { Clock } from '../../../runtime/clock.ts';
import { git } from '../environment.ts';
import { ResultError } from './error.ts';
import { RUN_FILE } from './files.ts';

/**
 * Matches the name of a result folder, such as '20261122T160259Z-eb14d2c-dirty-2', where '-2' distinguishes folders that would
 * have the same name.
 */
const RESULT_NAME = /^(?<utc>\d{8}T\d{6}Z)-(?<commit>[0-9a-f]{7,40}|unversioned)(?<dirty>-dirty)?(?:-(?<number>\d+))?$/;

interface Found {
  readonly name: string;
  readonly utc: string;
  readonly commit: string;
  readonly isDirty: boolean;
  readonly number: number;
}

export interface FindOptions {
  readonly clock: Clock;
  /** Checkout for branches, tags and HEAD~1. Default: the working directory. */
  readonly checkout?: string;
  /** Name of the file in a result's folder. Default run.json. */
  readonly file?: string;
}

/**
 * The path of the run.json that `spec` means:
 * - `latest`: the newest below `root`, and `FOLDER/latest`: the newest below FOLDER;
 * - `baseline`: the one in `root`/baseline;
 * - the name of a result folder, or the path of a result's folder or file;
 * - a commit (at least 4 characters of it), branch, tag or expression such as HEAD~1: the newest
 *   result of that commit, preferably one without uncommitted changes.
 *
 * @throws ResultError 'missing' or 'ambiguous'. Reading the file shows whether it is valid.
 */
export async function findRun(spec: string, root: string, options: FindOptions): Promise<string> {
  return (await findRuns(spec, root, options)).paths[0];
}

export interface FoundRuns {
  readonly paths: readonly [string, ...string[]];
  readonly isCommit?: true;
}

/** Like `findRun`, but a commit's other results follow the preferred one. */
export async function findRuns(spec: string, root: string, options: FindOptions): Promise<FoundRuns> {
  const { file = RUN_FILE } = options;
  if (spec === 'baseline') {
    const folder = join(root, 'baseline');
    const message = `no baseline: there is no ${join(folder, file)}; copy the folder of a result to ${folder}`;
    return { paths: [await required(folder, file, message)] };
  }
  const results = await listResults(root, file);
  if (spec === 'latest') {
    const newest = results[0];
    if (newest === undefined)
      throw new ResultError(
        'missing',
        `no results in ${root} yet: record one with npx --no-install windtunnel run, or give the path of a result`,
      );
    return { paths: [join(root, newest.name, file)] };
  }
  if (results.some(({ name }) => name === spec)) return { paths: [join(root, spec, file)] };
  if ((await stat(spec).catch(() => undefined)) !== undefined)
    return { paths: [await required(spec, file, `no ${file} in the folder ${spec}: name the folder of one finished run`)] };
  if (basename(spec) === 'latest') return findRuns('latest', dirname(spec) === '.' ? root : dirname(spec), options);
  const paths = (await ofCommit(spec, root, results, options)).map(({ name }) => join(root, name, file));
  return { paths: paths as [string, ...string[]], isCommit: true };
}

async function ofCommit(spec: string, root: string, results: readonly Found[], options: FindOptions): Promise<Found[]> {
  let matching = /^[0-9a-f]{4,40}$/.test(spec) ? results.filter(({ commit }) => isSameCommit(commit, spec)) : [];
  if (matching.length === 0) {
    // Git would read a leading '-' as an option.
    const resolve = ['rev-parse', '--verify', '--quiet', `${spec}^{commit}`];
    const commit = spec.startsWith('-') ? undefined : await git(options.checkout ?? process.cwd(), options.clock, ...resolve);
    if (commit === undefined) {
      throw new ResultError('missing', `'${spec}' is not a path, a result in ${root} or a commit; try 'latest' or 'baseline'`);
    }
    matching = results.filter((result) => isSameCommit(result.commit, commit));
    if (matching.length === 0) {
      throw new ResultError(
        'missing',
        `no result of commit ${commit.slice(0, 7)} ('${spec}') in ${root}: check it out and run it`,
      );
    }
  }
  const commits = [...new Set(matching.map(({ commit }) => commit))];
  if (commits.some((commit) => !isSameCommit(commit, commits[0] as string))) {
    throw new ResultError('ambiguous', `'${spec}' may be any of the commits ${commits.join(', ')}: use a longer prefix`);
  }
  return matching.some(({ isDirty }) => !isDirty) ? matching.filter(({ isDirty }) => !isDirty) : matching;
}

/** Paths of every run.json in a folder of `root`, baseline included, by name. */
export async function listRuns(root: string): Promise<string[]> {
  const paths: string[] = [];
  for (const name of (await readdir(root).catch(() => [] as string[])).sort()) {
    const path = join(root, name, RUN_FILE);
    if ((await stat(path).catch(() => undefined)) !== undefined) paths.push(path);
  }
  return paths;
}

/** Folders below `root` with the name of a result and a run.json, newest first. */
async function listResults(root: string, file: string): Promise<Found[]> {
  const names = await readdir(root).catch(() => [] as string[]);
  const found: Found[] = [];
  for (const name of names) {
    const parts = RESULT_NAME.exec(name)?.groups;
    if (parts === undefined || (await stat(join(root, name, file)).catch(() => undefined)) === undefined) continue;
    const { utc = '', commit = '', dirty, number } = parts;
    found.push({ name, utc, commit, isDirty: dirty !== undefined, number: Number(number ?? 1) });
  }
  return found.sort((a, b) => (a.utc === b.utc ? b.number - a.number : a.utc < b.utc ? 1 : -1));
}

/** Whether two hashes name the same commit. Either may be abbreviated. */
function isSameCommit(one: string, other: string): boolean {
  return one.startsWith(other) || other.startsWith(one);
}

async function required(path: string, name: string, message: string): Promise<string> {
  const target = await stat(path).catch(() => undefined);
  const file = target?.isDirectory() === true ? join(path, name) : path;
  if ((await stat(file).catch(() => undefined)) === undefined) throw new ResultError('missing', message);
  return file;
}
