// Measures the network between the load and a service on another machine. A TCP handshake takes one round trip and needs no work
// of the service, so the quickest handshake is close to the network's time.

import type { Exchange } from '../../workloads/operation.ts';

const LOOPBACK = /^(\w+:\/\/)?(localhost|127\.[\d.]+|\[::1\])([:/]|$)/;

export class RoundTrips {
  /** The quickest handshake and first byte of each load. A load without a handshake has no entry. */
  readonly #least = new Map<string, { connectMs: number; firstByteMs: number }>();

  /** Records the handshake and first-byte times of a request. Must be fast, because it is called for every request. */
  note(load: string, { connectMs, firstByteMs = Infinity }: Exchange): void {
    const least = this.#least.get(load);
    if (least === undefined) {
      if (connectMs !== undefined) this.#least.set(load, { connectMs, firstByteMs });
      return;
    }
    if (connectMs !== undefined && connectMs < least.connectMs) least.connectMs = connectMs;
    if (firstByteMs < least.firstByteMs) least.firstByteMs = firstByteMs;
  }

  /** Returns the round trip time. Undefined if not measured, and on loopback, where a handshake only measures the generator. */
  msOf(load: string, { line }: Exchange): number | undefined {
    const least = this.#least.get(load);
    if (least === undefined || line === undefined || LOOPBACK.test(line.url)) return undefined;
    // Take the smaller of two upper bounds for the round trip. The handshake alone may be too long, because the first handshake
    // includes the DNS lookup.
    return Math.min(least.connectMs, least.firstByteMs);
  }
}
