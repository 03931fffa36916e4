// Runs a scenario file with `windtunnel run` in a child process, for commands that make many tries. Each try gets fresh
// namespaces and leaks nothing into the next one, and a user can repeat a try from its scenario file.

import { join } from 'node:path';
import type { Clock } from '../../runtime/clock.ts';
import { windtunnelProgram } from '../../runtime/package-files.ts';
import { readRun, RUN_FILE } from '../result/storage/files.ts';
import type { Run } from '../result/schema.ts';
import { type ChildOutcome, type ChildRunOptions, startChildRun } from './child-run.ts';

/** Names a folder of results into which a run writes directly, without making a folder of its own. */
export const RESULT_FOLDER_VARIABLE = 'WINDTUNNEL_RESULT_FOLDER';

export interface RunFileOptions extends Pick<ChildRunOptions<Run>, 'cwd' | 'env'> {
  readonly seed: number;
  /** Folder for run.json, the report and the logs. It must exist. */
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
  return runInChild([file], options);
}

/** Like `runScenarioFile`, for any arguments of `run`. */
export function runInChild(given: readonly string[], options: RunFileOptions): Promise<ChildOutcome<Run>> {
  const { seed, folder, timeoutMs, cwd, env, clock, signal, keepsTraces = false } = options;
  const args = ['run', ...given, `--seed=${seed}`, ...(keepsTraces ? [] : ['--traces=off']), `--results=${folder}`];
  return startChildRun({
    command: [process.execPath, ...process.execArgv, windtunnelProgram(), ...args],
    readResult: () => readRun(join(folder, RUN_FILE)),
    // Disable GitHub's job summary. Otherwise each of hundreds of tries would add its own summary to the CI job.
    env: { ...env, GITHUB_STEP_SUMMARY: '', [RESULT_FOLDER_VARIABLE]: folder },
    cwd,
    stdout: 'ignore',
    stderr: 'capture',
    signal,
    timeout: { clock, afterMs: timeoutMs },
    killOnExit: true,
  }).outcome;
}

/** A launch prints its notes, and a failed launch has no result to keep them in. */
export function listPrintedNotes({ problem, output }: Awaited<ReturnType<typeof runScenarioFile>>): string[] {
  return problem === undefined ? output.split('\n').flatMap((line) => /^windtunnel: (.+)/.exec(line)?.[1] ?? []) : [];
}
