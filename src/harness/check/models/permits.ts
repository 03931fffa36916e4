// Finds too many holders of a mutex or a semaphore by counting. The general search would first try every order of the waiting
// clients.

import type { Operation } from '../operation.ts';
import type { Conflict } from './model.ts';

/** Returns the first acquire after which more permits are certainly taken than there are. */
export function findExcessHolder(
  permits: number,
  permitsOf: (operation: Operation) => number,
  required: readonly Operation[],
  optional: readonly Operation[],
): Conflict | undefined {
  const acquires = required.filter(({ f }) => f === 'acquire').sort((a, b) => a.returnedAt - b.returnedAt);
  const releases = [...required, ...optional].filter(({ f }) => f === 'release').sort((a, b) => a.calledAt - b.calledAt);
  let taken = 0;
  let released = 0;
  /** The numbers of acquires and releases before the last moment at which all permits may have been free. */
  let free = { acquires: 0, releases: 0 };
  for (const [at, acquire] of acquires.entries()) {
    for (let next = releases[released]; next !== undefined && next.calledAt < acquire.returnedAt; next = releases[++released])
      taken -= permitsOf(next);
    if (taken === 0) free = { acquires: at, releases: released };
    taken += permitsOf(acquire);
    if (taken <= permits) continue;
    const recent = releases.slice(free.releases, released);
    return {
      note: `at least ${taken} permits are taken at once, of ${permits}`,
      required: [...acquires.slice(free.acquires, at + 1), ...recent.filter(({ outcome }) => outcome === 'ok')],
      optional: recent.filter(({ outcome }) => outcome !== 'ok'),
      stuck: acquire,
    };
  }
  return undefined;
}
