import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { basename } from 'node:path';
import { text } from 'node:stream/consumers';
import { errorMessage } from '../../../runtime/error-message.ts';
import { LaunchError } from '../running-system.ts';

/** Runs a system tool, and resolves with its output. @throws LaunchError with its complaint */
export async function runTool([program = '', ...words]: readonly string[], input = ''): Promise<string> {
  // Detached, because Ctrl-C reaches the whole process group, and the run still has to clean up.
  const child = spawn(program, words, { detached: true });
  child.stdin.on('error', () => {}).end(input);
  const [output, complaint] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]).catch(
    (error: unknown) => {
      throw new LaunchError(`${basename(program)} could not be started: ${errorMessage(error)}`, { cause: error });
    },
  );
  if (child.exitCode === 0) return output;
  throw new LaunchError(
    `${basename(program)} failed: ${complaint.trim() || (child.signalCode ?? `exit code ${child.exitCode}`)}`,
  );
}
