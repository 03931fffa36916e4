// Cleaning up never changes how a command ends. A failure becomes a warning on standard error.

import { rmSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { errorMessage } from './error-message.ts';
import { hideSecrets } from './secrets.ts';

const REMOVAL = { recursive: true, force: true } as const;
const MAX_RETRIES = 2;

/** Runs one step of a clean-up. Never rejects. */
export async function cleanUp(step: () => unknown): Promise<void> {
  try {
    await step();
  } catch (error) {
    warn(error);
  }
}

/** Returns a stack for `await using`, whose disposal never rejects. A stack from its `move` is an ordinary one. */
export function createCleanup(): AsyncDisposableStack {
  const stack = new AsyncDisposableStack();
  return Object.defineProperty(stack, Symbol.asyncDispose, { value: () => cleanUp(() => stack.disposeAsync()) });
}

/**
 * Removes a folder that is no longer needed. Never rejects. A process that is ending may still add files, such as its compile
 * cache, so a failed removal is tried again.
 */
export function discardFolder(path: string): Promise<void> {
  return cleanUp(() => rm(path, { ...REMOVAL, maxRetries: MAX_RETRIES }));
}

/** Like `discardFolder`, for the exit of a process. */
export function discardFolderSync(path: string): void {
  try {
    rmSync(path, REMOVAL);
  } catch (error) {
    warn(error);
  }
}

function warn(error: unknown): void {
  // A stack whose steps fail more than once chains their errors.
  if (error instanceof Error && 'suppressed' in error && 'error' in error)
    for (const each of [error.suppressed, error.error]) warn(each);
  else process.stderr.write(`windtunnel: could not clean up: ${hideSecrets(errorMessage(error))}\n`);
}
