// Runs each try as `windtunnel run` of a scenario file, in a process of its own. So a try gets
// fresh namespaces, leaks nothing into the next one, and is exactly what its file repeats.

import { spawn } from 'node:child_process';
import { mkdir, readdir, rename, rm, rmdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { hideSecrets } from '../../../runtime/secrets.ts';
import { readRun, RUN_FILE } from '../../result/files.ts';
import { LastLines, readLines } from '../../systems/members/output-lines.ts';
import { windtunnelProgram } from '../../systems/members/windtunnel-program.ts';
import type { Member } from '../../systems/running-system.ts';
import { brokenOutcome, type Outcome, outcomeOf } from './outcome.ts';
import type { Plan } from './plan.ts';

export interface PlayerOptions {
  /** The hunt's folder. A try that fails leaves a folder in it. */
  readonly folder: string;
  readonly members: readonly Member[];
  /** Returns the text of a plan's scenario, for a file at this path. */
  readonly sourceOf: (plan: Plan, file: string) => string;
  readonly clock: Clock;
  /** When aborted, the try ends as on Ctrl-C. */
  readonly signal: AbortSignal;
}

const TRY_FILE = 'try.scenario.ts';
/** Time beyond its load after which a try is taken to hang. Images may have to be built. */
const PATIENCE_MS = 10 * 60_000;
/** Time that it then has to stop its system. */
const GRACE_MS = 60_000;
/** Time for its last lines to arrive after its end. */
const LAST_LINES_MS = 1_000;

export async function play(plan: Plan, number: number, options: PlayerOptions): Promise<Outcome> {
  const name = `try-${number}`;
  const folder = join(options.folder, name);
  const file = join(folder, TRY_FILE);
  await mkdir(folder);
  await writeFile(file, options.sourceOf(plan, file));
  const ending = await runCommand(['run', file, `--seed=${plan.seed}`, '--traces=off', `--results=${folder}`], plan, options);
  const outcome = await readResult(folder).then(
    (run) => outcomeOf(run, options.members),
    (error: unknown) =>
      brokenOutcome(hideSecrets(`the run left no result (${ending.how}): ${ending.lastLines || errorMessage(error)}`)),
  );
  if (outcome.findings.length > 0) return { ...outcome, folder: name };
  await rm(folder, { recursive: true, force: true });
  const hung = `it was stopped, because it took ${formatDuration(PATIENCE_MS)} longer than its load`;
  return ending.hasHung ? { ...outcome, doubts: [hung, ...outcome.doubts] } : outcome;
}

/** Moves the files of the only result into `folder`, and reads it. */
async function readResult(folder: string): ReturnType<typeof readRun> {
  const inner = (await readdir(folder, { withFileTypes: true })).find((entry) => entry.isDirectory());
  if (inner !== undefined) {
    for (const name of await readdir(join(folder, inner.name))) await rename(join(folder, inner.name, name), join(folder, name));
    await rmdir(join(folder, inner.name));
  }
  return readRun(join(folder, RUN_FILE));
}

async function runCommand(
  args: readonly string[],
  { durationMs }: Plan,
  { clock, signal }: PlayerOptions,
): Promise<{ readonly how: string; readonly lastLines: string; readonly hasHung: boolean }> {
  const child = spawn(process.execPath, [...process.execArgv, windtunnelProgram(), ...args], {
    stdio: ['ignore', 'ignore', 'pipe'],
    // Hundreds of tries would each add their summary to the job's.
    env: { ...process.env, GITHUB_STEP_SUMMARY: '' },
  });
  const last = new LastLines();
  const heard = readLines(child.stderr, (line) => last.add(line));
  const interrupt = (): void => void child.kill('SIGINT');
  const kill = (): void => void child.kill('SIGKILL');
  let hasHung = false;
  const cancels = [
    clock.schedule(durationMs + PATIENCE_MS, () => {
      hasHung = true;
      interrupt();
    }),
    clock.schedule(durationMs + PATIENCE_MS + GRACE_MS, kill),
  ];
  if (signal.aborted) interrupt();
  signal.addEventListener('abort', interrupt);
  // After a second Ctrl-C. The run's guard then ends its members.
  process.once('exit', kill);
  try {
    const how = await new Promise<string>((resolve, reject) => {
      child.once('error', reject);
      child.once('exit', (code, name) => resolve(name ?? `exit code ${code}`));
    });
    // A program that a scenario has started may keep the pipe open for ever.
    await Promise.race([heard, new Promise<void>((resolve) => cancels.push(clock.schedule(LAST_LINES_MS, resolve)))]);
    return { how, lastLines: last.text, hasHung };
  } finally {
    child.stderr.destroy();
    for (const cancel of cancels) cancel();
    signal.removeEventListener('abort', interrupt);
    process.off('exit', kill);
  }
}
