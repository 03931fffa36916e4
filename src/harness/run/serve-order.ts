// The child's side of child-run.ts.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { known } from '../../runtime/assert.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { EXIT, ExpectedError } from '../../runtime/exit-code.ts';
import { hideSecrets } from '../../runtime/secrets.ts';
import { discardFolderSync } from '../../runtime/clean-up.ts';
import { guardTerminal } from '../../runtime/terminal-guard.ts';
import { CHILD_FILES } from './child-run.ts';
import { documentWithoutSecrets } from '../result/storage/secrets.ts';

/**
 * Calls `work` with the parent's order, writes its result or its error for the parent, and exits, even if the user's modules have
 * left connections or timers. This process sends itself SIGINT when its parent is gone. Secrets are hidden here, because the
 * parent does not know those that the child has seen.
 * @param work must resolve with plain data. It gets the parent's order, and the temporary folder that `readResult` gets
 */
export async function serveOrder(work: (order: never, folder: string) => Promise<object>): Promise<never> {
  guardTerminal();
  const folder = known(process.argv.at(-1), 'the last argument is the temporary folder');
  const order: unknown = deserialize(readFileSync(join(folder, CHILD_FILES.order)));
  process.stdin.resume().once('end', () => {
    // Remove the temporary folder here, because the parent is gone and cannot remove it.
    process.once('exit', () => discardFolderSync(folder));
    process.kill(process.pid, 'SIGINT');
  });
  try {
    const result = await work(order as never, folder);
    writeFileSync(join(folder, CHILD_FILES.result), serialize(documentWithoutSecrets(result)));
    process.exit(EXIT.passed);
  } catch (error) {
    writeFileSync(join(folder, CHILD_FILES.error), hideSecrets(errorMessage(error)));
    process.exit(error instanceof ExpectedError ? error.exitCode : EXIT.error);
  }
}

/** Returns a signal that is aborted when the parent interrupts this process, or exits. */
export function listenForInterruption(): AbortSignal {
  const interruption = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => interruption.abort(new Error('interrupted')));
  return interruption.signal;
}
