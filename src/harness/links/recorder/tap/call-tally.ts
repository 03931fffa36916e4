// Counts the calls and connections of one process of links, from one report to the next.

import type { CallTotals, Edge, EdgeTotals, ObservedConnection } from '../../call-report.ts';
import type { CallLabel, PendingCall, UnreadReason } from '../../protocols/wire-protocol.ts';
import { RouteNames } from '../../route-names.ts';
import { directionKey } from '../../rule.ts';
import { CallPacker, type PackedReport } from './packed-report.ts';
import { UnreadTally } from './unread-tally.ts';

/** Limit for the names of one edge in one report. From half of it on, paths lose their values, to leave room for other routes. */
export const MAX_NAMES = 500;
const MAX_SINGLE_CONNECTIONS = 2_000;
const OTHER = '(other)';

type Mutable<Type> = { -readonly [Name in keyof Type]: Type[Name] };

interface EdgeState extends Edge {
  lastConnection: number;
  connectionsOpened: number;
  connectionsOpen: number;
  readonly unread: Mutable<EdgeTotals['unread'][number]>[];
  readonly unreadTally: UnreadTally;
  /** The positions of each name in the totals. A name has several if its calls differ in their protocol or role. */
  readonly positions: Map<string, number[]>;
}

export interface TalliedConnection {
  readonly edge: EdgeState;
  readonly number: number;
  readonly openedMs: number;
}

export class CallTally {
  readonly #edges = new Map<string, EdgeState>();
  readonly #totals: Mutable<CallTotals>[] = [];
  readonly #connections: ObservedConnection[] = [];
  readonly #routeNames = new RouteNames();
  readonly #packer = new CallPacker();
  #truncatedFromMs: number | undefined;

  open({ from, to }: Edge, openedMs: number): TalliedConnection {
    const key = directionKey({ from, to });
    const edge = this.#edges.get(key) ?? {
      from,
      to,
      lastConnection: 0,
      connectionsOpened: 0,
      connectionsOpen: 0,
      unread: [],
      unreadTally: new UnreadTally(),
      positions: new Map(),
    };
    this.#edges.set(key, edge);
    edge.connectionsOpened++;
    edge.connectionsOpen++;
    return { edge, number: ++edge.lastConnection, openedMs };
  }

  close({ edge }: TalliedConnection): void {
    edge.connectionsOpen--;
  }

  addReady({ edge: { from, to }, number, openedMs }: TalliedConnection, readyMs: number): void {
    if (this.#connections.length < MAX_SINGLE_CONNECTIONS)
      this.#connections.push({ from, to, connection: number, openedMs, readyMs });
  }

  addUnreadTraffic({ edge }: TalliedConnection, atMs: number, roundTrips: number, bytes: number, addedConnections = 0): void {
    if (!edge.unreadTally.add(atMs, roundTrips, bytes, addedConnections)) this.#truncatedFromMs ??= atMs;
  }

  addUnread({ edge: { unread } }: TalliedConnection, reason: UnreadReason, remedy: string): void {
    const same = unread.find((each) => each.reason === reason && each.remedy === remedy);
    if (same === undefined) unread.push({ reason, remedy, connections: 1 });
    else same.connections++;
  }

  addCall({ edge, number }: TalliedConnection, call: PendingCall, endMs: number): void {
    const { name } = call.label;
    const isCrowded = edge.positions.size >= MAX_NAMES / 2;
    const position = this.#findTotals(edge, call.label, isCrowded ? this.#routeNames.name(edge.to, name) : name);
    const totals = this.#totals[position] as Mutable<CallTotals>;
    const durationMs = endMs - call.startMs;
    totals.calls++;
    if (call.error !== undefined) totals.errors++;
    totals.totalMs += durationMs;
    totals.minMs = Math.min(totals.minMs, durationMs);
    totals.maxMs = Math.max(totals.maxMs, durationMs);
    if (call.rows !== undefined) totals.rows = (totals.rows ?? 0) + call.rows;
    totals.requestBytes += call.requestBytes;
    totals.responseBytes += call.responseBytes;
    if (!this.#packer.add(call, endMs, position, number)) this.#truncatedFromMs ??= endMs;
  }

  take(): Omit<PackedReport, 'nowMs' | 'busyShare'> {
    const edges = [...this.#edges.values()].map((edge): EdgeTotals => {
      const { from, to, connectionsOpened, connectionsOpen } = edge;
      edge.connectionsOpened = 0;
      edge.positions.clear();
      return { from, to, connectionsOpened, connectionsOpen, unread: edge.unread.splice(0) };
    });
    const truncatedFromMs = this.#truncatedFromMs;
    this.#truncatedFromMs = undefined;
    return {
      edges,
      totals: this.#totals.splice(0),
      connections: this.#connections.splice(0),
      calls: this.#packer.take(),
      unreadTraffic: [...this.#edges.values()].map(({ from, to, unreadTally }) => ({ from, to, steps: unreadTally.take() })),
      truncatedFromMs,
    };
  }

  #findTotals(edge: EdgeState, label: CallLabel, name: string): number {
    const { protocol, kind, role } = label;
    const positions = edge.positions.get(name) ?? [];
    for (const at of positions) if (this.#totals[at]?.protocol === protocol && this.#totals[at].role === role) return at;
    if (edge.positions.size >= MAX_NAMES && name !== OTHER) return this.#findTotals(edge, label, OTHER);
    const { from, to } = edge;
    const position = this.#totals.length;
    this.#totals.push({
      from,
      to,
      protocol,
      kind,
      name,
      role,
      calls: 0,
      errors: 0,
      totalMs: 0,
      minMs: Infinity,
      maxMs: 0,
      rows: undefined,
      requestBytes: 0,
      responseBytes: 0,
    });
    edge.positions.set(name, [...positions, position]);
    return position;
  }
}
