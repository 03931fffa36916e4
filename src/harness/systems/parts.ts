// The parts of a system: interfaces for the actions that it supports. A fault asks for a part, and does not know which kind of
// system provides it. Members are named by their IDs.

import type { DiskCounts, DiskFaults, DiskLoss, DiskModel } from './disk/vocabulary.ts';
import type { RecordedCalls } from '../links/recorder/records.ts';
import type { AppliedRules, DirectedRule, Direction, DirectionCounters } from '../links/rule.ts';

/** The optional abilities of a system. A system has only the parts that it can provide. */
export interface Parts {
  readonly processes?: ProcessControl | undefined;
  readonly pausing?: PauseControl | undefined;
  readonly data?: DataControl | undefined;
  readonly network?: NetworkControl | undefined;
  /** Present if `network` consists of links (user-space proxies), which can act on single connections. */
  readonly proxies?: true | undefined;
  /** Present if those links read HTTP and gRPC calls, which they do only if a fault or `recordDetails` needs it. */
  readonly requests?: CallWitness | undefined;
  readonly sockets?: Sockets | undefined;
  readonly membership?: Membership | undefined;
  readonly roles?: Roles | undefined;
  readonly clocks?: Injector<ClockInjection, ClockState> | undefined;
  readonly disks?: Injector<DiskInjection, DiskState> | undefined;
  readonly simulatedDisks?: SimulatedDisks | undefined;
  readonly files?: DataFiles | undefined;
  readonly disconnecting?: DisconnectControl | undefined;
  /** Drops packets from and to a member, each with probability 0 < p <= 1. */
  readonly packetFilter?: ((member: string, probability: number) => Promise<PacketFilter>) | undefined;
  /** Delays the packets that a member sends. */
  readonly packetDelay?: ((member: string, delay: Delay) => Promise<PacketDelay>) | undefined;
}

export type Part = keyof Parts;

/** `Parts`, with the parts named in `Some` known to be present. */
export type With<Some extends Part> = Parts & { readonly [P in Some]: NonNullable<Parts[P]> };

/**
 * What a system needs in order to have each part. Error messages show this text if a kind of system lacks the part, and gives no
 * reason of its own.
 */
export const PARTS: Readonly<Record<Part, string>> = {
  processes: 'services that can be killed and started',
  pausing: 'services that can be paused',
  data: 'services whose data can be deleted',
  network: 'links between the members',
  proxies: 'proxies between your own services, which processes({...}), containers({...}) and compose() have',
  requests: 'proxies between your own services that carry plain HTTP or gRPC',
  sockets: 'services that are processes on Linux',
  membership: 'nodes that can join and leave a cluster, such as those of processes({...})',
  roles: 'to know who leads',
  clocks: 'a program that lets its clock be set',
  disks: 'a program whose writes can be delayed or made to fail',
  simulatedDisks: 'a simulated disk, which services of processes({...}) can have',
  files: 'the data folder of a service of processes({...})',
  disconnecting: "services in containers, which containers({...}) makes, or processes({...}, { network: 'private' })",
  packetFilter: 'Windtunnel nodes in containers (--target docker)',
  packetDelay: 'pods and Chaos Mesh: kubernetes({ chaosMesh: true })',
};

export interface ProcessControl {
  /** Kills a member with SIGKILL. Resolves with the signal or the exit code that ended it. */
  crash(member: string): Promise<string>;
  /** Asks a member to end. Resolves with 'exit code 0', 'in good order, ...' or the failure. */
  shutDown(member: string): Promise<string>;
  /** Starts a member again with its existing data. Resolves when the member is ready. */
  restart(member: string): Promise<void>;
  /** Resolves with how the member's process ended, when it does. */
  ended(member: string): Promise<string>;
  /** Returns observations of the latest exit that a fault caused, beyond its signal or exit code. */
  seenOfEnd?(member: string): readonly string[];
  /**
   * Describes a member's restart, in a system where the member may lose its data. The text follows the member's name. Default:
   * 'came back on its data'.
   */
  seenOfReturn?(member: string): string;
}

export interface PauseControl {
  /** Freezes a member. Resolves when the operating system reports it as stopped. */
  pause(member: string): Promise<void>;
  /** Resolves when the member runs. */
  resume(member: string): Promise<void>;
  isPaused(member: string): Promise<boolean>;
}

export interface DataControl {
  /** Kills a member and deletes its data. Resolves with how it ended. */
  wipe(member: string): Promise<string>;
  /**
   * Resolves when a wiped and restarted member has caught up. Rejects after `timeoutMs`. Missing if
   * the system cannot tell.
   */
  waitForRejoin?(member: string, timeoutMs: number): Promise<void>;
}

/** Controls the traffic between members, and from the load. Every method rejects if the links or the switch are gone. */
export interface NetworkControl {
  /** Adds rules to those of other faults. Resolves when they take effect. */
  apply(rules: readonly DirectedRule[]): Promise<AppliedRules>;
  /** Resets every connection between the given senders and receivers. Returns the number of connections. */
  reset(directions: readonly Direction[]): Promise<number>;
  counters(): Promise<readonly DirectionCounters[]>;
  /** Sends probe messages one after another. Returns the latency in ms of each message that arrived in time. */
  probe(direction: Direction, messages: number, timeoutMs: number): Promise<readonly number[]>;
  /** Whether traffic can flow in this direction at all. False, for example, between containers that share no network. */
  joins?(direction: Direction): boolean;
}

export interface CallWitness {
  /** Returns the calls between members so far. They are kept only for `recordDetails`. */
  calls(): Promise<RecordedCalls>;
}

/** The sockets of the members' processes, and of the load. */
export interface Sockets {
  /**
   * Starts to look for open connections that bypass a fault. Such a connection lets the `blocked` traffic pass, because it does
   * not go through the links (proxies) or the switch that the part `network` controls.
   */
  watch(blocked: readonly Direction[]): SocketWatch;
}

export interface SocketWatch {
  /** Stops watching, and resolves with the findings of at least one sample. Never rejects. */
  stop(): Promise<SocketFindings>;
}

export interface SocketFindings {
  readonly looks: number;
  /** One description for each connection that bypassed the fault. */
  readonly bypasses: readonly string[];
  /** The sockets that could not be inspected, and why. */
  readonly unseen: readonly string[];
}

/**
 * Adds members to a running system, and removes them. A `step` is a sentence that says what the service's own `join` or `leave`
 * function did, if it has one.
 */
export interface Membership {
  /** Spare members, and those that have left. */
  absent(): readonly { readonly id: string; readonly service: string }[];
  /**
   * Starts an absent member, and runs its service's `join`. Resolves with a sentence that says what `join` did, or with undefined
   * if the service has no `join`.
   */
  join(member: string): Promise<string | undefined>;
  /** Runs the `leave` function of the member's service, stops the member and deletes its data. */
  leave(member: string): Promise<Departure>;
}

export interface Departure {
  readonly step: string | undefined;
  /** How the member's process ended. */
  readonly how: string;
}

export interface Roles {
  /** Whether the system must elect a new leader when it loses one. */
  readonly elects: boolean;
  /** The running leader of the highest term. @param service default: the only service that has a leader */
  leader(service?: string): string | undefined;
  /** Resolves with the first leader. Rejects with LaunchError after `timeoutMs`. */
  waitForLeader(timeoutMs: number): Promise<string>;
  /** Describes the last results of the scenario's function `role`, if it has one. @param service default: all services */
  answers?(service?: string): RoleAnswers | undefined;
}

export interface RoleAnswers {
  /** Says what `role` did for each member, and what it must return if it did not. */
  readonly text: string;
  /** Whether `role` returned a value that is no role, such as 'Leader' or true. */
  readonly hasWrongValue: boolean;
}

export interface Injector<Injection, State> {
  /**
   * Resolves with the member's state before and after, when the injection is in effect.
   * @throws LaunchError if the member is down, refuses or does not respond. In the last case, the injection may be in effect.
   */
  inject(member: string, injection: Injection): Promise<{ readonly before: State; readonly after: State }>;
}

export type ClockInjection =
  | { readonly inject: 'clock-skew'; readonly offsetMs: number; readonly drift: number }
  | { readonly inject: 'none'; readonly of: 'clock-skew' };

export interface ClockState {
  readonly wallMs: number;
  readonly monotonicMs: number;
}

/** A disk fault to inject into a member, or 'none' to undo one. A member with a full disk is expected to exit. */
export type DiskInjection =
  | { readonly inject: 'slow-disk'; readonly delayMs: number }
  | { readonly inject: 'full-disk' }
  | { readonly inject: 'none'; readonly of: 'slow-disk' | 'full-disk' };

/** A member's syncs since its disk became slow. */
export interface DiskState {
  readonly syncs: number;
  readonly shortestSyncMs: number;
  readonly longestSyncMs: number;
}

/** A simulated disk under each member's data folder. The disks exist only if a fault needs them. */
export interface SimulatedDisks {
  readonly model: DiskModel;
  /** Members that have a simulated disk. Empty if no fault of the scenario needs one. */
  readonly members: readonly string[];
  /**
   * Simulates a power failure: freezes the victims' disks, awaits `beforeKill`, kills the victims, and undoes what they had not
   * synced. Resolves with one entry for each victim. The victims are not restarted.
   */
  cutPower(victims: readonly PowerCut[], beforeKill?: () => Promise<unknown>): Promise<readonly PowerLoss[]>;
  /** Sets the given disk faults, and leaves the others unchanged. They stay in effect when the member restarts. */
  setFaults(member: string, faults: Partial<DiskFaults>): Promise<void>;
  counts(member: string): Promise<DiskCounts>;
  /** Like `counts`, but excludes the disk use during the member's starts. */
  countsInService(member: string): Promise<Pick<DiskCounts, 'fsyncs' | 'writtenBytes'>>;
}

export interface PowerCut {
  readonly member: string;
  /** Seed that chooses the unsynced sectors that survive. Default: none survives. */
  readonly tornSeed?: number | undefined;
}

export interface PowerLoss extends DiskLoss {
  readonly member: string;
  /** How the member's process ended. Undefined if it was not running. */
  readonly how: string | undefined;
  /** Bytes that were ever written to this disk. */
  readonly writtenBytes: number;
}

export interface DataFiles {
  /** Path of the member's data folder. */
  folder(member: string): string;
}

/** Takes members off their network. Every method rejects for a member that does not run. */
export interface DisconnectControl {
  disconnect(member: string): Promise<void>;
  reconnect(member: string): Promise<void>;
  isConnected(member: string): Promise<boolean>;
}

export interface PacketFilter {
  /** Number of dropped packets, as the kernel counts them. */
  dropped(): Promise<number>;
  lift(): Promise<void>;
}

export interface Delay {
  readonly delayMs: number;
  readonly jitterMs: number;
}

export interface PacketDelay {
  isInForce(): Promise<boolean>;
  lift(): Promise<void>;
}
