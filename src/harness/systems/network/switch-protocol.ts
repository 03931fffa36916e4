// Commands from the run to the switch that carries the packets of containers.

import type { NetworkCommands } from '../../links/protocol.ts';
import type { SampleRequest, SocketSample } from '../sockets/sample-worker.ts';

export interface SwitchCommands extends NetworkCommands {
  /** Sets up the switch. It must be the first command, and fails if the kernel lacks a feature that the faults need. */
  readonly start: { readonly ask: SwitchPlan; readonly answer: readonly MissingMechanism[] };
  /** Takes the cables out of borrowed containers. The switch also does so when its input closes, and on SIGTERM. */
  readonly release: { readonly ask: object; readonly answer: null };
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
  /** Names of the kernel features that later faults may need. `start` responds with those that are missing. */
  readonly laterMechanisms: readonly string[];
  /** Whether the containers outlive the switch, and keep their mapped ports. */
  readonly borrows: boolean;
  /** Seed for jitter. */
  readonly seed: number;
}

export interface MissingMechanism {
  readonly name: string;
  readonly problem: string;
  readonly remedy: string;
}

export function describeMissing(missing: readonly MissingMechanism[]): string {
  const lines = missing.map(({ name, problem, remedy }) => `  ${name}: ${problem}\n    remedy: ${remedy}`);
  return ["the Docker engine's machine lacks these kernel features or tools:", ...lines].join('\n');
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
  /** Present for borrowed containers, which the load reaches at their mapped ports and not at entrances. */
  readonly mapped?: MappedTraffic | undefined;
}

export interface MappedTraffic {
  /** The addresses from which containers see the connections of the load's machine. */
  readonly clients: readonly string[];
  /** The exposed ports of each member. */
  readonly ports: Readonly<Record<string, readonly ExposedPort[]>>;
}

export interface ExposedPort {
  readonly protocol: 'tcp' | 'udp';
  readonly port: number;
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

export function subnetOf(address: string, bits: number): string {
  const kept = address.split('.').map((byte, at) => Number(byte) & (0xff_00 >> Math.min(8, Math.max(0, bits - 8 * at))));
  return `${kept.join('.')}/${bits}`;
}

/** @param subnet in CIDR notation, or a single address */
export function isInSubnet(address: string, subnet: string): boolean {
  const [, bits] = subnet.split('/');
  return bits === undefined ? address === subnet : subnetOf(address, Number(bits)) === subnet;
}

/** The address at which one container reaches another. Undefined if they share no network. */
export function addressFor(sender: RunningContainer, receiver: RunningContainer): string | undefined {
  return receiver.addresses.find(({ subnet }) => sender.addresses.some((own) => own.subnet === subnet))?.address;
}
