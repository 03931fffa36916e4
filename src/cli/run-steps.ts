// Runs a command that has steps of the user's, so that an interruption leaves none of their processes behind.

import { attempt } from '../runtime/attempt.ts';
import { systemClock } from '../runtime/clock.ts';
import { EXIT, ExpectedError } from '../runtime/exit-code.ts';
import { findTrees, stopProcesses } from '../runtime/process-tree.ts';
import { listProcesses } from '../runtime/program.ts';
import type { Command, Invocation, OptionSpecs } from './command.ts';
import { applyStepTimeout } from './options/step-timeout.ts';

/** Resolves with the exit code. @param command must have the flag --step-timeout */
export async function runSteps(command: Command, invocation: Invocation<OptionSpecs>): Promise<number> {
  applyStepTimeout(invocation as Parameters<typeof applyStepTimeout>[0]);
  // A shell may have left children to this process, such as the `tee` of `> >(tee log)`.
  const inherited = attempt(listAttachedChildren);
  let code: number | undefined;
  try {
    code = await command.run(invocation);
    return code;
  } catch (error) {
    if (error instanceof ExpectedError) code = error.exitCode;
    throw error;
  } finally {
    if (code === EXIT.interrupted && inherited !== undefined) await stopLeftovers(inherited);
  }
}

/** Stops the programs that the user's modules and functions have started in this process. */
async function stopLeftovers(inherited: readonly number[]): Promise<void> {
  const children = listAttachedChildren().filter((pid) => !inherited.includes(pid));
  if (children.length === 0) return;
  await stopProcesses(
    (seen) => findTrees(listProcesses(), ({ pid }) => children.includes(pid) || seen.includes(pid)),
    systemClock,
  );
}

/** A child in a process group of its own is left out, because it may be meant to outlive the command. */
function listAttachedChildren(): number[] {
  const all = listProcesses();
  const own = all.find(({ pid }) => pid === process.pid);
  return all.filter(({ parent, group }) => parent === process.pid && group === own?.group).map(({ pid }) => pid);
}
