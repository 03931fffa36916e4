// Checks many histories in parallel, one per core.

import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { sourceUrl } from '../../runtime/package-files.ts';
import type { Judgement } from './judge.ts';
import type { JudgeRequest } from './judge-worker.ts';

/**
 * Yields the verdicts in the order of `paths`, each as soon as possible. Ends all threads.
 * @param threads at least 1
 * @throws the signal's reason when aborted
 */
export async function* judgeFiles(
  paths: readonly string[],
  options: JudgeRequest['options'],
  threads: number,
  signal: AbortSignal,
): AsyncGenerator<Judgement> {
  const waiting = paths.map(() => Promise.withResolvers<Judgement>());
  // Prevent unhandled rejections: the iteration throws the failure, and may never await the other promises.
  for (const { promise } of waiting) promise.catch(() => undefined);
  const workers = Array.from({ length: Math.min(threads, paths.length) }, () => {
    return new Worker(sourceUrl('harness/check/judge-worker.ts'), { execArgv: [] });
  });
  const stop = () => {
    for (const { reject } of waiting) reject(signal.reason);
  };
  signal.addEventListener('abort', stop, { once: true });
  let next = 0;
  const work = async (worker: Worker) => {
    for (let at = next++; at < paths.length; at = next++) {
      const request: JudgeRequest = { path: paths[at] as string, options };
      worker.postMessage(request, []);
      const [judgement] = (await once(worker, 'message')) as [Judgement];
      waiting[at]?.resolve(judgement);
    }
  };
  for (const worker of workers) {
    work(worker).catch((error: unknown) => {
      for (const { reject } of waiting) reject(error);
    });
  }
  try {
    for (const { promise } of waiting) yield await promise;
  } finally {
    signal.removeEventListener('abort', stop);
    await Promise.all(workers.map((worker) => worker.terminate()));
  }
}
