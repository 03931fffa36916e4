// Threads and processes that work for a benchmark: workers, Node's thread pool, and children. They
// share its one core, so the kernel may count their work as time in which the benchmark waited for
// a processor. That wait belongs to the benchmark, unlike the wait for a neighbour.

import { readFileSync } from 'node:fs';
import { attempt } from '../../runtime/attempt.ts';
import { sum } from '../../runtime/sum.ts';
import { processTree, threadsOf } from './cores.ts';

/**
 * Finds the current helpers, except V8's background threads, which normally run on other cores.
 * @returns a function that reads their CPU time in milliseconds; 0 outside Linux
 */
export function watchHelperThreads(): () => number {
  const main = `/proc/${process.pid}/task/${process.pid}`;
  const isHelper = (thread: string) => thread !== main && !readThreadFile(`${thread}/comm`).includes('V8Worker');
  const helpers = processTree(process.pid).flatMap(threadsOf).filter(isHelper);
  return () => sum(helpers, (thread) => Number(readThreadFile(`${thread}/schedstat`).split(' ')[0]) / 1e6);
}

/** Returns '' if the thread has ended. */
function readThreadFile(path: string): string {
  return attempt(() => readFileSync(path, 'latin1')) ?? '';
}
