// Spreads connections over the addresses of a host name, such as the replicas behind a name in DNS. Node tries the addresses of a
// name one after the other, so this file only chooses their order. What it learns holds for the whole thread.

import dns, { type LookupAddress } from 'node:dns';
import { isIP, type LookupFunction, type Socket } from 'node:net';
import { threadId } from 'node:worker_threads';
import type { Clock } from '../../runtime/clock.ts';

/** Time for which a failed address is tried last. A try can delay a connection by half a second, so tries must be rare. */
const AVOID_MS = 10_000;
/** Limit on remembered names. A script may make a new host name for each request. */
const MAX_NAMES = 1_000;
const MAX_NOTED_NAMES = 5;
const MAX_NOTED_ADDRESSES = 8;

interface Address extends LookupAddress {
  /** Serial number of the last attempt to connect to this address. 0 before the first. */
  lastAttempt: number;
  /** Undefined unless the last attempt failed. */
  avoidedUntilMs: number | undefined;
  /** Whether a connection has failed here, and then succeeded at another address. */
  wasReplaced: boolean;
}

const hosts = new Map<string, HostAddresses>();

/** Returns the addresses of a server. Undefined if `host` is an IP address. @param host without brackets */
export function findHostAddresses(host: string, port: number | string, clock: Clock): HostAddresses | undefined {
  if (isIP(host) !== 0) return undefined;
  const server = `${host}:${port}`;
  const found = hosts.get(server) ?? new HostAddresses(server, clock);
  if (hosts.size < MAX_NAMES) hosts.set(server, found);
  return found;
}

/** Returns notes about the names of this thread that have several addresses. */
export function describeHostAddresses(): string[] {
  const notes = [...hosts.values()].map((each) => each.describe());
  return notes
    .filter((each) => each.length > 0)
    .slice(0, MAX_NOTED_NAMES)
    .flat();
}

/** Connect with `lookup`, and give each socket to `watch`. */
export class HostAddresses {
  readonly #server: string;
  readonly #clock: Clock;
  /** The result of the latest look-up, sorted, because a name server may change the order each time. */
  #addresses = new Map<string, Address>();
  #attempts = 0;
  /** The IP version of the latest connection. */
  #family: number | undefined = undefined;

  constructor(server: string, clock: Clock) {
    this.#server = server;
    this.#clock = clock;
  }

  /** Number of addresses that take turns. 0 before the first connection. */
  get count(): number {
    return this.#inUse().length;
  }

  readonly lookup: LookupFunction = (name, options, done) => {
    dns.lookup(name, { ...options, all: true }, (error, found) => {
      if (error !== null) return done(error, '');
      const ordered = this.#order(found);
      if (options.all === true) done(null, ordered);
      else done(null, ordered[0]?.address ?? '', ordered[0]?.family);
    });
  };

  watch(socket: Socket): void {
    const tried: Address[] = [];
    const avoid = (address: Address | undefined): void => {
      if (address !== undefined) address.avoidedUntilMs = this.#clock.now() + AVOID_MS;
    };
    socket.on('connectionAttempt', (ip: string) => {
      const address = this.#addresses.get(ip);
      if (address === undefined) return;
      address.lastAttempt = ++this.#attempts;
      // Only one connection at a time tests whether an address is back.
      if (address.avoidedUntilMs !== undefined) avoid(address);
      tried.push(address);
    });
    socket.on('connectionAttemptFailed', (ip: string) => avoid(this.#addresses.get(ip)));
    socket.on('connectionAttemptTimeout', (ip: string) => avoid(this.#addresses.get(ip)));
    socket.once('connect', () => {
      const reached = tried.pop();
      if (reached === undefined) return;
      reached.avoidedUntilMs = undefined;
      this.#family = reached.family;
      for (const address of tried) address.wasReplaced = true;
    });
  }

  describe(): string[] {
    const addresses = this.#inUse();
    if (addresses.length < 2) return [];
    const notes = [`${this.#server} has ${addresses.length} addresses, which take turns for new connections: ${list(addresses)}`];
    const replaced = addresses.filter(({ wasReplaced }) => wasReplaced);
    if (replaced.length > 0)
      notes.push(`connections to ${this.#server} failed at ${list(replaced)}, and went to its other addresses instead`);
    return notes;
  }

  #inUse(): Address[] {
    return [...this.#addresses.values()].filter(({ family }) => family === this.#family);
  }

  /**
   * Puts first the address that has waited longest for its turn. Only the IP version that the resolver prefers takes turns. The
   * other version is a fallback, because it mostly leads to the same servers, and for localhost it may lead to another program.
   */
  #order(found: readonly LookupAddress[]): LookupAddress[] {
    const earlier = this.#addresses;
    this.#addresses = new Map();
    for (const { address, family } of found.toSorted((one, other) => one.address.localeCompare(other.address))) {
      const unused = { address, family, lastAttempt: 0, avoidedUntilMs: undefined, wasReplaced: false };
      this.#addresses.set(address, earlier.get(address) ?? unused);
    }
    const nowMs = this.#clock.now();
    const rank = ({ family, avoidedUntilMs = -Infinity }: Address): number => {
      if (avoidedUntilMs > nowMs) return 2;
      return family === found[0]?.family ? 0 : 1;
    };
    // Generators begin at different addresses, because each may make only one connection.
    const addresses = [...this.#addresses.values()];
    addresses.push(...addresses.splice(0, threadId % addresses.length));
    return addresses.toSorted((one, other) => rank(one) - rank(other) || one.lastAttempt - other.lastAttempt);
  }
}

function list(addresses: readonly Address[]): string {
  const shown = addresses.slice(0, MAX_NOTED_ADDRESSES).map(({ address }) => address);
  return addresses.length > shown.length ? `${shown.join(', ')} and others` : shown.join(', ');
}
