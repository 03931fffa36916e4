// Limits the wait for a restarting member after Ctrl-C, because the run is about to stop that member anyway.

import { once } from 'node:events';
import { type Clock, sleep } from '../../../runtime/clock.ts';
import type { ProcessControl } from '../../systems/parts.ts';
import { LaunchError } from '../../systems/running-system.ts';

/** Time to wait for a restart after Ctrl-C. It is not 0, because a scenario's teardown may still need the member. */
const PATIENCE_MS = 5_000;

/** The member is still starting, but the run no longer waits for it. */
export class AbandonedStartError extends LaunchError {}

/** Wraps `processes`, so that `restart` rejects with AbandonedStartError soon after `interrupted` is aborted. */
export function givingUp(processes: ProcessControl, interrupted: AbortSignal, clock: Clock): ProcessControl {
  const giveUp = async (member: string, signal: AbortSignal): Promise<never> => {
    if (!interrupted.aborted) await once(interrupted, 'abort', { signal });
    await sleep(clock, PATIENCE_MS, signal);
    throw new AbandonedStartError(`${member} was still starting when the run was interrupted`);
  };
  return {
    ...processes,
    async restart(member) {
      const over = new AbortController();
      try {
        await Promise.race([processes.restart(member), giveUp(member, over.signal)]);
      } finally {
        over.abort();
      }
    },
  };
}
