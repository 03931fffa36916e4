// The election timeout and the heartbeat of a node, as operators give them.

/** Time between two ticks of consensus. Timeouts are rounded up to whole ticks. */
export const TICK_MS = 10;

export const DEFAULT_ELECTION_TIMEOUT_MS = 150;
export const DEFAULT_HEARTBEAT_MS = 50;

export interface NodeTiming {
  /**
   * Milliseconds without a leader after which a node stands for election at the earliest. It waits up to twice as long, by chance.
   * Choose several round trips between the nodes, and the same value for all. Default 150.
   */
  readonly electionTimeoutMs?: number | undefined;
  /** Milliseconds between the leader's heartbeats, at least 10 below `electionTimeoutMs`. Default 50. */
  readonly heartbeatMs?: number | undefined;
}

/** Returns why no cluster can work with these times, if that is so. */
export function findTimingProblem(timing: NodeTiming): string | undefined {
  const { electionTimeoutMs = DEFAULT_ELECTION_TIMEOUT_MS, heartbeatMs = DEFAULT_HEARTBEAT_MS } = timing;
  if (!(Number.isFinite(electionTimeoutMs) && electionTimeoutMs > 0))
    return `the election timeout must be above 0, not ${electionTimeoutMs}`;
  if (!(Number.isFinite(heartbeatMs) && heartbeatMs > 0)) return `the heartbeat must be above 0, not ${heartbeatMs}`;
  if (Math.ceil(heartbeatMs / TICK_MS) < Math.ceil(electionTimeoutMs / TICK_MS)) return undefined;
  return `the heartbeat of ${heartbeatMs} ms must be at least ${TICK_MS} ms shorter than the election timeout of ${electionTimeoutMs} ms, or followers would not wait for it`;
}

/** Returns the options of the Raft core. */
export function toRaftTiming({
  electionTimeoutMs = DEFAULT_ELECTION_TIMEOUT_MS,
  heartbeatMs = DEFAULT_HEARTBEAT_MS,
}: NodeTiming): {
  readonly electionTimeoutMs: { readonly min: number; readonly max: number };
  readonly heartbeatMs: number;
} {
  return { electionTimeoutMs: { min: electionTimeoutMs, max: 2 * electionTimeoutMs }, heartbeatMs };
}

/** Returns the flags of `windtunnel node` for the times that are given. */
export function listTimingFlags({ electionTimeoutMs, heartbeatMs }: NodeTiming): string[] {
  return [
    ...(electionTimeoutMs === undefined ? [] : [`--election-timeout=${electionTimeoutMs}ms`]),
    ...(heartbeatMs === undefined ? [] : [`--heartbeat=${heartbeatMs}ms`]),
  ];
}
