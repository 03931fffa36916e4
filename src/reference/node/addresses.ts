// Where clients reach the nodes. In a network of containers, that is a node's name. On the machine
// that runs them, it is a published port. The address that a client called shows its network, so it
// gets addresses in that network.

import type { NodeId } from '../raft/protocol.ts';

export interface NodeAddressesOptions {
  readonly id: NodeId;
  /** host:port for gRPC. */
  readonly listen: string;
  /** Every other node, with the host:port where this node reaches it. */
  readonly peers: ReadonlyMap<NodeId, string>;
  /**
   * Where clients reach the nodes, if peers use other addresses. Each node has one host:port per
   * network, with the networks in the same order everywhere.
   */
  readonly advertised?: ReadonlyMap<NodeId, readonly string[]> | undefined;
}

export class NodeAddresses {
  readonly #options: NodeAddressesOptions;

  constructor(options: NodeAddressesOptions) {
    this.#options = options;
  }

  /**
   * host:port of a node, or '' if it is unknown.
   * @param called where the client says that it reached this node: `:authority` in gRPC, `host` in
   * HTTP, which has another port. If that is not advertised, as behind an unknown tunnel, the first
   * network is used
   */
  of(node: NodeId, called?: string): string {
    const { id, listen, peers, advertised } = this.#options;
    const known = advertised?.get(node);
    return known?.[this.#networkOf(called)] ?? known?.[0] ?? (node === id ? listen : (peers.get(node) ?? ''));
  }

  get ownHosts(): readonly string[] {
    const { id, listen, advertised } = this.#options;
    return [listen, ...(advertised?.get(id) ?? [])].map(hostOf);
  }

  #networkOf(called: string | undefined): number {
    const own = this.#options.advertised?.get(this.#options.id);
    if (own === undefined || called === undefined) return 0;
    const exact = own.indexOf(called);
    return Math.max(0, exact >= 0 ? exact : own.findIndex((address) => hostOf(address) === hostOf(called)));
  }

  /** This node comes first. */
  get members(): readonly NodeId[] {
    return [this.#options.id, ...this.#options.peers.keys()];
  }
}

function hostOf(address: string): string {
  return address.replace(/:\d+$/, '');
}
