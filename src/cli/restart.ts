// Replaces this process by another command. The process id, the terminal and the parent stay, so
// signals and the exit code need nobody to pass them on.

import { ConfigurationError } from '../runtime/exit-code.ts';

let isAllowed = false;

/** Says that this process is the command line, and not a program that called it. */
export function allowRestart(): void {
  isAllowed = true;
}

/** Returns the command line that started this process. @throws ConfigurationError if it is another program */
export function ownCommand(): string[] {
  if (!isAllowed) throw new ConfigurationError('only the command line can enter namespaces: start bin/windtunnel.js');
  return [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
}

/** @param variables added to the environment */
export function restartAs(args: readonly [string, ...string[]], variables: Readonly<Record<string, string>>): never {
  if (process.execve === undefined) throw new ConfigurationError('this Node cannot replace its process: use 22.19 or newer');
  return process.execve(args[0], [...args], { ...process.env, ...variables });
}
