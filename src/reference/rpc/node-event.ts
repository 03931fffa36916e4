// Events that a node prints on standard output, one JSON object per line. The harness reads role
// changes from them, people read them as a log.

import type { Role } from '../raft/protocol.ts';
import type { InjectionKind, InjectionReport } from './injection.ts';

/** `time` is wall-clock milliseconds. */
export type NodeEvent = { readonly time: number; readonly node: string } & (
  | { readonly event: 'listening'; readonly grpcPort: number; readonly httpPort: number; readonly pid: number }
  | { readonly event: 'role'; readonly role: Role; readonly term: number; readonly leader?: string }
  /** The node has read its disk and knows whether it may take part. */
  | {
      readonly event: 'recovered';
      readonly logEntries: number;
      readonly appliedIndex: number;
      readonly term: number;
      /** Length of an unfinished write that was cut off the log's end. */
      readonly cutBytes?: number;
      /** The disk was lost. Until `rejoined`, the node neither votes nor counts for a majority. */
      readonly recovers?: true;
    }
  /** The data folder is empty, and some nodes have not said yet whether the cluster is new. */
  | { readonly event: 'founding'; readonly waitsFor: readonly string[] }
  /** A peer sent a message that no correct node sends. It was ignored. */
  | { readonly event: 'refused'; readonly peer: string; readonly problem: string }
  /** The node lost its disk, has now caught up to `index`, and takes part again. */
  | { readonly event: 'rejoined'; readonly index: number }
  /**
   * The state machine has applied everything up to `index`, an entry of `term`. Printed at every
   * 1,000th index, at changes of role, and at the end. Nodes with different checksums at one index
   * have applied different things (see store/applied.ts).
   */
  | {
      readonly event: 'applied';
      readonly index: number;
      readonly term: number;
      readonly checksum: number;
      /** Hash of all rows, equal on all nodes. Printed at the end, unless the database is large. */
      readonly digest?: string;
    }
  /** Hash of all rows after the entry at `index`. Printed every few minutes. */
  | { readonly event: 'digest'; readonly index: number; readonly digest: string }
  /** A peer's database has another digest at `index`. */
  | { readonly event: 'replicas-differ'; readonly index: number; readonly peer: string }
  /** Received a copy of a peer's database as of `index`, because no log has the missing entries. */
  | {
      readonly event: 'snapshot-received';
      readonly peer: string;
      readonly index: number;
      readonly bytes: number;
      readonly seconds: number;
    }
  /** The copy arrived incomplete. The node asks again. */
  | { readonly event: 'snapshot-broken'; readonly peer: string; readonly problem: string }
  /** The copy is now this node's database. */
  | { readonly event: 'snapshot-installed'; readonly index: number }
  /** The database was damaged. It is rebuilt from the log or a peer's copy before any read. */
  | { readonly event: 'store-rebuilt'; readonly reason: string }
  | { readonly event: 'link'; readonly peer: string; readonly problem?: string }
  | { readonly event: 'canary'; readonly canary: string }
  | ({ readonly event: 'injected'; readonly request: number; readonly inForce: readonly InjectionKind[] } & InjectionReport)
  | { readonly event: 'injection-refused'; readonly request: number; readonly problem: string }
  /** Spans of sampled traces since the start: sent, or dropped for lack of room or on the way. */
  | { readonly event: 'traces'; readonly exported: number; readonly dropped: number; readonly problem?: string }
  | { readonly event: 'fatal'; readonly message: string }
  | { readonly event: 'stopped'; readonly reason: string }
);
