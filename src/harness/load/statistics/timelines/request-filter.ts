// Decides which of the events of a running load are requests, for the recorders that cannot wait for the end of the run.

import type { Ended } from '../ended.ts';

/** An operation counts as a request itself, unless it consists of requests, as the iteration of a flow does. */
export class RequestFilter {
  readonly #loadsWithRequests = new Set<string>();

  /** Whether any operation has made a request so far. */
  get hasInnerRequests(): boolean {
    return this.#loadsWithRequests.size > 0;
  }

  /** Notes a request inside an operation. It always ends before its operation. */
  requestEnded({ load }: Ended): void {
    this.#loadsWithRequests.add(load);
  }

  /** A `mix` may have plain requests beside its flows. Those have network measurements. */
  isRequest({ load, operation, exchange }: Ended): boolean {
    if (exchange !== undefined) return true;
    return !(operation === 'function' ? this.hasInnerRequests : this.#loadsWithRequests.has(load));
  }
}
