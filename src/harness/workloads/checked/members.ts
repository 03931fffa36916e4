// Finds the members that the final reads query one by one.

import { servicesOf } from '../addresses.ts';
import { SharedHttp } from '../clients/shared-http.ts';
import type { KnownMember, SharedContext } from '../driver.ts';
import type { HttpConnections } from '../http/connections.ts';
import type { Detour } from '../http/transport.ts';
import type { ClientContext } from './client.ts';

interface Place {
  /** The member's name, or its address if it has none. */
  readonly name: string;
  readonly service: string;
  /** host:port */
  readonly address: string;
}

/**
 * Returns the running members of all services that have several members, including members that joined during the run.
 * @param services addresses at the start of the load
 */
export function placesOf(services: Readonly<Record<string, readonly string[]>>, members: readonly KnownMember[]): Place[] {
  return Object.entries(services).flatMap(([service, first]) => {
    const addresses = new Set([
      ...first,
      ...members.filter((member) => member.service === service).map(({ endpoint }) => endpoint),
    ]);
    const places = [...addresses].flatMap((address) => {
      const member = members.find(({ endpoint, httpEndpoint }) => address === endpoint || address === httpEndpoint);
      return member?.runs === false ? [] : [{ name: member?.id ?? address, service, address }];
    });
    return places.length > 1 ? places : [];
  });
}

/** The member to which the clients of a final read are pinned. */
export interface Pin extends Place {
  /**
   * Whether a client has asked for this member's name or address, or has sent the member a request. If not, the client's reads
   * say nothing about the member.
   */
  isUsed: boolean;
}

/**
 * The HTTP state of clients that must reach one particular member. A request for a path, such as '/kv/1', normally goes to each
 * member of a service in turn. With this class, it always goes to the member that `pin` names.
 */
export class PinnedHttp extends SharedHttp {
  readonly #pin: Pin;

  constructor(pin: Pin, context: SharedContext) {
    const { service, address } = pin;
    const services = servicesOf(context);
    const hasPaths = services[service]?.some((each) => context.httpEndpoints.includes(each)) === true;
    super({ ...context, services: { ...services, [service]: [address] }, ...(hasPaths && { httpEndpoints: [address] }) });
    this.#pin = pin;
  }

  override connectionsTo(origin: string, detour?: Detour): HttpConnections {
    // With `socketPath`, every request goes to that socket, whichever member its URL names.
    if (this.transport.options.socketPath === undefined)
      this.#pin.isUsed ||= origin === URL.parse(`http://${this.#pin.address}`)?.origin;
    return super.connectionsTo(origin, detour);
  }
}

/**
 * Returns a context whose `address` returns the address of the member that `pin` names. The `http` of `context` must already be a
 * PinnedHttp.
 */
export function pinnedTo(pin: Pin, context: ClientContext): ClientContext {
  const last = Object.keys(context.addresses).at(-1);
  return {
    ...context,
    address(service = last) {
      // A client that has been abandoned gets the usual address. Such a client may still be searching for a leader, and must not
      // mark the pinned member as read.
      if (service !== pin.service || context.signal.aborted) return context.address(service);
      pin.isUsed = true;
      return pin.address;
    },
    get member() {
      pin.isUsed = true;
      return pin.name;
    },
  };
}
