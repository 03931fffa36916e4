// Tells whether a server closed an idle connection or dropped a request. TCP reports both in the same way.

/** Shortest plausible keep-alive timeout. Hardly any server closes an idle connection sooner. */
const SHORTEST_KEEP_ALIVE_MS = 500;
/** Milliseconds by which a connection's close may be noticed late, because the client or the server is busy. */
const LATE_MS = 25;
/** Relative difference below which two idle times count as equal, because timers fire late on busy machines. */
const SAME = 0.1;
/** Once a server has dropped a request, every connection that it closes within this time counts as a dropped request too. */
const SUSPICION_MS = 10_000;

/** Observations about the connections to one server. All times are in milliseconds. */
export class IdleCloses {
  #longestSurvivedMs = 0;
  #roundTripMs = Infinity;
  #lastHangUpMs = -Infinity;

  /**
   * Records a new connection.
   * @param tookMs time to connect, which is one round trip
   */
  connected(tookMs: number): void {
    this.#roundTripMs = Math.min(this.#roundTripMs, tookMs);
  }

  /**
   * Records a response.
   * @param idleMs how long the connection had been idle before the request
   */
  answered(idleMs: number): void {
    if (idleMs > this.#longestSurvivedMs) this.#longestSurvivedMs = idleMs;
  }

  /**
   * Whether a connection that broke without a response had been closed before the request arrived. Returns true only if:
   * - it was idle for a plausible keep-alive timeout, and longer than any connection that still worked afterwards;
   * - the close arrived sooner than a response could, so it was already in transit;
   * - the server has not dropped other requests recently.
   * @param sentMs when the request was sent
   * @param brokenMs when the connection ended
   */
  wasIdle(idleMs: number, sentMs: number, brokenMs: number): boolean {
    const isPossible =
      idleMs >= SHORTEST_KEEP_ALIVE_MS &&
      idleMs > this.#longestSurvivedMs * (1 + SAME) &&
      brokenMs - sentMs <= this.#roundTripMs + LATE_MS;
    const isSuspect = brokenMs - this.#lastHangUpMs < SUSPICION_MS;
    if (!isPossible) this.#lastHangUpMs = brokenMs;
    return isPossible && !isSuspect;
  }
}
