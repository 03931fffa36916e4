// Starts a member's program so that it cannot outlive the harness.

import type { Clock } from '../../../runtime/clock.ts';
import type { Guard } from './guard.ts';
import { type ChildCommand, ChildHandle } from './process-handle.ts';

/**
 * Shell script that waits for a line before it execs the program. The harness sends the line after it has registered the PID with
 * the guard process, which kills the program if the harness dies.
 */
const WHEN_GUARDED = 'read -r _ && exec "$0" "$@" </dev/null';

export async function spawnGuarded(
  args: readonly string[],
  options: Omit<ChildCommand, 'program' | 'args'> & { readonly mark: string },
  guard: Guard,
  clock: Clock,
): Promise<ChildHandle> {
  const handle = new ChildHandle({ ...options, program: '/bin/sh', args: ['-c', WHEN_GUARDED, ...args] }, clock);
  if (handle.pid !== undefined) await guard.watch({ root: handle.pid, mark: options.mark }, handle.ended);
  handle.stdin.end('\n');
  return handle;
}
