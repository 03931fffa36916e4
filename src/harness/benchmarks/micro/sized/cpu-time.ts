import { watchHelperThreads } from '../helper-threads.ts';

/** Returns a function that measures CPU milliseconds: of this thread, and of the threads and child processes that exist now. */
export function watchCpuTime(): (work: () => unknown) => Promise<number> {
  const readHelpersMs = watchHelperThreads();
  return async (work) => {
    // Reading the helpers takes long, so it stays outside this thread's readings.
    const helpersBeforeMs = readHelpersMs();
    const ownBeforeMs = readThreadMs();
    await work();
    const ownMs = readThreadMs() - ownBeforeMs;
    return ownMs + Math.max(0, readHelpersMs() - helpersBeforeMs);
  };
}

/** Returns this thread's CPU time so far. */
export function readThreadMs(): number {
  // Linux updates a running thread's account only at a timer tick, or when it is asked about the whole process.
  process.cpuUsage();
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}
