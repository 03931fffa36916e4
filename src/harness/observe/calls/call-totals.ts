// Adds up the reports of the links, for each pair of services and for each statement or route.

import { hideSecrets } from '../../../runtime/secrets.ts';
import { sum } from '../../../runtime/sum.ts';
import { type CallFigures, callKey, type Dependency } from '../../result/parts/calls.ts';
import { BATCH, type CallReport, type CallTotals, type Edge, type EdgeTotals } from '../../links/call-report.ts';
import { RouteNames } from '../../links/route-names.ts';

/** Beyond this many names, only the slowest of each report are added. Beyond twice as many, they must be the slowest so far. */
export const MAX_NAMES = 1_000;
/** Batches are named after their statements, and a shared connection mixes those in many ways. */
const MAX_BATCH_NAMES = 50;
export const OTHER_CALLS = '(other)';

type UnreadReason = EdgeTotals['unread'][number]['reason'];

interface EdgeSums extends Edge {
  connectionsOpened: number;
  refusedReports: number;
  unreadTraffic?: { roundTrips: number; bytes: number };
  /** The remedy for each reason why a connection was not read. */
  readonly unread: Map<UnreadReason, string | undefined>;
}

export interface UnreadLink extends Edge {
  /** A clause about the calls that can follow 'because'. */
  readonly cause: string;
  readonly remedy: string;
}

const UNREAD: Readonly<Record<UnreadReason, string>> = {
  tls: 'they use TLS',
  'unknown-protocol': 'Windtunnel cannot read their protocol',
  unreadable: 'Windtunnel could not decode their traffic',
};

export class CallSums {
  readonly #serviceOf: (member: string) => string;
  readonly #byName = new Map<string, CallFigures>();
  readonly #edges = new Map<string, EdgeSums>();
  readonly #routeNames: RouteNames;
  readonly #batchNames = new Set<string>();
  #reports = 0;

  constructor(serviceOf: (member: string) => string, routeNames: RouteNames = new RouteNames(serviceOf)) {
    this.#routeNames = routeNames;
    this.#serviceOf = serviceOf;
  }

  add({ totals, edges, unreadTraffic = [] }: Pick<CallReport, 'totals' | 'edges' | 'unreadTraffic'>): void {
    for (const each of unreadTraffic) {
      const sums = (this.#edgeOf(each).unreadTraffic ??= { roundTrips: 0, bytes: 0 });
      sums.roundTrips += each.roundTrips;
      sums.bytes += each.bytes;
    }
    const slowest = this.#byName.size + totals.length > MAX_NAMES ? this.#findSlowest(totals) : [];
    for (const each of totals) this.#addTotals(each, slowest.includes(each));
    for (const each of edges) if (each.connectionsOpened > 0) this.#edgeOf(each).connectionsOpened += each.connectionsOpened;
    for (const sums of new Set(edges.filter(({ isRefused }) => isRefused).map((each) => this.#edgeOf(each))))
      sums.refusedReports++;
    this.#reports++;
    this.addUnread(edges);
  }

  /** Remembers the connections that are not read. Pools open theirs before the load, so earlier reports matter too. */
  addUnread(edges: readonly EdgeTotals[]): void {
    for (const each of edges) for (const { reason, remedy } of each.unread) this.#edgeOf(each).unread.set(reason, remedy);
  }

  /** Returns the totals of each name, the largest total time first. Calls that wait for an event come last. */
  byName(): CallFigures[] {
    const weight = ({ role, totalMs }: CallFigures): number => (role === 'wait' ? -1 : totalMs);
    const rename = this.#routeNames.settle([...this.#byName.values()].map(({ to, name }) => [to, name]));
    const renamed = new Map<string, CallFigures>();
    for (const each of this.#byName.values()) addFigures(renamed, { ...each, name: rename(each.to, each.name) });
    return [...renamed.values()].map((each) => ({ ...each, name: hideSecrets(each.name) })).sort((a, b) => weight(b) - weight(a));
  }

  dependencies(): Dependency[] {
    return [...this.#edges.values()].map(({ from, to, connectionsOpened, refusedReports, unread, unreadTraffic }) => {
      const own = [...this.#byName.values()].filter((each) => each.from === from && each.to === to);
      const timed = own.filter(({ role }) => role !== 'wait');
      // A batch has only the time of its statements, which are counted themselves.
      const countCalls = (all: readonly CallFigures[]): number =>
        sum(all, ({ name, calls }) => (name.startsWith(BATCH) ? 0 : calls));
      return {
        from,
        to,
        protocols: [...new Set(own.map(({ protocol }) => protocol))],
        calls: countCalls(own),
        errors: sum(own, ({ errors }) => errors),
        ...(countCalls(timed) > 0 && { meanMs: sum(timed, ({ totalMs }) => totalMs) / countCalls(timed) }),
        connectionsOpened,
        ...(refusedReports > this.#reports / 2 && { refused: true }),
        ...(unread.size > 0 && { unread: [...unread.keys()] }),
        ...(unreadTraffic !== undefined && { unreadTraffic }),
      };
    });
  }

  /** Says which calls were not seen, and how to show them. */
  notes(): string[] {
    return this.unreadLinks().map(
      ({ from, to, cause, remedy }) => `calls from ${from} to ${to} were not seen, because ${cause}. ${remedy}`,
    );
  }

  unreadLinks(): UnreadLink[] {
    return [...this.#edges.values()].flatMap(({ from, to, unread }) =>
      [...unread].map(([reason, remedy = `To see them, instrument ${from} with OpenTelemetry.`]) => ({
        from,
        to,
        cause: UNREAD[reason],
        remedy,
      })),
    );
  }

  #edgeOf(members: Edge): EdgeSums {
    const [from, to] = [this.#serviceOf(members.from), this.#serviceOf(members.to)];
    const key = `${from}\n${to}`;
    return this.#edges.getOrInsertComputed(key, () => ({ from, to, connectionsOpened: 0, refusedReports: 0, unread: new Map() }));
  }

  /** Returns the totals with the slowest call and those with the largest time, for each pair of services. */
  #findSlowest(totals: readonly CallTotals[]): CallTotals[] {
    const isTimed = ({ role, name }: CallTotals): boolean => role !== 'wait' && name !== OTHER_CALLS;
    const earlier = this.#byName.size < 2 * MAX_NAMES ? [] : [...this.#byName.values()].filter(isTimed);
    return [...Map.groupBy(totals.filter(isTimed), (each) => this.#edgeOf(each))].flatMap(([{ from, to }, own]) => {
      const rivals = [...earlier.filter((each) => each.from === from && each.to === to), ...own];
      return (['maxMs', 'totalMs'] as const).map((field) => rivals.reduce((a, b) => (b[field] > a[field] ? b : a)));
    });
  }

  #addTotals(totals: CallTotals, isSlowest: boolean): void {
    if (totals.calls === 0) return;
    const { from, to } = this.#edgeOf(totals);
    const isBatch = totals.name.startsWith(BATCH);
    if (isBatch && this.#batchNames.size < MAX_BATCH_NAMES) this.#batchNames.add(totals.name);
    const name = isBatch && !this.#batchNames.has(totals.name) ? BATCH : this.#routeNames.limit(to, totals.name);
    const hasRoom = isSlowest || isBatch || this.#byName.size < MAX_NAMES || this.#byName.has(callKey({ from, to, name }));
    addFigures(this.#byName, { ...totals, from, to, name, ...(!hasRoom && { name: OTHER_CALLS, role: undefined }) });
  }
}

function addFigures(byName: Map<string, CallFigures>, totals: CallTotals): void {
  const { from, to, protocol, kind, name, role } = totals;
  const key = callKey({ from, to, name });
  const before = byName.get(key);
  const added = (field: 'calls' | 'errors' | 'totalMs' | 'rows' | 'affectedRows' | 'requestBytes' | 'responseBytes'): number =>
    (before?.[field] ?? 0) + (totals[field] ?? 0);
  byName.set(key, {
    from,
    to,
    protocol,
    kind,
    name,
    ...(role !== undefined && { role }),
    calls: added('calls'),
    errors: added('errors'),
    totalMs: added('totalMs'),
    minMs: Math.min(before?.minMs ?? Infinity, totals.minMs),
    maxMs: Math.max(before?.maxMs ?? 0, totals.maxMs),
    ...((totals.rows ?? before?.rows) !== undefined && { rows: added('rows') }),
    ...((totals.affectedRows ?? before?.affectedRows) !== undefined && { affectedRows: added('affectedRows') }),
    requestBytes: added('requestBytes'),
    responseBytes: added('responseBytes'),
  });
}
