// Waits for a leader before the load begins. Some systems have a leader only after a client's `setup` has run.

import type { Clock } from '../../../runtime/clock.ts';
import { poll } from '../../../runtime/wait.ts';
import { serviceMeant } from '../../faults/members/selector.ts';
import { requiredLeaders } from '../../faults/scheduling/begin-fault.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import type { Roles } from '../../systems/parts.ts';
import { factsOf } from '../../systems/registry.ts';
import { LaunchError } from '../../systems/running-system.ts';

const LEADER_TIMEOUT_MS = 30_000;
/** How long clients wait for a leader before their `setup` is tried without one. */
const BEFORE_SETUP_MS = 2_000;
const POLL_MS = 100;

/**
 * Calls `connect`, which runs the clients' `setup`, and resolves when the system also has a leader. If `connect` fails while
 * there is no leader, `connect` is called again once a leader exists.
 * @throws LaunchError if no leader appears in time
 */
export async function withLeader<T>(roles: Roles | undefined, connect: () => Promise<T>): Promise<T> {
  if (roles === undefined) return connect();
  const leadsWithin = (timeoutMs: number) =>
    roles.waitForLeader(timeoutMs).then(
      () => true,
      () => false,
    );
  if (roles.elects) await roles.waitForLeader(LEADER_TIMEOUT_MS);
  if (roles.elects || (await leadsWithin(BEFORE_SETUP_MS))) return connect();
  let connected: T;
  try {
    connected = await connect();
  } catch (error) {
    if (await leadsWithin(LEADER_TIMEOUT_MS)) return connect();
    // There is still no leader. A leader may appear only after a successful `setup`, so report the setup's error.
    throw error;
  }
  await roles.waitForLeader(LEADER_TIMEOUT_MS);
  return connected;
}

/**
 * Refuses to begin the load if a fault needs the leader of a service whose function `role` returns wrong values. `withLeader` is
 * content with the leader of any service. A `role` that throws or knows no leader may still find one under load.
 * @throws LaunchError
 */
export async function requireReadableRoles(
  { faults, system }: Pick<ValidScenario, 'faults' | 'system'>,
  roles: Roles | undefined,
  { clock, signal }: { readonly clock: Clock; readonly signal: AbortSignal },
): Promise<void> {
  const { members } = factsOf(system);
  for (const service of new Set(faults.flatMap(requiredLeaders).map((selector) => serviceMeant(selector, members)))) {
    // A value such as 'candidate' is wrong too, but passes with the election.
    const isSettled = () =>
      signal.aborted || roles?.leader(service) !== undefined || roles?.answers?.(service)?.hasWrongValue !== true;
    if (await poll(clock, { intervalMs: POLL_MS, timeoutMs: LEADER_TIMEOUT_MS }, isSettled)) continue;
    throw new LaunchError(`a fault needs the leader of ${service}, but ${roles?.answers?.(service)?.text}`);
  }
}
