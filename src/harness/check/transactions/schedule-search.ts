// Searches for a schedule of transactions that a serial consistency model or snapshot isolation allows.
//
// Reads show only a part of the order of writes. If another write lies between a write and its reader, it must move after the
// reader or before the write (C. Papadimitriou: The serializability of concurrent database updates, JACM 1979). The search begins
// with the order of the history, and makes such a choice only where that order is wrong. If both choices close a cycle, it takes
// back the latest choice that has a part in them (M. Ginsberg: Dynamic backtracking, JAIR 1993).

import type { Deadline, Effort } from '../deadline.ts';
import { type Access, guessInstants, INITIAL_WRITER } from './accesses.ts';
import { DynamicOrder, type Edge } from './dynamic-order.ts';
import { type OrderOutcome, Playback } from './playback.ts';

export interface ScheduleRules {
  /** Which transactions must come before which. Final reads always follow what returned before them. */
  readonly keeps: 'real time' | 'sessions' | 'nothing';
  /** Whether a transaction reads at one instant and writes at a later one, during which no other may write its keys. */
  readonly hasSnapshots: boolean;
  /** Pairs of transactions of which the first is known to end before the second begins. Default: none. */
  readonly known?: readonly Edge[];
}

interface Precedence extends Edge {
  /** The choices from which the edge follows. */
  readonly choices?: readonly Choice[];
  /** The nodes on the cycles that ruled out its alternative. */
  readonly witnesses?: readonly number[];
}

interface Choice {
  readonly number: number;
  readonly alternative: Edge;
  /** The edges that follow from the choice. */
  readonly edges: Precedence[];
}

/** Maximum number of nodes that a proof keeps. */
const MAX_WITNESSES = 64;

export async function searchSchedule(
  accesses: readonly Access[],
  rules: ScheduleRules,
  deadline: Deadline,
  effort: Effort,
): Promise<OrderOutcome> {
  const guessed = guessInstants(accesses).flatMap((instant) => (rules.hasSnapshots ? [instant, instant] : instant));
  if (rules.keeps === 'real time') return new ScheduleSearch(accesses, rules, 'all', guessed, effort).run(deadline);
  // Most systems that serve stale reads still commit in real time. Assuming that leaves few choices, and none that is far off.
  const timely = new ScheduleSearch(accesses, rules, 'commits', guessed, effort);
  const outcome = await timely.run(deadline);
  if (outcome.outcome !== 'impossible') return outcome;
  return new ScheduleSearch(
    accesses,
    rules,
    'final reads',
    guessed.map((_, node) => timely.placeOf(node)),
    effort,
  ).run(deadline);
}

/** The steps that follow all transactions that returned before their call. Final reads always follow such writers. */
type Timely = 'all' | 'commits' | 'final reads';

/** Transaction t begins at the node `width * t`, and ends `width - 1` nodes later. Nodes for instants of real time follow. */
class ScheduleSearch {
  readonly #accesses: readonly Access[];
  readonly #width: 1 | 2;
  readonly #known: readonly Edge[];
  readonly #order: DynamicOrder<Precedence>;
  readonly #playback: Playback;
  #choices = 0;

  /** @param first an instant for each node of a transaction, to begin with */
  constructor(accesses: readonly Access[], rules: ScheduleRules, timely: Timely, first: readonly number[], effort: Effort) {
    this.#accesses = accesses;
    this.#width = rules.hasSnapshots ? 2 : 1;
    const instants = [...first];
    this.#known = [...this.#connectRealTime(timely, instants), ...this.#connectTransactions(rules)];
    this.#order = new DynamicOrder(instants, effort);
    const writesOf = (node: number) =>
      (node === this.#end(this.#transactionOf(node)) ? this.#accessOf(node)?.writes : undefined) ?? [];
    this.#playback = new Playback(this.#order, writesOf, effort);
  }

  async run(deadline: Deadline): Promise<OrderOutcome> {
    for (const edge of this.#known) {
      const cycle = this.#order.add(edge);
      if (cycle !== undefined) return this.#impossible(cycle);
      if (deadline.isDue && (await deadline.hasPassed())) return { outcome: 'gave up' };
    }
    let conflict: readonly Precedence[] | undefined;
    for (let node = this.#playback.next(); node !== undefined; node = this.#playback.next()) {
      if (deadline.isDue && (await deadline.hasPassed())) return { outcome: 'gave up' };
      if (conflict !== undefined) {
        if (conflict.every(({ choices = [] }) => choices.length === 0)) return this.#impossible(conflict);
        conflict = this.#takeBack(conflict);
        continue;
      }
      const remedies = this.#findRemedies(node);
      if (remedies === undefined) this.#playback.play(node);
      else conflict = this.#choose(...remedies);
    }
    return { outcome: 'found' };
  }

  placeOf(node: number): number {
    return this.#order.placeOf(node);
  }

  #begin(transaction: number): number {
    return this.#width * transaction;
  }

  #end(transaction: number): number {
    return this.#width * (transaction + 1) - 1;
  }

  #transactionOf(node: number): number {
    return Math.floor(node / this.#width);
  }

  /** Undefined for an instant of real time. */
  #accessOf(node: number): Access | undefined {
    return this.#accesses[this.#transactionOf(node)];
  }

  #before(first: number, second: number): Edge {
    return { from: this.#end(first), to: this.#begin(second) };
  }

  *#connectTransactions({ keeps, hasSnapshots, known = [] }: ScheduleRules): Generator<Edge> {
    const latest = new Map<number, number>();
    for (const [transaction, { operation, reads }] of this.#accesses.entries()) {
      if (hasSnapshots) yield { from: this.#begin(transaction), to: this.#end(transaction) };
      for (const { writer } of reads) if (writer !== INITIAL_WRITER) yield this.#before(writer, transaction);
      if (keeps !== 'sessions') continue;
      const previous = latest.get(operation.process);
      if (previous !== undefined) yield this.#before(previous, transaction);
      if (operation.outcome === 'ok') latest.set(operation.process, transaction);
    }
    for (const { from, to } of known) yield this.#before(from, to);
  }

  /** Adds a chain of nodes to `instants`, and connects it from the returns and to the later calls. */
  *#connectRealTime(timely: Timely, instants: number[]): Generator<Edge> {
    const returnOf = (transaction: number): number =>
      this.#accesses[transaction]?.operation.returnedAt ?? Number.POSITIVE_INFINITY;
    const byReturn = [...this.#accesses.keys()]
      .filter((at) => Number.isFinite(returnOf(at)))
      .sort((a, b) => returnOf(a) - returnOf(b));
    let returned = 0;
    let moment: number | undefined;
    for (const [transaction, { operation, writes }] of this.#accesses.entries()) {
      const readsInTime = timely === 'all' || operation.isFinal === true;
      if (!readsInTime && (timely === 'final reads' || writes.length === 0)) continue;
      const hasReturned = (): boolean => returnOf(byReturn[returned] ?? -1) < operation.calledAt;
      if (hasReturned()) {
        const next =
          instants.push(timely === 'final reads' ? (instants[this.#begin(transaction)] as number) - 0.5 : operation.calledAt) - 1;
        if (moment !== undefined) yield { from: moment, to: next };
        moment = next;
        for (; hasReturned(); returned++) {
          const earlier = byReturn[returned] as number;
          if (timely !== 'final reads' || this.#accesses[earlier]?.writes.length !== 0)
            yield { from: this.#end(earlier), to: next };
        }
      }
      if (moment !== undefined) yield { from: moment, to: readsInTime ? this.#begin(transaction) : this.#end(transaction) };
    }
  }

  /** If the node cannot come next, returns the edges of which every schedule has one, the likelier first. */
  #findRemedies(node: number): readonly [Edge, Edge?] | undefined {
    const access = this.#accessOf(node);
    if (access === undefined) return undefined;
    const transaction = this.#transactionOf(node);
    if (node === this.#begin(transaction)) {
      for (const { key, writer } of access.reads) {
        const written = writer === INITIAL_WRITER ? writer : this.#end(writer);
        if (this.#playback.lastWriter(key) === written) continue;
        const intruder = this.#playback.writersAfter(key, written)[0] as number;
        const readEarlier = { from: node, to: intruder };
        if (writer === INITIAL_WRITER) return [readEarlier];
        const writeEarlier = this.#before(this.#transactionOf(intruder), writer);
        const { calledAt, returnedAt } = (this.#accessOf(intruder) as Access).operation;
        const mayBeOlder = calledAt < (this.#accesses[writer] as Access).operation.returnedAt;
        return mayBeOlder && returnedAt < access.operation.returnedAt ? [writeEarlier, readEarlier] : [readEarlier, writeEarlier];
      }
      return undefined;
    }
    const began = this.#order.placeOf(this.#begin(transaction));
    const rivals = access.writes.map((key) => this.#playback.lastWriter(key));
    const rival = rivals.find((other) => other !== INITIAL_WRITER && this.#order.placeOf(other) > began);
    if (rival === undefined) return undefined;
    return [this.#before(this.#transactionOf(rival), transaction), this.#before(transaction, this.#transactionOf(rival))];
  }

  /** Adds one of the edges. Returns the edges of a cycle if neither is possible. */
  #choose(edge: Edge, alternative?: Edge): readonly Precedence[] | undefined {
    if (alternative === undefined) return this.#add(edge);
    const choice = { number: this.#choices++, alternative, edges: [] };
    return this.#add({ ...edge, choices: [choice] });
  }

  /** Replaces the latest choice behind a cycle by its alternative, which follows from the other choices. */
  #takeBack(cycle: readonly Precedence[]): readonly Precedence[] | undefined {
    const choices = [...new Set(cycle.flatMap((edge) => edge.choices ?? []))].sort((a, b) => a.number - b.number);
    const latest = choices.pop() as Choice;
    for (const edge of latest.edges) this.#order.remove(edge);
    return this.#add({ ...latest.alternative, choices, witnesses: this.#witnessesOf(cycle) });
  }

  #add(edge: Precedence): readonly Precedence[] | undefined {
    const cycle = this.#order.add(edge);
    if (cycle === undefined) for (const choice of edge.choices ?? []) choice.edges.push(edge);
    return cycle;
  }

  #witnessesOf(cycle: readonly Precedence[]): number[] {
    const nodes = new Set([...cycle.map(({ from }) => from), ...cycle.flatMap(({ witnesses = [] }) => witnesses)]);
    return [...nodes].filter((node) => this.#accessOf(node) !== undefined).slice(0, MAX_WITNESSES);
  }

  #impossible(cycle: readonly Precedence[]): OrderOutcome {
    return { outcome: 'impossible', involved: [...new Set(this.#witnessesOf(cycle).map((node) => this.#transactionOf(node)))] };
  }
}
