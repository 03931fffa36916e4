// Runs Docker Compose, as a plugin of docker or as a program of its own.

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { LaunchError } from '../running-system.ts';
import { MARK } from '../members/process-family.ts';

const run = promisify(execFile);
const PROGRAMS = [['docker', 'compose'], ['docker-compose']] as const;
/** Characters. */
const LONGEST_MESSAGE = 8_000;
const LONGEST_OUTPUT_BYTES = 64 << 20;

/** The command that starts Docker Compose. Undefined if it is not installed. */
export async function composeProgram(): Promise<readonly [string, ...string[]] | undefined> {
  for (const [name, ...words] of PROGRAMS) {
    const isThere = await run(name, [...words, 'version']).then(
      () => true,
      () => false,
    );
    if (isThere) return [name, ...words];
  }
  return undefined;
}

/**
 * Resolves with the output.
 * @param mark by which a guard finds the process
 * @throws LaunchError with the end of the error output
 */
export async function runCompose(
  [name, ...words]: readonly [string, ...string[]],
  folder: string,
  mark?: string,
): Promise<string> {
  try {
    const { stdout } = await run(name, words, {
      cwd: folder,
      env: { ...process.env, [MARK]: mark },
      maxBuffer: LONGEST_OUTPUT_BYTES,
    });
    return stdout;
  } catch (error) {
    const { stderr = '', message } = error as Error & { stderr?: string };
    throw new LaunchError(
      `'${[name, ...words].join(' ')}' failed:\n${(stderr || message).slice(-LONGEST_MESSAGE).trim().replaceAll(/^/gm, '  ')}`,
      {
        cause: error,
      },
    );
  }
}
