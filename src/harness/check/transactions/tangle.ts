// A "tangle" is a strongly connected component of the dependency graph: each of its transactions must precede all others. This
// file finds a tangle's anomalies, and the consistency models that it rules out.

import type { SearchOutcome } from '../conclude.ts';
import type { Operation } from '../operation.ts';
import { spanOf } from '../output/operation-line.ts';
import type { ConsistencyModel } from '../../history/promises.ts';
import type { Forbidden, SessionOrder } from './consistency.ts';
import { FORBIDDEN } from './consistency.ts';
import type { Anomaly, TransactionData } from './data.ts';
import { DependencyGraph, ONWARD, PROCESS, REAL_TIME, RW, WR, WW, type Walk } from './dependency-graph.ts';

export interface Dependency {
  readonly before: number;
  readonly after: number;
  readonly kind: 'ww' | 'wr' | 'rw' | 'process' | 'real time';
  readonly text: string;
}

export interface Cycle extends Anomaly {
  readonly dependencies: readonly Dependency[];
}

/** The kinds of cycles to search for, the worst first. */
const SEARCHES: readonly { readonly mask: number; readonly walk: Walk }[] = [0, PROCESS, REAL_TIME].flatMap((order) => [
  { mask: WW | order, walk: 'free' as const },
  { mask: WW | WR | order, walk: 'free' as const },
  { mask: WW | WR | RW | order, walk: 'single' as const },
  { mask: WW | WR | RW | order, walk: 'apart' as const },
  { mask: WW | WR | RW | order, walk: 'free' as const },
]);

const MEANINGS: Readonly<Record<string, string>> = {
  G0: 'write cycle',
  G1c: 'circular information flow',
  'lost-update': 'two transactions updated the same version',
  'G-single': 'read skew',
  'long-fork': 'two readers saw two writes in opposite orders',
  'G-nonadjacent': 'the reads match no single snapshot',
  G2: 'anti-dependency cycle, such as write skew',
};

interface Found {
  readonly graph: DependencyGraph;
  /** Edges in order, from a transaction back to itself. */
  readonly edges: readonly number[];
}

export interface CycleLimits {
  /** Maximum number of edges that one search may visit. */
  readonly maxSteps: number;
  readonly isTimeOver: () => boolean;
}

export class Tangle {
  readonly #graph = new DependencyGraph();
  /** The transaction number of each of the graph's first nodes. The remaining nodes are helper nodes. */
  readonly #transactions: readonly number[];
  readonly #data: TransactionData;
  readonly #operationOf: (transaction: number) => Operation;
  readonly #limits: CycleLimits;

  /**
   * Copies one component of the whole dependency graph.
   * @param component nodes of `whole`; those below `count` are transactions
   */
  constructor(
    whole: DependencyGraph,
    component: readonly number[],
    count: number,
    data: TransactionData,
    operationOf: (transaction: number) => Operation,
    limits: CycleLimits,
  ) {
    this.#data = data;
    this.#limits = limits;
    this.#operationOf = operationOf;
    const members = component.toSorted((a, b) => a - b);
    this.#transactions = members.filter((node) => node < count);
    const numbers = new Map(members.map((node, at) => [node, at]));
    this.#graph.addNodes(members.length);
    for (const [at, node] of members.entries()) {
      for (const edge of whole.edgesOf(node)) {
        const to = numbers.get(whole.to(edge));
        if (to !== undefined) this.#graph.addEdge(at, to, whole.kind(edge));
      }
    }
    for (const session of this.#sessions()) {
      for (let at = 1; at < session.length; at++) this.#graph.addEdge(session[at - 1] as number, session[at] as number, PROCESS);
    }
    this.#graph.seal();
  }

  /** Returns the transactions of each process, in order. */
  #sessions(): Iterable<readonly number[]> {
    const numbers = [...this.#transactions.keys()];
    const known = numbers.filter((at) => this.#operationAt(at).outcome === 'ok');
    return Map.groupBy(known, (at) => this.#operationAt(at).process).values();
  }

  #operationAt(node: number): Operation {
    return this.#operationOf(this.#transactions[node] as number);
  }

  /** Searches for a cycle that rules out the consistency model. */
  findForbiddenCycle(model: ConsistencyModel): SearchOutcome {
    if (this.#limits.isTimeOver()) return 'gave up';
    const { mask, walk, sessions } = FORBIDDEN[model];
    if (sessions !== undefined) {
      const found = this.#sessionCycle(sessions);
      return typeof found === 'object' ? 'found' : found;
    }
    return this.#graph.components(mask, walk === 'apart' ? 'apart' : 'free').length > 0 ? 'found' : 'impossible';
  }

  /** Finds a cycle with at most one rw edge that depends on the order of one process's transactions. */
  #sessionCycle(orders: readonly SessionOrder[]): Found | Exclude<SearchOutcome, 'found'> {
    const { mask, walk } = FORBIDDEN.causal;
    const graph = new DependencyGraph();
    graph.addNodes(this.#graph.nodes);
    for (let edge = 0; edge < this.#graph.edges; edge++) {
      const kind = this.#graph.kind(edge);
      if (kind !== PROCESS) graph.addEdge(this.#graph.from(edge), this.#graph.to(edge), kind);
    }
    const starts: number[] = [];
    for (const session of this.#sessions()) {
      for (const [earlier, later] of orders) this.#connectSession(graph, session, earlier, later, starts);
    }
    graph.seal();
    // Search only within strongly connected components. Without real-time edges, most sessions are outside all components and
    // need no search.
    const components = new Map(
      graph.components(mask).flatMap((component) => {
        const members = new Set(component);
        return component.map((node) => [node, members] as const);
      }),
    );
    for (const edge of starts) {
      const component = components.get(graph.to(edge));
      if (component?.has(graph.from(edge)) !== true) continue;
      if (graph.steps > this.#limits.maxSteps || this.#limits.isTimeOver()) return 'gave up';
      const back = graph.path(graph.to(edge), graph.from(edge), component, mask, walk);
      if (back !== undefined) return { graph, edges: [edge, ...back] };
    }
    return 'impossible';
  }

  /**
   * Adds a chain of helper nodes that orders one session's transactions: each that reads or writes (as `earlier` says) precedes
   * all later ones that read or write (as `later` says).
   */
  #connectSession(
    graph: DependencyGraph,
    session: readonly number[],
    earlier: SessionOrder[0],
    later: SessionOrder[1],
    starts: number[],
  ): void {
    const does = (at: number, what: 'reads' | 'writes') => this.#data[what](this.#transactions[at] as number);
    let moment = -1;
    for (const at of session) {
      if (moment >= 0 && does(at, later)) graph.addEdge(moment, at, ONWARD);
      if (!does(at, earlier)) continue;
      const next = graph.addNode();
      if (moment >= 0) graph.addEdge(moment, next, ONWARD);
      starts.push(graph.edges);
      graph.addEdge(at, next, PROCESS);
      moment = next;
    }
  }

  /** Returns the worst forbidden cycles, one for each separate part of the tangle. */
  cycles(model: ConsistencyModel): readonly Cycle[] {
    const forbidden = FORBIDDEN[model];
    if (forbidden.sessions !== undefined) {
      const found = this.#sessionCycle(forbidden.sessions);
      return typeof found === 'object' ? [this.#cycleOf(found)] : [];
    }
    const explained = new Set<number>();
    const cycles: Cycle[] = [];
    for (const search of SEARCHES.filter((each) => isForbidden(each, forbidden))) {
      if (this.#limits.isTimeOver()) break;
      for (const component of this.#graph.components(search.mask)) {
        if (component.some((node) => explained.has(node))) continue;
        const starts = component.filter((node) => node < this.#transactions.length).sort((a, b) => a - b);
        const edges = this.#graph.shortestCycle(
          starts,
          new Set(component),
          search,
          this.#limits.maxSteps,
          this.#limits.isTimeOver,
        );
        if (edges === undefined) continue;
        for (const node of component) explained.add(node);
        cycles.push(this.#cycleOf({ graph: this.#graph, edges }));
      }
    }
    return cycles;
  }

  #cycleOf({ graph, edges }: Found): Cycle {
    const hops: { readonly kind: number; readonly from: number; to: number }[] = [];
    for (const edge of edges) {
      const hop = hops.at(-1);
      if (graph.kind(edge) === ONWARD && hop !== undefined) hop.to = graph.to(edge);
      else hops.push({ kind: graph.kind(edge), from: graph.from(edge), to: graph.to(edge) });
    }
    // Rotate the cycle, so that it begins with the transaction that was called first.
    const earliest = Math.min(...hops.map(({ from }) => from));
    hops.unshift(...hops.splice(hops.findIndex(({ from }) => from === earliest)));
    const label = (node: number) => `T${hops.findIndex(({ from }) => from === node) + 1}`;
    const keys = new Set<string>();
    const dependencies = hops.map(({ kind, from, to }): Dependency => {
      const text = this.#because(kind, from, to, label(from), label(to), keys);
      return {
        before: this.#transactions[from] as number,
        after: this.#transactions[to] as number,
        kind: nameOfKind(kind),
        text,
      };
    });
    const name = this.#nameOf(
      hops.map(({ kind }) => kind),
      dependencies,
      keys,
    );
    const [base, suffix] = name.split(/-(?=process$|realtime$)/) as [string, string | undefined];
    const order = suffix === undefined ? '' : suffix === 'process' ? ', in the order of a process' : ', in real time';
    return {
      name,
      meaning: `${MEANINGS[base]}${order}`,
      gravity: 'snapshot',
      involved: dependencies.map(({ before }) => before),
      steps: [
        ...hops.map(({ from, to }, at) => `${label(from)} < ${label(to)}: ${(dependencies[at] as Dependency).text}`),
        'each must come before the next, and the last before the first, which is impossible',
      ],
      dependencies,
    };
  }

  #because(kind: number, from: number, to: number, first: string, second: string, keys: Set<string>): string {
    const [before, after] = [this.#transactions[from] as number, this.#transactions[to] as number];
    if (kind === PROCESS) return `process ${this.#operationAt(from).process} made ${first} before ${second} (process)`;
    if (kind === REAL_TIME) {
      const [early, late] = [spanOf(this.#operationAt(from)), spanOf(this.#operationAt(to))];
      return `${first} (${early}) had returned when ${second} (${late}) was called (real time)`;
    }
    const { key, text } = this.#data.because(kind, before, after, first, second);
    keys.add(key);
    return text;
  }

  #nameOf(kinds: readonly number[], dependencies: readonly Dependency[], keys: ReadonlySet<string>): string {
    const suffix = kinds.includes(REAL_TIME) ? '-realtime' : kinds.includes(PROCESS) ? '-process' : '';
    const rw = kinds.filter((kind) => kind === RW).length;
    if (rw === 0) return `${kinds.includes(WR) ? 'G1c' : 'G0'}${suffix}`;
    const [key] = keys;
    const isUpdate = suffix === '' && kinds.length === 2 && keys.size === 1 && !kinds.includes(WR);
    const isUpdateOfBoth =
      isUpdate && dependencies.every(({ before }) => this.#data.writes(before, key) && this.#data.reads(before));
    if (isUpdateOfBoth) return 'lost-update';
    if (rw === 1) return `G-single${suffix}`;
    const isApart = kinds.every((kind, at) => kind !== RW || kinds.at(at - 1) !== RW);
    if (!isApart) return `G2${suffix}`;
    const isFork = kinds.length === 4 && kinds.filter((kind) => kind === WR).length === 2;
    return `${isFork ? 'long-fork' : 'G-nonadjacent'}${suffix}`;
  }
}

function isForbidden(search: { readonly mask: number; readonly walk: Walk }, { mask, walk }: Forbidden): boolean {
  if ((search.mask & ~mask) !== 0) return false;
  return walk === 'free' || search.walk !== 'free' || (search.mask & RW) === 0;
}

function nameOfKind(kind: number): Dependency['kind'] {
  if (kind === WW) return 'ww';
  if (kind === WR) return 'wr';
  if (kind === RW) return 'rw';
  return kind === PROCESS ? 'process' : 'real time';
}
