// Decides how long each attempt of one operation may take. An attempt is cut short so that a node that hangs does not use up the
// operation's time. But the statement itself may be slow, and would then be cut short for ever. So a node gets all the remaining
// time once it has overrun a short attempt, and no other node can do better.

import type { Endpoint } from './endpoint.ts';
import type { ErrorCode } from './errors.ts';

/** Errors that say that an attempt's time was too short. The node reports three of them, and the client's own timer the fourth. */
export const OUT_OF_TIME: ReadonlySet<ErrorCode> = new Set(['expired', 'deadline-exceeded', 'too-much-work', 'attempt-timeout']);

export class Overruns {
  readonly #addresses = new Set<string>();

  /** The error's message of the latest attempt that ran out of time. */
  message = '';

  add({ address }: Endpoint, message: string): void {
    this.message = message;
    this.#addresses.add(address);
  }

  /**
   * Whether an attempt at `endpoint` gets all the remaining time.
   * @param leader address of the node that is known to lead. The client forgets a leader that overruns, until it is confirmed
   */
  deservesRest(endpoint: Endpoint, leader: string | undefined, all: Iterable<Endpoint>): boolean {
    if (!this.#addresses.has(endpoint.address)) return false;
    if (endpoint.address === leader) return true;
    return [...all].every((other) => this.#addresses.has(other.address) || !other.credible);
  }
}
