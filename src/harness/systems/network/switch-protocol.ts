// Commands from the run to the switch that carries the packets of containers.

import type { NetworkCommands } from '../../links/protocol.ts';
import type { SampleRequest, SocketSample } from '../sockets/sample-worker.ts';

export interface SwitchCommands extends NetworkCommands {
  /** Sets up the switch. It must be the first command, and fails if the kernel lacks a feature that the faults need. */
  readonly start: { readonly ask: SwitchPlan; readonly answer: null };
  /** Connects the containers that run now to the switch, and updates their routes. It may be repeated. */
  readonly wire: { readonly ask: Wiring; readonly answer: null };
  /** Takes one sample of the members' sockets. Only the switch can see their processes. */
  readonly sockets: { readonly ask: SampleRequest; readonly answer: SocketSample };
}

export interface SwitchPlan {
  readonly members: readonly string[];
  readonly entrances: readonly Entrance[];
  /** Names of the kernel features that the faults need. */
  readonly mechanisms: readonly string[];
  /** Seed for jitter. */
  readonly seed: number;
}

/** A port of the switch at which the load reaches a port of a member. */
export interface Entrance {
  readonly listens: number;
  readonly member: string;
  readonly port: number;
}

export interface Wiring {
  /** The members that run. */
  readonly running: readonly RunningContainer[];
  /** Addresses in the members' subnets that belong to no member, such as gateways. */
  readonly others: readonly string[];
}

export interface RunningContainer {
  readonly member: string;
  /** Process ID on the engine's machine. */
  readonly pid: number;
  /** One address for each of the container's networks. */
  readonly addresses: readonly NetworkAddress[];
}

export interface NetworkAddress {
  readonly address: string;
  /** Subnet in CIDR notation, such as '172.18.0.0/16'. */
  readonly subnet: string;
}

/** The load's address, as members see it. It is private, and in none of Docker's default pools. */
export const ENTRANCE_ADDRESS = '172.16.255.254';

/** The address at which one container reaches another. Undefined if they share no network. */
export function addressFor(sender: RunningContainer, receiver: RunningContainer): string | undefined {
  return receiver.addresses.find(({ subnet }) => sender.addresses.some((own) => own.subnet === subnet))?.address;
}
