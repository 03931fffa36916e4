// Lets all generators of an agent share one copy of each data file.

import { once } from 'node:events';
import { sep } from 'node:path';
import { Worker } from 'node:worker_threads';
import { sourceUrl } from '../../../../runtime/package-files.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { knownDataFiles } from '../../../workloads/users/load-files.ts';

/**
 * Indexes the scenario's data files in a worker. Never rejects: if a file cannot be read here, the generators read it and report
 * the error.
 */
export async function shareDataFiles(scenario: ValidScenario): Promise<void> {
  if (scenario.generators === 1 || Object.values(scenario.loads).every(({ inputs }) => inputs?.data === undefined)) return;
  const program = sourceUrl('harness/load/generators/agents/data-worker.ts');
  const worker = new Worker(program, { workerData: scenario, execArgv: [] });
  const [files = []] = (await once(worker, 'message').catch(() => [])) as [typeof knownDataFiles?];
  for (const [key, file] of files) knownDataFiles.set(key, file);
}

/** Releases the memory of all data files below a folder. */
export function forgetDataFiles(folder: string): void {
  for (const [key, { path }] of knownDataFiles) if (path.startsWith(folder + sep)) knownDataFiles.delete(key);
}
