// Runs a command that has steps of the user's, so that an interruption at any time gives its exit code and leaves no process.

import { attempt } from '../runtime/attempt.ts';
import { exitInterrupted } from '../runtime/exit-at-once.ts';
import { findTrees, stopProcessesSync } from '../runtime/process-tree.ts';
import { listProcesses } from '../runtime/program.ts';
import { isCommandLine } from '../runtime/restart.ts';
import { onUnhandledStopSignal, wasInterrupted } from '../runtime/stop-signals.ts';
import type { Command, Invocation, OptionSpecs } from './command.ts';
import { applyStepTimeout } from './options/step-timeout.ts';

/** Resolves with the exit code. @param command must have the flag --step-timeout */
export async function runSteps(command: Command, invocation: Invocation<OptionSpecs>): Promise<number> {
  applyStepTimeout(invocation as Parameters<typeof applyStepTimeout>[0]);
  if (!isCommandLine()) return command.run(invocation);
  // A shell may have left children to this process, such as the `tee` of `> >(tee log)`.
  const inherited = attempt(listAttachedChildren);
  const stopLeftovers = (): void => {
    if (inherited !== undefined) attempt(() => stopChildren(inherited));
  };
  const stopListening = onUnhandledStopSignal((name) => {
    process.stderr.write(`windtunnel: interrupted by ${name}\n`);
    stopLeftovers();
    exitInterrupted();
  });
  try {
    return await command.run(invocation);
  } finally {
    if (wasInterrupted()) stopLeftovers();
    stopListening();
  }
}

/**
 * Stops the programs that the user's modules and functions have started in this process. It blocks the thread, so that the
 * interrupted command cannot begin another step meanwhile.
 */
function stopChildren(inherited: readonly number[]): void {
  const children = listAttachedChildren().filter((pid) => !inherited.includes(pid));
  if (children.length === 0) return;
  stopProcessesSync((seen) => findTrees(listProcesses(), ({ pid }) => children.includes(pid) || seen.includes(pid)));
}

/** A child in a process group of its own is left out, because it may be meant to outlive the command. */
function listAttachedChildren(): number[] {
  const all = listProcesses();
  const own = all.find(({ pid }) => pid === process.pid);
  return all.filter(({ parent, group }) => parent === process.pid && group === own?.group).map(({ pid }) => pid);
}
