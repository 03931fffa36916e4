// Measures the CPU time of a benchmark's helpers: workers, Node's thread pool and child processes. They share the benchmark's
// single core, so the kernel may count their work as time in which the benchmark waited for a CPU. That wait is part of the
// benchmark's cost, unlike a wait caused by other programs.

import { readFileSync } from 'node:fs';
import { attempt } from '../../../runtime/attempt.ts';
import { processTree, threadsOf } from '../../../runtime/process-threads.ts';
import { sum } from '../../../runtime/sum.ts';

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
