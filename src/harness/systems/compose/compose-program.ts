// Runs Docker Compose, as a plugin of docker or as a program of its own, for the commands that
// Testcontainers does not have.

import { execFile, spawnSync } from 'node:child_process';
import { errorMessage } from '../../../runtime/error-message.ts';
import { findProgram } from '../members/find-program.ts';
import { LaunchError } from '../running-system.ts';

export type Command = readonly [string, ...string[]];

export interface CommandPlace {
  readonly cwd: string;
  /** Added to ours. */
  readonly env?: Readonly<Record<string, string>>;
}

/** Compose, or a file for it, is not there. */
export class MissingError extends LaunchError {}

/** Characters. */
const LONGEST_MESSAGE = 8_000;
const LONGEST_OUTPUT_BYTES = 64 << 20;
const READ_TIMEOUT_MS = 120_000;

/** The command that starts Docker Compose. Undefined if it is not installed. */
export function composeProgram(): Command | undefined {
  if (spawnSync('docker', ['compose', 'version'], { timeout: READ_TIMEOUT_MS }).status === 0) return ['docker', 'compose'];
  return findProgram('docker-compose', process.env['PATH'] ?? '', '.') === undefined ? undefined : ['docker-compose'];
}

/** @throws LaunchError if Docker Compose is not installed */
export function installedCompose(): Command {
  const program = composeProgram();
  if (program !== undefined) return program;
  throw new MissingError(
    'a compose file needs Docker Compose: install `docker compose` or docker-compose (Debian package docker-compose)',
  );
}

/** Returns the output. It blocks, because validation is synchronous. @throws LaunchError */
export function askCompose([name, ...words]: Command, { cwd, env }: CommandPlace): string {
  const { status, stdout, stderr, error } = spawnSync(name, words, {
    cwd,
    env: { ...process.env, ...env },
    encoding: 'utf8',
    maxBuffer: LONGEST_OUTPUT_BYTES,
    timeout: READ_TIMEOUT_MS,
  });
  if (status === 0) return stdout;
  throw composeFailure('read the compose file', error === undefined ? stderr : errorMessage(error));
}

/** Never rejects. `problem` is the error output of a command that failed. */
export function runCompose(
  [name, ...words]: Command,
  { cwd, env }: CommandPlace,
): Promise<{ readonly output: string; readonly problem: string | undefined }> {
  return new Promise((resolve) => {
    execFile(name, words, { cwd, env: { ...process.env, ...env }, maxBuffer: LONGEST_OUTPUT_BYTES }, (error, output, errors) =>
      resolve({ output, problem: error === null ? undefined : errors || error.message }),
    );
  });
}

/** @param what completes "could not ..." */
export function composeFailure(what: string, output: string): LaunchError {
  return new LaunchError(`Docker Compose could not ${what}:\n${output.slice(-LONGEST_MESSAGE).trim().replaceAll(/^/gm, '  ')}`);
}
