import type { Clock } from '../../runtime/clock.ts';
import type { Random } from '../../runtime/random.ts';
import type { AppliedRules, DirectedRule, Direction, DirectionCounters } from '../links/rule.ts';

/** Something that can be done to a system. Faults say which they need. */
export type Capability =
  /** Members can be killed, stopped and started. */
  | 'process-control'
  /** Members can be halted, and continue where they were. */
  | 'pausing'
  /** A member's data can be deleted, and it recovers from that. */
  | 'data-folder'
  /** Traffic between members, and from the load, goes through links. */
  | 'links'
  /** The run knows which member leads. */
  | 'roles'
  /** Members' clocks can be set. */
  | 'clock'
  /** Members' disks can be made slow or full. */
  | 'disk'
  /** Members run in containers that can be taken off their network. */
  | 'containers'
  /** Packets from and to members can be dropped. */
  | 'packet-filter'
  /** Packets that members send can be delayed. */
  | 'packet-delay';

export interface Member {
  /** Such as 'n1' or 'api-2'. A single member has the name of its service. */
  readonly id: string;
  readonly service: string;
  readonly hasRoles: boolean;
}

/** The links of a cluster. Every method rejects if they are gone. */
export interface LinkControl {
  /** Adds rules to those of other faults. Resolves when they take effect. */
  apply(rules: readonly DirectedRule[]): Promise<AppliedRules>;
  /** Resets every connection that carries one of the directions. Returns their number. */
  reset(directions: readonly Direction[]): Promise<number>;
  counters(): Promise<readonly DirectionCounters[]>;
  /** Sends messages one after another. Returns the latency in ms of each that arrived in time. */
  probe(direction: Direction, messages: number, timeoutMs: number): Promise<readonly number[]>;
}

/** The containers of a cluster. Every method rejects for a node that does not run. */
export interface ContainerControl {
  disconnect(node: string): Promise<void>;
  reconnect(node: string): Promise<void>;
  isConnected(node: string): Promise<boolean>;
  /** Why packets cannot be dropped here, if so. */
  readonly cannotDropPackets: string | undefined;
  /** Drops packets from and to a node, each with probability 0 < p <= 1. */
  dropPackets(node: string, probability: number): Promise<PacketFilter>;
  /** Delays the packets that a node sends. Missing where packets cannot be delayed. */
  delayPackets?(node: string, delay: { readonly delayMs: number; readonly jitterMs: number }): Promise<PacketDelay>;
}

export interface PacketDelay {
  isInForce(): Promise<boolean>;
  lift(): Promise<void>;
}

export interface PacketFilter {
  /** Number of dropped packets, as the kernel counts them. */
  dropped(): Promise<number>;
  lift(): Promise<void>;
}

/** A fault that a node causes inside itself. */
export type NodeInjection =
  | { readonly inject: 'clock-skew'; readonly offsetMs: number; readonly drift: number }
  | { readonly inject: 'slow-disk'; readonly delayMs: number }
  | { readonly inject: 'full-disk' }
  | { readonly inject: 'none'; readonly of: 'clock-skew' | 'slow-disk' | 'full-disk' };

/** A node's clocks, and the syncs of its log since its disk became slow. */
export interface NodeState {
  readonly wallMs: number;
  readonly monotonicMs: number;
  readonly syncs: number;
  readonly shortestSyncMs: number;
  readonly longestSyncMs: number;
}

/** What can be done to a system and its members, which are named by their ids. */
export interface SystemControl {
  readonly nodes: readonly {
    readonly id: string;
    /** host:port of the member itself, without links. */
    readonly directHttpEndpoint?: string;
  }[];
  /** Whether the system replaces a leader that is out. Default true. */
  readonly elects?: boolean;
  /** Undefined if there are no links. Then no network faults are possible. */
  readonly links: LinkControl | undefined;
  /** Undefined if the members do not run in containers. */
  readonly containers?: ContainerControl | undefined;
  /** The member that leads a service now. The service is optional if only one has leaders. */
  leader(service?: string): string | undefined;
  /** Kills the process. Resolves with the signal or the exit code that ended it. */
  crash(node: string): Promise<string>;
  restart(node: string): Promise<void>;
  /** Kills the node and deletes its data. Resolves with how it ended. */
  wipe(node: string): Promise<string>;
  /** Resolves when a wiped and restarted node has caught up. Rejects after `timeoutMs`. */
  waitForRejoin(node: string, timeoutMs: number): Promise<void>;
  /** Ends the node normally. Resolves with 'exit code 0', 'in good order, ...' or the failure. */
  shutDown(node: string): Promise<string>;
  /** Resolves with how the node's process ended, when it does. */
  ended(node: string): Promise<string>;
  /** Resolves with the node's measurements before and after, when the injection is in effect. */
  inject(node: string, injection: NodeInjection): Promise<{ readonly before: NodeState; readonly after: NodeState }>;
  /** Stops the process without ending it. Resolves when it has stopped. */
  pause(node: string): Promise<void>;
  /** Continues a paused process. Resolves when it runs. */
  resume(node: string): Promise<void>;
  isPaused(node: string): Promise<boolean>;
}

/** What the run sees during a fault. */
interface FaultWitness {
  operationsSucceeded(): number;
  /** The highest term in which a member said that it leads, or 0. */
  highestLeaderTerm(): number;
}

export interface FaultSurroundings {
  readonly system: SystemControl;
  readonly everybody: readonly Member[];
  readonly witness: FaultWitness;
  readonly clock: Clock;
  /** Seeded. Each fault has a stream of its own. */
  readonly random: Random;
  /** Aborted when the run is to end. Anything that takes long should stop then. */
  readonly signal: AbortSignal;
}
