// Waits for a leader before the load begins. Some systems have a leader only after a client's `setup` has run.

import type { Roles } from '../../systems/parts.ts';

const LEADER_TIMEOUT_MS = 30_000;
/** How long clients wait for a leader before their `setup` is tried without one. */
const BEFORE_SETUP_MS = 2_000;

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
