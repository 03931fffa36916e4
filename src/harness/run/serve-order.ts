// The child's side of child-run.ts.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { known } from '../../runtime/assert.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { hideSecrets } from '../../runtime/secrets.ts';
import { discardFolderSync } from '../../runtime/clean-up.ts';
import { guardTerminal } from '../../runtime/terminal-guard.ts';
import { CHILD_FILES } from './child-run.ts';
import { documentWithoutSecrets } from '../result/storage/secrets.ts';

export interface ReceivedOrder {
  readonly order: unknown;
  /** The temporary folder that the parent's `readResult` gets. */
  readonly folder: string;
}

/**
 * Reads the order (this child's input) from the parent. From now on, this process sends itself SIGINT when its parent is gone.
 * Watching the parent keeps the event loop alive, so the caller must end with `process.exit`.
 */
export function receiveOrder(): ReceivedOrder {
  const folder = known(process.argv.at(-1), 'the last argument is the temporary folder');
  const order: unknown = deserialize(readFileSync(join(folder, CHILD_FILES.order)));
  process.stdin.resume().once('end', () => {
    // Remove the temporary folder here, because the parent is gone and cannot remove it.
    process.once('exit', () => discardFolderSync(folder));
    process.kill(process.pid, 'SIGINT');
  });
  return { order, folder };
}

/**
 * Calls `work` with the parent's order, writes its result or its error for the parent, and exits. The signal is aborted when the
 * parent interrupts the run or exits. Secrets are hidden here, because the parent does not know those that the child has seen.
 * @param work must resolve with plain data. Its first parameter has the type of the parent's order
 */
export async function serveOrder(work: (order: never, signal: AbortSignal) => Promise<object>): Promise<never> {
  guardTerminal();
  const interruption = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => interruption.abort(new Error('interrupted')));
  const { order, folder } = receiveOrder();
  try {
    const result = await work(order as never, interruption.signal);
    writeFileSync(join(folder, CHILD_FILES.result), serialize(documentWithoutSecrets(result)));
  } catch (error) {
    writeFileSync(join(folder, CHILD_FILES.error), hideSecrets(errorMessage(error)));
  }
  process.exit(0);
}
