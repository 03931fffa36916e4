/** Share of a sample's time that another process may take before the sample counts as disturbed. */
const MAX_TAKEN = 0.01;

type Usage = Pick<NodeJS.ResourceUsage, 'userCPUTime' | 'systemCPUTime' | 'involuntaryContextSwitches'>;

/**
 * Whether another process used the core during `elapsedMs`. Context switches alone do not prove that, because this process's own
 * GC threads take the core several times in a sample. Unused CPU time alone does not prove it either, because this process may
 * have been waiting for something.
 *
 * Measured on two cores with samples of 3 ms: undisturbed samples used all of their time, within 0.1 ms. Samples beside a busy
 * process used 1 to 3 ms less.
 */
export function wasPreempted(elapsedMs: number, before: Usage, after: Usage): boolean {
  const ownMs = (after.userCPUTime - before.userCPUTime + after.systemCPUTime - before.systemCPUTime) / 1_000;
  const switches = after.involuntaryContextSwitches - before.involuntaryContextSwitches;
  return switches > 0 && elapsedMs - ownMs > MAX_TAKEN * elapsedMs;
}
