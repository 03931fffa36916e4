// Tells whether a server closed an idle connection or hung up on a request. TCP shows both alike.

/** Hardly any server closes connections that have been idle for less. */
const SHORTEST_KEEP_ALIVE_MS = 500;
/** Delay with which busy processes on both sides notice what has arrived. */
const LATE_MS = 25;
/** Idle times that differ by a smaller share count as equal. Timers are late on busy machines. */
const SAME = 0.1;
/** After hanging up on a request, a server is expected to do so again for this long. */
const SUSPICION_MS = 10_000;

/** Observations about the connections to one server. All times are in milliseconds. */
export class IdleCloses {
  #longestSurvivedMs = 0;
  #roundTripMs = Infinity;
  #lastHangUpMs = -Infinity;

  /** @param tookMs time to connect, which is one round trip */
  connected(tookMs: number): void {
    this.#roundTripMs = Math.min(this.#roundTripMs, tookMs);
  }

  /** @param idleMs how long the connection had been idle before an answered request */
  answered(idleMs: number): void {
    if (idleMs > this.#longestSurvivedMs) this.#longestSurvivedMs = idleMs;
  }

  /**
   * Whether a connection that broke without an answer had been closed before the request arrived.
   * If in doubt, returns false:
   * - it must have been idle for as long as servers keep connections, and longer than any that
   * still worked;
   * - its end must have arrived sooner than an answer could, so that it was already under way;
   * - the server must not have hung up on other requests recently.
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
