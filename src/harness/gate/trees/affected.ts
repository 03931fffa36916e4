// Finds the benchmarks that a change cannot affect. Each file of benchmarks runs once in both trees. If neither run uses a path
// that differs between the trees, both run the same code on the same data. When in doubt, a benchmark counts as affected.

import { realpathSync } from 'node:fs';
import { join, relative } from 'node:path';
import { attempt } from '../../../runtime/attempt.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { isWithin } from '../../../runtime/real-path.ts';
import { startVitestFor } from '../../benchmarks/micro/discover.ts';
import { serveVitest } from '../../benchmarks/micro/runners/vitest-servers.ts';
import { markUnread, showsReads, wasRead } from './access-times.ts';
import type { CommonBenchmark } from '../subjects/benchmarks/benchmarks.ts';
import { type ChangedPath, findChangedPaths } from './changed-files.ts';
import type { Surroundings } from '../../compare/rounds/experiment.ts';
import { type Side, SIDES } from '../subjects/benchmarks/paired-round.ts';
import { BenchmarkProcess } from '../subjects/benchmarks/benchmark-process.ts';
import type { Tree } from './trees.ts';

export interface AffectedOptions extends Pick<Surroundings, 'clock' | 'signal'> {
  readonly trees: Readonly<Record<Side, Pick<Tree, 'folder' | 'project'>>> & { readonly checkout?: string };
  readonly onStep: (step: string) => void;
  /** Receives the reason why a file's benchmarks are measured. */
  readonly onNote?: ((note: string) => void) | undefined;
  /** Receives the changed source files if no benchmark is affected. None of them was read. */
  readonly onUnread?: (files: readonly string[]) => void;
}

/** A run may build files that a later run reads. If the trees still get new differences after this many passes, all is affected. */
const MAX_PASSES = 2;

/**
 * Returns the benchmarks that are not affected. No other process may use the trees meanwhile.
 * @throws the signal's reason
 */
export async function findUnaffected(all: readonly CommonBenchmark[], options: AffectedOptions): Promise<CommonBenchmark[]> {
  const { trees, signal, onStep, onNote } = options;
  let left = all.filter(({ edited, files, names }) => !edited && files.base === files.head && names?.base === names?.head);
  const [seen, equal] = [new Set<string>(), new Set<string>()];
  let sources: readonly string[] = [];
  try {
    for (let pass = 0; left.length > 0; pass++) {
      onStep('comparing the files of both commits');
      const changed = await findChangedPaths(trees.base.folder, trees.head.folder, equal, signal);
      if (pass === 0) sources = changed.filter(isSourceFile).map(({ path }) => path);
      if (pass > 0 && changed.every(({ path }) => seen.has(path))) break;
      if (pass === MAX_PASSES)
        throw new Error('they keep writing new files, so the gate cannot tell which of them a change affects');
      for (const { path } of changed) seen.add(path);
      const hidden = changed.find((each) => SIDES.some((side) => each[side] && !showsReads(join(trees[side].folder, each.path))));
      if (hidden !== undefined) throw new Error(`the file system of the temporary folder records no reads of ${hidden.path}`);
      const files = Map.groupBy(left, (each) => each.files.head);
      left = [];
      for (const [at, [file, benchmarks]] of [...files].entries()) {
        onStep(`checking whether ${file} is affected, ${at + 1} of ${files.size}`);
        left.push(...(await unaffectedIn(file, benchmarks, changed, options)));
      }
    }
    if (left.length > 0 && left.length === all.length) options.onUnread?.(sources);
    return left;
  } catch (error) {
    signal.throwIfAborted();
    onNote?.(`All benchmarks are measured, because ${errorMessage(error)}.`);
    return [];
  }
}

/** Matches installed packages, git's files, workflows, documents and pictures. Nobody expects a benchmark to read those. */
const NO_SOURCE =
  /(^|\/)(node_modules|\.git|\.github|\.gitignore|\.gitattributes|LICEN[CS]E)(\/|$)|\.(md|rst|adoc|png|jpe?g|gif|svg)$/i;

function isSourceFile({ path, base, head }: ChangedPath): boolean {
  return [base, head].some((stats) => stats?.isDirectory() === false) && !NO_SOURCE.test(path);
}

async function unaffectedIn(
  file: string,
  benchmarks: readonly CommonBenchmark[],
  changed: readonly ChangedPath[],
  options: AffectedOptions,
): Promise<CommonBenchmark[]> {
  const keyOf = ({ id, names }: CommonBenchmark) => names?.head ?? id.slice(id.indexOf('/') + 1);
  await using cleanup = new AsyncDisposableStack();
  // Use fresh servers, because Vite reads a module only once.
  cleanup.use(serveVitest());
  const runs = await Promise.allSettled(SIDES.map((side) => runSide(side, file, benchmarks.map(keyOf), changed, options)));
  options.signal.throwIfAborted();
  const sides = runs.flatMap((run) => (run.status === 'fulfilled' ? [run.value] : []));
  const used = sides.find((side) => side.used !== undefined)?.used;
  // The measurement reports the error of a run that failed.
  if (used !== undefined || sides.length < SIDES.length) {
    options.onNote?.(`${file} is measured, because ${used === undefined ? 'a trial run failed' : `it uses ${used}`}.`);
    return [];
  }
  return benchmarks.filter((each) => sides.every(({ keys }) => keys.includes(keyOf(each))));
}

/** Runs a file in one tree. Resolves with the benchmarks that ran, and with a changed path that the run used, if there is one. */
async function runSide(
  side: Side,
  file: string,
  wanted: readonly string[],
  changed: readonly ChangedPath[],
  { trees, clock, signal }: AffectedOptions,
): Promise<{ readonly keys: readonly string[]; readonly used: string | undefined }> {
  const { folder, project } = trees[side];
  const { checkout } = trees;
  const own = changed.filter((each) => each[side] !== undefined);
  for (const { path } of own) markUnread(join(folder, path));
  // vitest lists all folders when it starts, which says nothing about this file.
  if (await startVitestFor(project, file, checkout))
    for (const each of own) if (each[side]?.isDirectory()) markUnread(join(folder, each.path));
  await using cleanup = new AsyncDisposableStack();
  const process = new BenchmarkProcess({ side, folder: project, checkout, core: undefined, clock, signal });
  cleanup.defer(() => process.close());
  const { keys, ...paths } = await process.ask({ do: 'exercise', file, names: wanted }, 'exercised');
  const inTree = (path: string) => relative(realpathSync(folder), attempt(() => realpathSync(path)) ?? path);
  const probed = new Set(paths.probed.map(inTree));
  const copied = paths.copied.map(inTree).filter((path) => !path.startsWith('..'));
  const isProbed = ({ path, base, head }: ChangedPath) => probed.has(path) && !(base?.isDirectory() && head?.isDirectory());
  const used =
    own.find(({ path }) => wasRead(join(folder, path))) ??
    changed.find((each) => isProbed(each) || copied.some((source) => isWithin(source, each.path)));
  return { keys, used: used?.path };
}
