// Runs git for a tree. The programs of the commit itself run in its sandbox.

import { errorMessage } from '../../../runtime/error-message.ts';
import { ExpectedError } from '../../../runtime/exit-code.ts';
import { ProgramError, runProgram } from '../../../runtime/program.ts';

/** A commit's tree cannot be prepared. The message says what to do. */
export class TreeError extends ExpectedError {
  override readonly name = 'TreeError';
}

export interface TreeProgramOptions {
  readonly cwd: string;
  /** Stops the program. Cleanup programs get no signal, because they must run even after an interruption. */
  readonly signal?: AbortSignal;
  /** Added to the environment of this process. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
}

/**
 * Resolves with stdout.
 * @throws TreeError with the end of the output and a ProgramError as its cause, or the signal's reason
 */
export async function runInTree(program: string, args: readonly string[], options: TreeProgramOptions): Promise<string> {
  const { cwd, signal, environment } = options;
  try {
    return await runProgram([program, ...args], { cwd, env: { ...process.env, ...environment }, signal });
  } catch (error) {
    signal?.throwIfAborted();
    const reason = error instanceof ProgramError ? error.reason : errorMessage(error);
    throw new TreeError(`${program} ${args.join(' ')} failed in ${cwd}: ${reason}`, { cause: error });
  }
}
