// Remembers when each process that has both tests and a server was serving a request. Parallel workers may each be such a host, as
// with pytest-xdist, and one of them then seeds its database during the request of another.

import type { Clock } from '../../../runtime/clock.ts';

/** Calls are reported when they end, which is long before this time has passed. */
const KEPT_MS = 60_000;

export class HostTurns {
  readonly #clock: Clock;
  readonly #turns = new Map<number, { readonly fromMs: number; toMs: number }[]>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Notes a process as a host. */
  add(pid: number): void {
    if (!this.#turns.has(pid)) this.#turns.set(pid, []);
  }

  /** Returns the function that ends the turn. */
  begin(pid: number): () => void {
    const turn = { fromMs: this.#clock.wallTime(), toMs: Infinity };
    const turns = this.#turns.get(pid) ?? [];
    turns.splice(
      0,
      turns.findIndex(({ toMs }) => toMs > turn.fromMs - KEPT_MS),
    );
    turns.push(turn);
    return () => void (turn.toMs = this.#clock.wallTime());
  }

  /** Whether the process is one of several hosts, and had no request at that time. */
  isTesting(pid: number, atMs = this.#clock.wallTime()): boolean {
    const turns = this.#turns.get(pid);
    if (turns === undefined || this.#turns.size === 1) return false;
    return turns.findLast(({ fromMs, toMs }) => fromMs <= atMs && atMs <= toMs) === undefined;
  }
}
