// Checks a long history on several cores. Each thread reads the whole history and checks its own keys.
// Handing parsed events from one thread to another would cost more than it saves.

import { once } from 'node:events';
import { statSync } from 'node:fs';
import { Worker } from 'node:worker_threads';
import { sourceUrl } from '../../../runtime/package-files.ts';
import { sum } from '../../../runtime/sum.ts';
import { STANDARD_INPUT } from '../../history/source.ts';
import type { AskedOfFile, Help } from '../check-file.ts';
import type { LinearizabilityResult } from './linearizability.ts';
import type { Share } from './operation-store.ts';
import type { ShareRequest, ShareResult } from './share-worker.ts';
import { conclude } from '../conclude.ts';

/** Smallest file size for which a thread saves more time than it takes to start. */
const LONG_BYTES = 32 * 1024 * 1024;
/**
 * Maximum number of threads. Each thread reads the whole file, so a third thread would save little time and need as much memory
 * again.
 */
const MAX_THREADS = 2;
/** Memory that a thread may fill before it collects garbage, in MiB. */
const YOUNG_MB = 8;

/**
 * Returns a function for `CheckFileOptions.help` that starts worker threads if the file is long. `threads` is the maximum number
 * of threads, including this one.
 */
export function helpWith(path: string, threads: number): (options: AskedOfFile) => Helpers | undefined {
  return (options) => {
    const file = path === STANDARD_INPUT ? undefined : statSync(path, { throwIfNoEntry: false });
    const isLong = file?.isFile() === true && file.size >= LONG_BYTES;
    return isLong && threads > 1 ? new Helpers(path, options, Math.min(threads, MAX_THREADS)) : undefined;
  };
}

/** The worker threads that check all key subsets except the first, which the calling thread checks. */
export class Helpers implements Help {
  readonly share: Share;
  readonly #workers: readonly Worker[];
  readonly #answers: readonly Promise<ShareResult>[];

  /** @param of number of shares, at least 2 */
  constructor(path: string, options: AskedOfFile, of: number) {
    this.share = { number: 0, of };
    const url = sourceUrl('harness/check/linearizability/share-worker.ts');
    this.#workers = Array.from({ length: of - 1 }, (_, at) => {
      const workerData: ShareRequest = { path, options, share: { number: at + 1, of } };
      return new Worker(url, { workerData, execArgv: [], resourceLimits: { maxYoungGenerationSizeMb: YOUNG_MB } });
    });
    this.#answers = this.#workers.map(async (worker) => {
      const [result] = (await once(worker, 'message')) as [ShareResult];
      return result;
    });
    // Prevent unhandled rejections: a failure is thrown by `join`, which may never be called.
    for (const answer of this.#answers) answer.catch(() => undefined);
  }

  /** Combines the workers' results with `own`, the calling thread's result. Rejects if a worker failed. */
  async join(own: LinearizabilityResult): Promise<LinearizabilityResult> {
    const answers = await Promise.all(this.#answers);
    const result = joined([own, ...answers.filter((answer) => 'steps' in answer)]);
    const unread = answers.find((answer) => 'unread' in answer);
    return unread === undefined || result.verdict === 'violated'
      ? result
      : { ...result, ...conclude(undefined, [{ unexamined: result.operations, reason: unread.unread }]) };
  }

  async stop(): Promise<void> {
    await Promise.all(this.#workers.map((worker) => worker.terminate()));
  }
}

/** Combines results for different keys: the worst verdict, with the counts added up. */
function joined(results: readonly LinearizabilityResult[]): LinearizabilityResult {
  const some = results.filter(({ operations }) => operations > 0);
  const worst = (['violated', 'unknown'] as const)
    .map((verdict) => some.find((result) => result.verdict === verdict))
    .find((result) => result !== undefined);
  return {
    ...(worst ?? some[0] ?? (results[0] as LinearizabilityResult)),
    partitions: sum(results, ({ partitions }) => partitions),
    operations: sum(results, ({ operations }) => operations),
    steps: sum(results, ({ steps }) => steps),
  };
}
