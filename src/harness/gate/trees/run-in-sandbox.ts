// Runs the programs of a commit that prepare its tree: package managers and the build.

import type { Readable } from 'node:stream';
import { known } from '../../../runtime/assert.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { ProgramError } from '../../../runtime/program.ts';
import { LONG_STEP_MS, RAISE_STEP_TIMEOUT, stepTimeoutMs } from '../../../runtime/step-timeout.ts';
import { explainObstacles, type Obstacle } from '../../systems/sandbox/obstacles.ts';
import { findTreeSandbox } from '../../systems/sandbox/tree-sandbox.ts';
import { TreeError, type TreeProgramOptions } from './run-in-tree.ts';

export interface SandboxedOptions extends TreeProgramOptions {
  /** Any folder of the tree. Default: `cwd`. */
  readonly tree?: string;
  /** Gets the obstacles of a program that has succeeded. */
  readonly onObstacle?: (obstacle: Obstacle) => void;
}

/** The sandbox may have caused the failure of a program. */
export class HinderedError extends TreeError {
  /** The lines that end the message. */
  readonly explanation: string;

  constructor(message: string, explanation: string, options: ErrorOptions) {
    super(`${message}\n${explanation}`, options);
    this.explanation = explanation;
  }
}

/** Only the end of a longer output is kept, in characters. */
const MAX_OUTPUT_LENGTH = 4 * 2 ** 20;

/**
 * Resolves with stdout.
 * @throws TreeError with the end of the output and a ProgramError as its cause, ConfigurationError, or the signal's reason
 */
export async function runInSandbox(
  kind: 'install' | 'build',
  command: readonly string[],
  { cwd, tree = cwd, signal, environment, onObstacle }: SandboxedOptions,
): Promise<string> {
  signal?.throwIfAborted();
  const timeoutMs = stepTimeoutMs(LONG_STEP_MS);
  const sandbox = known(findTreeSandbox(tree), 'each tree has a sandbox');
  const { handle, obstacles } = await sandbox.start(kind, command, {
    folder: cwd,
    environment: { ...process.env, ...environment },
    signal,
  });
  const readStdout = keepEnd(handle.stdout);
  const readStderr = keepEnd(handle.stderr);
  let limit: string | undefined;
  const cancel = systemClock.schedule(timeoutMs, () => {
    limit = `it has not ended after ${formatDuration(timeoutMs)}. ${RAISE_STEP_TIMEOUT}`;
    void handle.stop();
  });
  const end = await handle.ended.finally(cancel);
  // A program that is stopped may well exit with 0.
  signal?.throwIfAborted();
  if (end.code === 0 && limit === undefined) {
    for (const obstacle of await obstacles) onObstacle?.(obstacle);
    return readStdout();
  }
  const cause = new ProgramError(command, end, readStdout(), readStderr(), limit);
  const message = `${command.join(' ')} failed in ${cwd}: ${cause.reason}`;
  const explanation = explainObstacles(`The ${kind}`, await obstacles);
  throw explanation === '' ? new TreeError(message, { cause }) : new HinderedError(message, explanation, { cause });
}

/** Returns a function that gives the text so far. */
function keepEnd(stream: Readable): () => string {
  const decoder = new TextDecoder();
  let text = '';
  stream.on('data', (bytes: Buffer) => {
    text += decoder.decode(bytes, { stream: true });
    if (text.length > 2 * MAX_OUTPUT_LENGTH) text = text.slice(-MAX_OUTPUT_LENGTH);
  });
  return () => text;
}
