import { ExpectedError } from '../../runtime/exit-code.ts';
import type { Role } from '../../reference/raft/protocol.ts';
import type { Injection, InjectionReport } from '../../reference/rpc/injection.ts';
import type { TraceCounts } from '../../telemetry/tracing.ts';
import type { ContainerControl, LinkControl } from '../faults/system-control.ts';

export interface ClusterNode {
  /** 'n1', 'n2', ... */
  readonly id: string;
  /** host:port for clients of its gRPC server. This is a link if the cluster has links. */
  readonly endpoint: string;
  /** host:port for clients of its HTTP server. */
  readonly httpEndpoint: string;
  /** host:port of the gRPC server itself, bypassing the links. */
  readonly directEndpoint: string;
  readonly directHttpEndpoint: string;
}

/** A report by a node, or an observation about it. Times are wall-clock milliseconds. */
export type ClusterEvent =
  | {
      readonly type: 'role';
      readonly node: string;
      readonly wallMs: number;
      readonly role: Role;
      readonly term: number;
      readonly leader?: string;
    }
  /** The node has applied everything up to `index`. `term` belongs to that entry. See NodeEvent. */
  | {
      readonly type: 'applied';
      readonly node: string;
      readonly wallMs: number;
      readonly index: number;
      readonly term: number;
      readonly checksum: number;
      readonly digest?: string;
    }
  /** The harness deleted the node's data. */
  | { readonly type: 'wiped'; readonly node: string; readonly wallMs: number }
  /** The node noticed that its data is gone. It does not vote until it reports `rejoined`. */
  | { readonly type: 'recovering'; readonly node: string; readonly wallMs: number }
  /** The node has recovered everything up to `index` after losing its data, and votes again. */
  | { readonly type: 'rejoined'; readonly node: string; readonly wallMs: number; readonly index: number }
  /** The node copied the database of `from`, because no log still had all that it lacked. */
  | {
      readonly type: 'got-snapshot';
      readonly node: string;
      readonly wallMs: number;
      readonly from: string;
      readonly index: number;
      readonly bytes: number;
      readonly seconds: number;
    }
  /** Numbers of spans that the node sent and lost. Reported only on a clean shutdown. */
  | ({ readonly type: 'traces'; readonly node: string; readonly wallMs: number } & TraceCounts)
  /** The node's log is not complete. `note` says why. */
  | { readonly type: 'log-cut'; readonly node: string; readonly wallMs: number; readonly note: string }
  | { readonly type: 'started'; readonly node: string; readonly wallMs: number }
  /** `expected` is true if the harness stopped or killed the node. */
  | { readonly type: 'exited'; readonly node: string; readonly wallMs: number; readonly expected: boolean; readonly how: string };

export interface Cluster {
  readonly nodes: readonly ClusterNode[];
  /** Links that carry all traffic between and to the nodes. Undefined if the cluster has none. */
  readonly links: LinkControl | undefined;
  /** Undefined if the nodes are not in containers that the harness controls. */
  readonly containers?: ContainerControl | undefined;
  /** The running leader of the highest term. @param service default: the only one with leaders */
  leader(service?: string): string | undefined;
  /** Whether the nodes elect a new leader when theirs is lost. Default true. */
  readonly elects?: boolean;
  /** Oldest first. */
  readonly events: readonly ClusterEvent[];
  /** Calls `listener` for every event from now on. Returns a function that unsubscribes. */
  onEvent(listener: (event: ClusterEvent) => void): () => void;
  /** Resolves with the first leader. Rejects with LaunchError after `timeoutMs`. */
  waitForLeader(timeoutMs: number): Promise<string>;
  /** Kills a node with SIGKILL. Resolves with how it ended. */
  crash(node: string): Promise<string>;
  /**
   * Kills a node and deletes its data. Resolves with how it ended. After the next `restart`, the
   * node must not vote before it has caught up.
   */
  wipe(node: string): Promise<string>;
  /** Resolves when a wiped node has caught up. Rejects with LaunchError after `timeoutMs`. */
  waitForRejoin(node: string, timeoutMs: number): Promise<void>;
  /** Asks a node to end. Resolves with how it ended: 'exit code 0' or 'in good order, ...'. */
  shutDown(node: string): Promise<string>;
  ended(node: string): Promise<string>;
  /**
   * Injects a fault. Resolves with the node's measurements when the fault is in force. A node with
   * a full disk is then expected to end.
   * @throws LaunchError if the node is down, refuses, or does not answer within 5 s. Without an
   * answer, the fault may be in force.
   */
  inject(node: string, injection: Injection): Promise<InjectionReport>;
  /** Starts a node on the data it left. Resolves when the node answers. */
  restart(node: string): Promise<void>;
  /** Freezes a node. Resolves when the operating system reports it as stopped. */
  pause(node: string): Promise<void>;
  resume(node: string): Promise<void>;
  isPaused(node: string): Promise<boolean>;
  /** Stops every node. Never rejects. */
  stop(): Promise<void>;
}

/** The cluster did not start, or an action on it failed. The message has the node's last output. */
export class LaunchError extends ExpectedError {
  override readonly name = 'LaunchError';
}
