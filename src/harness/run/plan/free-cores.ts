// Measures how many cores a run can get now. The number of cores says nothing of other programs, or of a container's CPU limit.

import { once } from 'node:events';
import { Worker } from 'node:worker_threads';
import { sourceUrl } from '../../../runtime/package-files.ts';
import { sum } from '../../../runtime/sum.ts';

/** The standard scenarios need no more cores. */
const THREADS = 2;

/** Resolves with a number from 0 to 2, after half a second. */
export async function measureFreeCores(): Promise<number> {
  const program = sourceUrl('harness/run/plan/spin-worker.ts');
  const workers = Array.from({ length: THREADS }, () => new Worker(program, { execArgv: [] }));
  const awaitMessages = () => Promise.all(workers.map((worker) => once(worker, 'message')));
  try {
    await awaitMessages();
    for (const worker of workers) worker.postMessage('start', []);
    return sum(await awaitMessages(), ([share]) => Number(share));
  } finally {
    await Promise.all(workers.map((worker) => worker.terminate()));
  }
}
