import { errorMessage } from '../../../runtime/error-message.ts';
import { runProgram } from '../../../runtime/program.ts';
import { LaunchError } from '../running-system.ts';

/** Runs a system tool, and resolves with its output. @throws LaunchError with the end of its stderr */
export async function runTool(command: readonly string[], input = ''): Promise<string> {
  try {
    // Detached, because Ctrl-C reaches the whole process group, and the run still has to clean up.
    return await runProgram(command, { input, detached: true });
  } catch (error) {
    throw new LaunchError(errorMessage(error), { cause: error });
  }
}
