// Counts the calls of functions with V8's precise coverage. That slows them down, so nothing may be timed in the process.

import { Session } from 'node:inspector/promises';
import { isAbsolute } from 'node:path';
import { fileURLToPath } from 'node:url';

export interface CalledFunction {
  /** Offsets in the module's JavaScript. */
  readonly start: number;
  readonly end: number;
  readonly calls: number;
}

/** The functions that ran, by the paths of their modules. A module that was only loaded has an empty list. */
export type CalledFunctions = Readonly<Record<string, readonly CalledFunction[]>>;

/**
 * Starts counting. Call it before the modules are loaded.
 * @param paths real paths of the modules to report
 * @returns a function that takes the calls since its last use
 */
export async function coverCalls(paths: readonly string[]): Promise<() => Promise<CalledFunctions>> {
  const wanted = new Set(paths);
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true, detailed: false });
  return async () => {
    const called: Record<string, CalledFunction[]> = {};
    for (const { url, functions } of (await session.post('Profiler.takePreciseCoverage')).result) {
      const path = url.startsWith('file:') ? fileURLToPath(url) : url;
      if (!isAbsolute(path) || !wanted.has(path)) continue;
      const ofModule = (called[path] ??= []);
      for (const { functionName, ranges } of functions)
        for (const { startOffset: start, endOffset: end, count: calls } of ranges) {
          const isTopLevel = functionName === '' && start === 0;
          // V8 makes functions for the fields of a class, and for a missing constructor.
          const isSynthetic = functionName.startsWith('<') || end === start;
          if (calls > 0 && !isTopLevel && !isSynthetic) ofModule.push({ start, end, calls });
        }
    }
    return called;
  };
}
