// Reads the CPU time of V8's background threads. A benchmark's speed may stay level while they compile it, and then double.

import { readdirSync, readFileSync } from 'node:fs';
import { attempt } from '../../../runtime/attempt.ts';
import { sum } from '../../../runtime/sum.ts';

const THREADS = '/proc/self/task';

/** Returns a function that reads their milliseconds so far. It always returns 0 outside Linux, or if Node names no threads. */
export function watchCompilerTime(): () => number {
  const read = (thread: string, file: string): string =>
    attempt(() => readFileSync(`${THREADS}/${thread}/${file}`, 'latin1')) ?? '0';
  const threads = (attempt(() => readdirSync(THREADS)) ?? []).filter((each) => read(each, 'comm').includes('V8Worker'));
  return () => sum(threads, (each) => Number.parseInt(read(each, 'schedstat'))) / 1e6;
}
