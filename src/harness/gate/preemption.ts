/** Share of a sample's time that another process may take before the sample counts as disturbed. */
const MAX_TAKEN = 0.01;

type Usage = Pick<NodeJS.ResourceUsage, 'userCPUTime' | 'systemCPUTime' | 'involuntaryContextSwitches'>;

/**
 * Whether another process had the core during `elapsedMs`. Context switches alone do not show that,
 * because threads that collect this process's garbage take the core several times in a sample. Nor
 * does unused time, because the process may have waited.
 *
 * Measured on two cores, in samples of 3 ms: undisturbed ones used all of their time, within
 * 0.1 ms. Those beside a busy neighbour used 1 to 3 ms less.
 */
export function wasPreempted(elapsedMs: number, before: Usage, after: Usage): boolean {
  const ownMs = (after.userCPUTime - before.userCPUTime + after.systemCPUTime - before.systemCPUTime) / 1_000;
  const switches = after.involuntaryContextSwitches - before.involuntaryContextSwitches;
  return switches > 0 && elapsedMs - ownMs > MAX_TAKEN * elapsedMs;
}
