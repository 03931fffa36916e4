// The links of a cluster: one for each ordered pair of nodes, and two from the clients to each
// node, for gRPC and HTTP.

import { CLIENT } from '../../../links/rule.ts';
import type { LinkPlan } from '../../../links/link-table.ts';

/** A node's gRPC and HTTP addresses, each as host:port. */
interface Addresses {
  readonly grpc: string;
  readonly http: string;
}

export interface DirectAddresses extends Addresses {
  readonly id: string;
}

/** A node's direct addresses, as seen from different places. */
export interface NodePlace {
  readonly id: string;
  readonly listen: Addresses;
  /** Where the other nodes and the links reach the node. */
  readonly inside: Addresses;
  /** Where this process and the generators reach the node. */
  readonly outside: Addresses;
}

/** host:port at which nodes and clients reach one another, through links or directly. */
export interface Routes {
  peer(from: string, to: string): string;
  client(node: string): string;
  clientHttp(node: string): string;
}

/** Returns a plan for every link of the cluster. The caller must fill in `listen`. */
export function linkPlans(nodes: readonly DirectAddresses[]): LinkPlan[] {
  const peers = nodes.flatMap(({ id: from }) =>
    nodes.filter(({ id }) => id !== from).map(({ id: to, grpc: upstream }) => ({ from, to, listen: '', upstream })),
  );
  const clients = nodes.flatMap(({ id: to, grpc, http }) =>
    [grpc, http].map((upstream) => ({ from: CLIENT, to, listen: '', upstream })),
  );
  return [...peers, ...clients];
}

/** Returns the routes that lead through the links. @param addresses address of each plan's link, in the same order */
export function routesThrough(plans: readonly LinkPlan[], addresses: readonly string[]): Routes {
  const find = (from: string, to: string) => addresses.filter((_, at) => plans[at]?.from === from && plans[at].to === to);
  return {
    peer: (from, to) => find(from, to)[0] as string,
    client: (node) => find(CLIENT, node)[0] as string,
    clientHttp: (node) => find(CLIENT, node)[1] as string,
  };
}

export function directRoutes(nodes: readonly NodePlace[]): Routes {
  const find = (node: string) => nodes.find(({ id }) => id === node) as NodePlace;
  return {
    peer: (_, to) => find(to).inside.grpc,
    client: (node) => find(node).outside.grpc,
    clientHttp: (node) => find(node).outside.http,
  };
}
