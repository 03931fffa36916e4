// Loads one benchmark of a file, for a process that measures nothing else.

import { known } from '../../runtime/assert.ts';
import { loadSuite } from './discover.ts';
import { getReady, type ReadyBenchmark } from './ready-benchmark.ts';

export interface LoadedBenchmark {
  readonly benchmark: ReadyBenchmark;
  /** Runs the hooks that end the benchmark and its file. */
  close(): Promise<void>;
}

/**
 * Sets the benchmark up and calls it once. Undefined if the file lacks it. Call it once in a process.
 * @param forbidden checkout whose modules are refused, because they belong to no commit
 */
export async function loadBenchmark(
  project: string,
  file: string,
  name: string,
  forbidden?: string,
): Promise<LoadedBenchmark | undefined> {
  const suite = known(await loadSuite(project, file, forbidden), `${file} had a suite when it was listed`);
  const prepared = await suite.prepare();
  const close = async () => prepared.close?.();
  try {
    const found = prepared.benchmarks.find((each) => each.name === name);
    if (found !== undefined) return { benchmark: await getReady(found), close };
  } catch (error) {
    await close();
    throw error;
  }
  await close();
  return undefined;
}
