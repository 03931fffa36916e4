// A directed graph without cycles, and an order of its nodes that follows its edges while they come and go. After
// A. Marchetti-Spaccamela, U. Nanni, H. Rohnert: Maintaining a topological order under edge insertions (IPL 1996).

import type { Effort } from '../deadline.ts';

export interface Edge {
  readonly from: number;
  readonly to: number;
}

export class DynamicOrder<Each extends Edge> {
  readonly #effort: Effort;
  readonly #nodes: Int32Array;
  readonly #places: Int32Array;
  readonly #incoming: Each[][];
  /** For each node that the present search has reached, the edge by which it leads on. */
  readonly #onward: (Each | undefined)[];
  #unchanged = 0;

  /** @param instants a number for each node, by which the nodes are sorted at first */
  constructor(instants: readonly number[], effort: Effort) {
    this.#effort = effort;
    this.#nodes = Int32Array.from(instants.keys()).sort((a, b) => (instants[a] as number) - (instants[b] as number) || a - b);
    this.#places = new Int32Array(instants.length);
    for (const [place, node] of this.#nodes.entries()) this.#places[node] = place;
    this.#incoming = instants.map(() => []);
    this.#onward = instants.map(() => undefined);
  }

  get size(): number {
    return this.#nodes.length;
  }

  nodeAt(place: number): number {
    return this.#nodes[place] as number;
  }

  placeOf(node: number): number {
    return this.#places[node] as number;
  }

  edgesTo(node: number): readonly Each[] {
    return this.#incoming[node] as Each[];
  }

  /** Returns how many nodes at the beginning have kept their places since the last call. */
  takeUnchanged(): number {
    const unchanged = this.#unchanged;
    this.#unchanged = this.size;
    return unchanged;
  }

  /** Adds the edge, unless it closes a cycle. Then it returns the edges of that cycle. */
  add(edge: Each): Each[] | undefined {
    this.#effort.steps++;
    const first = this.placeOf(edge.to);
    const last = this.placeOf(edge.from);
    if (first <= last) {
      const ancestors = this.#findAncestors(edge, first);
      const cycle = this.#onward[edge.to] === undefined ? undefined : this.#followCycle(edge);
      if (cycle === undefined) this.#moveAncestors(first, last);
      for (const node of ancestors) this.#onward[node] = undefined;
      if (cycle !== undefined) return cycle;
    }
    (this.#incoming[edge.to] as Each[]).push(edge);
    return undefined;
  }

  remove(edge: Each): void {
    this.#incoming[edge.to] = this.edgesTo(edge.to).filter((other) => other !== edge);
  }

  /** Marks the nodes from place `first` on that lead to the edge. */
  #findAncestors(edge: Each, first: number): number[] {
    const ancestors = [edge.from];
    this.#onward[edge.from] = edge;
    for (const node of ancestors) {
      if (this.#onward[edge.to] !== undefined) break;
      this.#effort.steps += this.edgesTo(node).length;
      for (const incoming of this.edgesTo(node)) {
        if (this.placeOf(incoming.from) < first || this.#onward[incoming.from] !== undefined) continue;
        this.#onward[incoming.from] = incoming;
        ancestors.push(incoming.from);
      }
    }
    return ancestors;
  }

  #followCycle(closing: Each): Each[] {
    const cycle: Each[] = [];
    for (let node = closing.to; cycle.at(-1) !== closing; node = (cycle.at(-1) as Each).to)
      cycle.push(this.#onward[node] as Each);
    return cycle;
  }

  /** Moves the marked nodes before the others, between two places. */
  #moveAncestors(first: number, last: number): void {
    const marked: number[] = [];
    let free = last;
    for (let place = last; place >= first; place--) {
      const node = this.nodeAt(place);
      if (this.#onward[node] === undefined) this.#put(node, free--);
      else marked.push(node);
    }
    for (const node of marked) this.#put(node, free--);
    this.#unchanged = Math.min(this.#unchanged, first);
    this.#effort.steps += (last - first) / 8;
  }

  #put(node: number, place: number): void {
    this.#nodes[place] = node;
    this.#places[node] = place;
  }
}
