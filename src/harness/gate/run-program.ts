// Runs the programs that prepare a tree: git, package managers, a build.

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { ExpectedError } from '../../runtime/exit-code.ts';

/** A commit that cannot be prepared. The message says what to do. */
export class TreeError extends ExpectedError {
  override readonly name = 'TreeError';
}

export interface ProgramOptions {
  readonly cwd: string;
  /** Absent for programs that must run even after an interruption. */
  readonly signal?: AbortSignal;
  /** Added to the environment of this process. */
  readonly environment?: Readonly<Record<string, string>>;
}

/** Number of trailing characters of a failed program's output to include in the error. */
const OUTPUT_TAIL_LENGTH = 2_000;
const MAX_OUTPUT_BYTES = 64 * 2 ** 20;

/** Resolves with stdout. @throws TreeError with the end of the output, or the signal's reason */
export async function runProgram(program: string, args: readonly string[], options: ProgramOptions): Promise<string> {
  const { cwd, signal, environment } = options;
  try {
    const env = { ...process.env, ...environment };
    const child = promisify(execFile)(program, args, { cwd, env, maxBuffer: MAX_OUTPUT_BYTES, ...(signal && { signal }) });
    return (await child).stdout;
  } catch (error) {
    signal?.throwIfAborted();
    const { stderr = '', stdout = '', message } = error as { stderr?: string; stdout?: string; message: string };
    const outputTail = (stderr.trim() || stdout.trim() || message).slice(-OUTPUT_TAIL_LENGTH);
    throw new TreeError(`${program} ${args.join(' ')} failed in ${cwd}: ${outputTail}`, { cause: error });
  }
}
