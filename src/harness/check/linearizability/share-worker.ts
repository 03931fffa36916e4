// A worker thread that checks a subset of the keys of a long history.

import { parentPort, workerData } from 'node:worker_threads';
import { known } from '../../../runtime/assert.ts';
import type { AskedOfFile } from '../check-file.ts';
import { checkFile } from '../check-file.ts';
import type { LinearizabilityResult } from './linearizability.ts';
import type { Share } from './operation-store.ts';

export interface ShareRequest {
  readonly path: string;
  readonly options: AskedOfFile;
  readonly share: Share;
}

/** `unread` says why the thread could not read the whole history. */
export type ShareResult = LinearizabilityResult | { readonly unread: string };

const port = known(parentPort, 'share-worker.ts runs in a thread');
const { path, options, share } = workerData as ShareRequest;
const { results, reason } = await checkFile(path, { ...options, share });
const result: ShareResult = results.find((each) => 'steps' in each) ?? { unread: known(reason, 'why reading ended') };
port.postMessage(result, []);
