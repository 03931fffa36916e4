// The gate prints its verdict before it cleans up. Removing two checkouts with their packages can take a minute on a busy disk,
// which would look like a hang.

import { createProgress, type Progress, type ProgressOptions } from '../../harness/report/text/progress.ts';
import type { Cancel } from '../../runtime/clock.ts';

/** A clean-up that ends within this time shows nothing. */
const QUIET_MS = 2_000;

/** Shows a long clean-up, from `begin` until the disposal. */
export function createCleanupProgress(options: ProgressOptions): Disposable & { begin(): void } {
  let progress: Progress | undefined;
  let cancel: Cancel | undefined;
  return {
    begin() {
      progress = createProgress(options);
      cancel = options.clock.scheduleBackground(QUIET_MS, () =>
        progress?.step('gate  removing the temporary copies of BASE and HEAD'),
      );
    },
    [Symbol.dispose]() {
      cancel?.();
      progress?.end();
    },
  };
}
