// Decides whether transactions on registers keep session guarantees.
//
// A transaction knows a write if a chain of reads and of guaranteed orders within processes leads from the write to it. If it
// reads another value of that key, that value must be the newer one. The guarantees hold if one order of the writes satisfies all
// such demands, so no choice is needed (R. Biswas, C. Enea: On the complexity of checking transactional consistency, OOPSLA 2019).

import type { Deadline, Effort } from '../deadline.ts';
import { type Access, guessInstants, INITIAL_WRITER } from './accesses.ts';
import type { SessionOrder } from './consistency.ts';
import { DynamicOrder, type Edge } from './dynamic-order.ts';
import { type OrderOutcome, Playback } from './playback.ts';

interface Dependency extends Edge {
  /** All kinds but the last pass on knowledge. */
  readonly kind: 'read' | 'own write' | 'session' | 'older';
  /** For an older write, the transaction that knew it and read the newer one. */
  readonly reader?: number;
}

/** @param orders the orders within a process that the guarantees keep; none for read committed */
export async function searchSessionOrder(
  accesses: readonly Access[],
  orders: readonly SessionOrder[],
  deadline: Deadline,
  effort: Effort,
): Promise<OrderOutcome> {
  const instants = guessInstants(accesses);
  const known = [...connectReads(accesses), ...orders.flatMap((each) => [...connectSessions(accesses, each, instants)])];
  const order = new DynamicOrder<Dependency>(instants, effort);
  // Nothing is older than the initial value.
  const add = (edge: Dependency): Dependency[] | undefined => (edge.to === INITIAL_WRITER ? [edge] : order.add(edge));
  const impossible = (cycle: readonly Dependency[]): OrderOutcome => {
    const nodes = new Set(cycle.flatMap(({ from, reader = from }) => [from, reader]));
    return { outcome: 'impossible', involved: [...nodes].filter((node) => node < accesses.length) };
  };
  for (const edge of orders.length === 0 ? known : [...known, ...connectOwnWrites(accesses), ...connectFinalReads(accesses)]) {
    const cycle = add(edge);
    if (cycle !== undefined) return impossible(cycle);
    if (deadline.isDue && (await deadline.hasPassed())) return { outcome: 'gave up' };
  }
  if (orders.length === 0) return { outcome: 'found' };
  const playback = new Playback(order, (node) => accesses[node]?.writes ?? [], effort);
  const findKnown = createKnowledge(order, effort);
  for (let reader = playback.next(); reader !== undefined; reader = playback.next()) {
    if (deadline.isDue && (await deadline.hasPassed())) return { outcome: 'gave up' };
    const reads = accesses[reader]?.reads ?? [];
    let older: Dependency | undefined;
    for (const { key, writer } of reads) {
      if (older !== undefined || playback.lastWriter(key) === writer) continue;
      const missed = findKnown(reader, playback.writersAfter(key, writer));
      if (missed !== undefined) older = { from: missed, to: writer, kind: 'older', reader };
    }
    if (older === undefined) playback.play(reader);
    else {
      const cycle = add(older);
      if (cycle !== undefined) return impossible(cycle);
    }
  }
  return { outcome: 'found' };
}

/** Returns a function that finds one of some writers, given in order, that a reader knows by way of a session. */
function createKnowledge(
  order: DynamicOrder<Dependency>,
  effort: Effort,
): (reader: number, writers: readonly number[]) => number | undefined {
  // A state is twice a node, plus 1 if the way from it to the reader has an edge of a session.
  const reachedIn = new Int32Array(2 * order.size);
  let search = 0;
  return (reader, writers) => {
    search++;
    const first = order.placeOf(writers[0] as number);
    const states = [2 * reader];
    for (const state of states) {
      effort.steps++;
      for (const { from, kind } of order.edgesTo(state >>> 1)) {
        const next = 2 * from + (kind === 'session' ? 1 : state & 1);
        if (kind === 'older' || order.placeOf(from) < first || reachedIn[next] === search) continue;
        reachedIn[next] = search;
        states.push(next);
      }
    }
    return writers.find((writer) => reachedIn[2 * writer + 1] === search);
  };
}

function* connectReads(accesses: readonly Access[]): Generator<Dependency> {
  for (const [to, { reads }] of accesses.entries())
    for (const { writer } of reads) if (writer !== INITIAL_WRITER) yield { from: writer, to, kind: 'read' };
}

/** Adds a chain of nodes for each process to `instants`. It leads from each `earlier` transaction to all `later` ones. */
function* connectSessions(
  accesses: readonly Access[],
  [earlier, later]: SessionOrder,
  instants: number[],
): Generator<Dependency> {
  const moments = new Map<number, number>();
  for (const [transaction, access] of accesses.entries()) {
    const { process, outcome, returnedAt } = access.operation;
    const moment = moments.get(process);
    if (moment !== undefined && access[later].length > 0) yield { from: moment, to: transaction, kind: 'session' };
    if (outcome !== 'ok' || access[earlier].length === 0) continue;
    const next = instants.push(returnedAt) - 1;
    if (moment !== undefined) yield { from: moment, to: next, kind: 'session' };
    yield { from: transaction, to: next, kind: 'session' };
    moments.set(process, next);
  }
}

/** Under every session guarantee, the values that one process writes to one key keep their order. */
function* connectOwnWrites(accesses: readonly Access[]): Generator<Dependency> {
  const latest = new Map<string, number>();
  for (const [to, { operation, writes }] of accesses.entries()) {
    for (const key of operation.outcome === 'ok' ? writes : []) {
      const from = latest.get(`${operation.process} ${key}`);
      if (from !== undefined) yield { from, to, kind: 'own write' };
      latest.set(`${operation.process} ${key}`, to);
    }
  }
}

/** A final read knows all writes that returned before it. */
function* connectFinalReads(accesses: readonly Access[]): Generator<Dependency> {
  const writers: number[][] = [];
  for (const [reader, { operation, reads, writes }] of accesses.entries()) {
    for (const { key, writer: to } of operation.isFinal === true ? reads : []) {
      for (const from of writers[key] ?? [])
        if (from !== to && (accesses[from] as Access).operation.returnedAt < operation.calledAt)
          yield { from, to, kind: 'older', reader };
    }
    for (const key of writes) (writers[key] ??= []).push(reader);
  }
}
