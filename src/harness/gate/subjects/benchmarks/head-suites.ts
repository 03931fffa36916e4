// Measures HEAD's benchmarks on the code of BASE, for pull requests that add or change benchmarks.

import { cp, mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { benchmarkFiles } from '../../../benchmarks/micro/discover.ts';
import type { Projects } from './paired-round.ts';

/** Copies suite files, and whole `bench` or `benchmark(s)` folders with their helpers and data. */
export async function shareHeadSuites({ base, head }: Projects, patterns: readonly string[] | undefined): Promise<void> {
  const { files } = await benchmarkFiles(head, patterns);
  const folders = files.map((file) => dirname(file)).filter((folder) => /(^|\/)(bench|benchmarks?)$/.test(folder));
  for (const path of new Set([...folders, ...files])) {
    await mkdir(dirname(join(base, path)), { recursive: true });
    await cp(join(head, path), join(base, path), { recursive: true, force: true });
  }
}
