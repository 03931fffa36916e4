// Replaces this process with another command (execve). The process id, terminal and parent stay the same, so signals and the exit
// code need no forwarding.

import { assert } from './assert.ts';
import { ConfigurationError } from './exit-code.ts';

let isAllowed = false;

/**
 * Marks this process as the windtunnel CLI, which may be replaced. A program that only imports Windtunnel must never be replaced.
 */
export function allowRestart(): void {
  isAllowed = true;
}

/** Whether this is the main thread of the windtunnel CLI. */
export function isCommandLine(): boolean {
  return isAllowed;
}

/**
 * Returns the command line that started this process.
 * @throws ConfigurationError if the process is not the CLI
 */
export function ownCommand(): string[] {
  if (!isAllowed)
    throw new ConfigurationError(
      'the scenario needs Linux namespaces, which only the command line can enter: start bin/windtunnel.js',
    );
  return [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
}

/**
 * Replaces this process with the command `args`.
 * @param variables added to the environment
 */
export function restartAs(args: readonly [string, ...string[]], variables: Readonly<Record<string, string>>): never {
  assert(process.execve !== undefined, 'Node has execve outside Windows');
  return process.execve(args[0], [...args], { ...process.env, ...variables });
}
