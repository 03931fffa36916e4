// Counts the calls and connections of one process of links, from one report to the next.

import { WholeStatements } from '../../../../telemetry/statement-names.ts';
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
type Totals = Mutable<CallTotals>;

interface EdgeState extends Edge {
  lastConnection: number;
  connectionsOpened: number;
  connectionsOpen: number;
  readonly unread: Mutable<EdgeTotals['unread'][number]>[];
  readonly unreadTally: UnreadTally;
  /** A name has several totals if its calls differ in their protocol or role. */
  readonly byName: Map<string, Totals[]>;
}

export interface TalliedConnection {
  readonly edge: EdgeState;
  readonly number: number;
  readonly openedMs: number;
}

export class CallTally {
  readonly #edges = new Map<string, EdgeState>();
  readonly #totals = new Set<Totals>();
  readonly #mergedInto = new WeakMap<CallTotals, Totals>();
  readonly #statements = new WholeStatements();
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
      byName: new Map(),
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
    if (edge.byName.size >= 2 * MAX_NAMES) this.#limitNames(edge);
    const name = call.label.kind === 'statement' ? this.#statements.keep(call.label.name) : call.label.name;
    const isCrowded = edge.byName.size >= MAX_NAMES / 2;
    const totals = this.#findTotals(edge, call.label, isCrowded ? this.#routeNames.name(edge.to, name) : name);
    const durationMs = endMs - call.startMs;
    totals.calls++;
    if (call.error !== undefined) totals.errors++;
    totals.totalMs += durationMs;
    totals.minMs = Math.min(totals.minMs, durationMs);
    totals.maxMs = Math.max(totals.maxMs, durationMs);
    if (call.rows !== undefined) totals.rows = (totals.rows ?? 0) + call.rows;
    if (call.affectedRows !== undefined) totals.affectedRows = (totals.affectedRows ?? 0) + call.affectedRows;
    totals.requestBytes += call.requestBytes;
    totals.responseBytes += call.responseBytes;
    if (!this.#packer.add(call, endMs, totals, number)) this.#truncatedFromMs ??= endMs;
  }

  take(): Omit<PackedReport, 'nowMs' | 'busyShare'> {
    const edges = [...this.#edges.values()].map((edge): EdgeTotals => {
      const { from, to, connectionsOpened, connectionsOpen } = edge;
      edge.connectionsOpened = 0;
      this.#limitNames(edge);
      edge.byName.clear();
      return { from, to, connectionsOpened, connectionsOpen, unread: edge.unread.splice(0) };
    });
    const truncatedFromMs = this.#truncatedFromMs;
    this.#truncatedFromMs = undefined;
    const totals = [...this.#totals];
    const positions = new Map<CallTotals, number>(totals.map((each, at) => [each, at]));
    this.#totals.clear();
    return {
      edges,
      totals,
      connections: this.#connections.splice(0),
      calls: this.#packer.take((each) => positions.get(this.#mergedInto.get(each) ?? each) as number),
      unreadTraffic: [...this.#edges.values()].map(({ from, to, unreadTally }) => ({ from, to, steps: unreadTally.take() })),
      truncatedFromMs,
    };
  }

  #findTotals(edge: EdgeState, label: Pick<CallLabel, 'protocol' | 'kind' | 'role'>, name: string): Totals {
    const { protocol, kind, role } = label;
    const same = edge.byName.get(name) ?? [];
    for (const each of same) if (each.protocol === protocol && each.role === role) return each;
    const { from, to } = edge;
    const totals: Totals = {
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
      affectedRows: undefined,
      requestBytes: 0,
      responseBytes: 0,
    };
    edge.byName.set(name, [...same, totals]);
    this.#totals.add(totals);
    return totals;
  }

  /** Keeps the names with the slowest calls and those with the largest total times, and counts the rest as '(other)'. */
  #limitNames(edge: EdgeState): void {
    const named = [...edge.byName].filter(([name]) => name !== OTHER);
    if (named.length <= MAX_NAMES) return;
    const rank = (field: 'maxMs' | 'totalMs'): string[] =>
      named
        .map(([name, all]) => ({ name, ms: Math.max(...all.map((each) => (each.role === 'wait' ? 0 : each[field]))) }))
        .sort((a, b) => b.ms - a.ms)
        .map(({ name }) => name);
    const ranked = new Set([...rank('maxMs').slice(0, MAX_NAMES / 2), ...rank('totalMs')]);
    for (const name of [...ranked].slice(MAX_NAMES)) {
      for (const each of edge.byName.get(name) ?? []) {
        const other = this.#findTotals(edge, each, OTHER);
        addTotals(other, each);
        this.#totals.delete(each);
        this.#mergedInto.set(each, other);
      }
      edge.byName.delete(name);
    }
  }
}

function addTotals(sums: Totals, more: CallTotals): void {
  for (const field of ['calls', 'errors', 'totalMs', 'requestBytes', 'responseBytes'] as const) sums[field] += more[field];
  for (const field of ['rows', 'affectedRows'] as const)
    if (more[field] !== undefined) sums[field] = (sums[field] ?? 0) + more[field];
  sums.minMs = Math.min(sums.minMs, more.minMs);
  sums.maxMs = Math.max(sums.maxMs, more.maxMs);
}
