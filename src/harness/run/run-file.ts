// Runs a scenario file with `windtunnel run` in a child process, for commands that make many tries. Each try gets fresh
// namespaces and leaks nothing into the next one, and a user can repeat a try from its scenario file.

import { readdir, readFile, rename, rmdir, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { Clock } from '../../runtime/clock.ts';
import { windtunnelProgram } from '../../runtime/package-files.ts';
import { readRun, RUN_FILE } from '../result/storage/files.ts';
import type { Run } from '../result/schema.ts';
import { type ChildOutcome, startChildRun } from './child-run.ts';

export interface RunFileOptions {
  readonly seed: number;
  /** Folder for run.json, the report and the logs. It must exist and have no subfolder. */
  readonly folder: string;
  /** A run that takes longer is considered hung, and is stopped. */
  readonly timeoutMs: number;
  /** Default false: nothing is traced. */
  readonly keepsTraces?: boolean;
  readonly clock: Clock;
  /** When it is aborted, the run ends as on Ctrl-C. */
  readonly signal: AbortSignal;
}

/** Runs the file, and prints nothing. */
export function runScenarioFile(file: string, options: RunFileOptions): Promise<ChildOutcome<Run>> {
  const { seed, folder, timeoutMs, clock, signal, keepsTraces = false } = options;
  const args = ['run', file, `--seed=${seed}`, ...(keepsTraces ? [] : ['--traces=off']), `--results=${folder}`];
  return startChildRun({
    command: [process.execPath, ...process.execArgv, windtunnelProgram(), ...args],
    readResult: () => collectResult(folder),
    // Disable GitHub's job summary. Otherwise each of hundreds of tries would add its own summary to the CI job.
    env: { GITHUB_STEP_SUMMARY: '' },
    stdout: 'ignore',
    stderr: 'capture',
    signal,
    timeout: { clock, afterMs: timeoutMs },
    killOnExit: true,
  }).outcome;
}

/** Moves the run's files up into `folder` from the subfolder that the run created, and reads run.json. */
export async function collectResult(folder: string): Promise<Run> {
  const inner = (await readdir(folder, { withFileTypes: true })).find((entry) => entry.isDirectory());
  if (inner !== undefined) {
    for (const name of await readdir(join(folder, inner.name))) await rename(join(folder, inner.name, name), join(folder, name));
    await rmdir(join(folder, inner.name));
    // Messages in the result name the paths of logs, which have moved too. The subfolder's name alone does not identify it:
    // a folder further up has the same name if its command began in the same second as the run.
    const parent = JSON.stringify(`/${basename(folder)}/`).slice(1, -1);
    const text = await readFile(join(folder, RUN_FILE), 'utf8').catch(() => '');
    const moved = text.replaceAll(`${parent}${inner.name}/`, () => parent);
    if (moved !== text) await writeFile(join(folder, RUN_FILE), moved);
  }
  return readRun(join(folder, RUN_FILE));
}
