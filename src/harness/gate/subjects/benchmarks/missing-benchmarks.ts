// Says that a project has no benchmark, if possible before the minutes that an install can take.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { benchmarkFiles, mayHaveBenchmarks, type Skipped, whereBenchmarksAre } from '../../../benchmarks/micro/discover.ts';
import { kindOf } from '../../../benchmarks/micro/file-kind.ts';
import type { Selection } from './benchmarks.ts';
import { BenchmarkProcessError } from './benchmark-process.ts';
import type { TreeOptions, Trees } from '../../trees/trees.ts';

/** Files that mark a project in a language whose benchmarks need `--command`. */
const OTHER_MANIFESTS = ['go.mod', 'Cargo.toml', 'pyproject.toml', 'pom.xml', 'CMakeLists.txt'];

interface SearchOptions extends Selection, Pick<TreeOptions, 'checkout' | 'prepare'> {
  readonly onNote?: (note: string) => void;
}

/**
 * Stops before the install if there is no file of benchmarks. The user's checkout counts too, because it has the files that an
 * install script generates.
 * @throws BenchmarkProcessError
 */
export async function requireBenchmarkFiles({ base, head }: Trees, options: SearchOptions): Promise<void> {
  const { patterns } = options;
  for (const project of [head.project, base.project, options.checkout]) if (await mayHaveBenchmarks(project, patterns)) return;
  const { files, skipped } = await benchmarkFiles(head.project, patterns);
  const unsupported = files.flatMap((file) => {
    const kind = kindOf(join(head.project, file));
    return kind.is === 'unsupported' ? [{ file, reason: kind.reason }] : [];
  });
  const text = await noBenchmarkText(head.project, [...skipped, ...unsupported], options);
  const manifest = OTHER_MANIFESTS.find((name) => existsSync(join(head.project, name)));
  const hint = manifest === undefined ? '' : `\nthe project has ${manifest}: name its benchmark runner with --command`;
  if (options.prepare === undefined) throw new BenchmarkProcessError(text + hint);
  options.onNote?.(`Unless --prepare builds some, there is ${text}`);
}

/** @param unselected ids of the benchmarks that the filter has left out */
export async function noBenchmarkText(
  project: string,
  skipped: readonly Skipped[],
  options: Selection,
  unselected: readonly string[] = [],
): Promise<string> {
  const text =
    unselected.length === 0
      ? `${await whereBenchmarksAre(project, options)}. To compare a service, give --scenarios FILE`
      : `no benchmark whose name contains '${options.filter}'; the names look like ${unselected.slice(0, 3).join(', ')}`;
  return text + skipped.map(({ file, reason }) => `\nnot run: ${file}: ${reason}`).join('');
}
