// The load begins when somebody leads. But some leaders exist only after a client's `setup`.

import type { Roles } from '../systems/parts.ts';

const LEADER_TIMEOUT_MS = 30_000;
/** How long clients wait for a leader before their `setup` is tried without one. */
const BEFORE_SETUP_MS = 2_000;

/**
 * Calls `connect`, which runs the clients' `setup`, and resolves when the system has a leader too.
 * If `connect` fails while nobody leads, it is called again once somebody does.
 * @throws LaunchError if nobody comes to lead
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
    // If the setup was to make the leader, its error is the cause.
    throw error;
  }
  await roles.waitForLeader(LEADER_TIMEOUT_MS);
  return connected;
}
