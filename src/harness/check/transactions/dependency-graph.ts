// A directed graph with several kinds of edges. Finds cycles of given kinds.

import { IntList } from '../int-list.ts';

/** Kinds of edges, as bits of a mask. See A. Adya: Weak consistency (1999). */
export const WW = 1;
export const WR = 2;
export const RW = 4;
/** Order of the transactions of one process. */
export const PROCESS = 8;
export const REAL_TIME = 16;
/**
 * Kind of an edge that leaves a helper node. A helper node stands for dependencies between many transactions. Such an edge only
 * continues the edge that led to the helper node, so every search may follow it.
 */
export const ONWARD = 32;

/**
 * Which paths a cycle search accepts. `free`: all. `apart`: those without two rw edges in a row, ignoring ONWARD edges. `single`:
 * those with at most one rw edge.
 */
export type Walk = 'free' | 'apart' | 'single';

/**
 * A directed graph. Add all nodes and edges, then call `seal`. Nodes and edges are each numbered from 0 in the order of adding.
 */
export class DependencyGraph {
  readonly #from = new IntList();
  readonly #to = new IntList();
  readonly #kind = new IntList();
  #nodes = 0;
  #begin = new Int32Array(1);
  /** Edges grouped by node. */
  #edges = new Int32Array(0);
  // Scratch arrays of `path`, indexed by node and rw flag. Each search uses a new stamp, so they never need clearing.
  #stamp = 0;
  #stamps = new Int32Array(0);
  #arrivedBy = new Int32Array(0);
  #arrivedFrom = new Int32Array(0);
  #distance = new Int32Array(0);
  /** Number of edges visited so far. */
  steps = 0;

  addNode(): number {
    return this.#nodes++;
  }

  /** Adds `count` nodes and returns the number of the first. */
  addNodes(count: number): number {
    this.#nodes += count;
    return this.#nodes - count;
  }

  /** Ignores edges from a node to itself, because they order nothing. */
  addEdge(from: number, to: number, kind: number): void {
    if (from === to) return;
    this.#from.push(from);
    this.#to.push(to);
    this.#kind.push(kind);
  }

  get nodes(): number {
    return this.#nodes;
  }

  get edges(): number {
    return this.#kind.length;
  }

  from(edge: number): number {
    return this.#from.at(edge);
  }

  to(edge: number): number {
    return this.#to.at(edge);
  }

  kind(edge: number): number {
    return this.#kind.at(edge);
  }

  /** Call this after the last edge and before any search. */
  seal(): void {
    const begin = new Int32Array(this.#nodes + 1);
    const from = this.#from.view();
    for (const node of from) begin[node + 1] = (begin[node + 1] as number) + 1;
    for (let node = 0; node < this.#nodes; node++) begin[node + 1] = (begin[node + 1] as number) + (begin[node] as number);
    const filled = begin.slice();
    const edges = new Int32Array(from.length);
    for (let edge = 0; edge < from.length; edge++) {
      const node = from[edge] as number;
      edges[filled[node] as number] = edge;
      filled[node] = (filled[node] as number) + 1;
    }
    this.#begin = begin;
    this.#edges = edges;
  }

  edgesOf(node: number): Int32Array {
    return this.#edges.subarray(this.#begin[node], this.#begin[node + 1]);
  }

  /**
   * Returns the strongly connected components of two nodes or more (R. Tarjan 1972). For `apart`, these are the nodes on closed
   * walks without two rw edges in a row.
   */
  components(mask: number, walk: 'free' | 'apart' = 'free'): number[][] {
    const allowed = mask | ONWARD;
    // The search visits "places". A place is a node, and for `apart` also a flag that says whether an rw edge led there.
    const places = walk === 'free' ? this.#nodes : 2 * this.#nodes;
    const index = new Int32Array(places);
    const low = new Int32Array(places);
    const onStack = new Uint8Array(places);
    const cursor = new Int32Array(places);
    const components: number[][] = [];
    const stack = new IntList();
    const path = new IntList();
    let depth = 0;
    let height = 0;
    let next = 1;
    const push = (list: IntList, length: number, value: number) => {
      if (length < list.length) list.set(length, value);
      else list.push(value);
    };
    for (let root = 0; root < places; root++) {
      if (index[root] !== 0 || (walk === 'apart' && (root & 1) === 1)) continue;
      push(path, depth++, root);
      while (depth > 0) {
        const place = path.at(depth - 1);
        if (index[place] === 0) {
          index[place] = low[place] = next++;
          cursor[place] = this.#begin[walk === 'free' ? place : place >>> 1] as number;
          push(stack, height++, place);
          onStack[place] = 1;
        }
        const child = walk === 'free' ? this.#nextChild(place, cursor, allowed) : this.#nextChildApart(place, cursor, allowed);
        if (child >= 0) {
          if (index[child] === 0) push(path, depth++, child);
          else if (onStack[child] === 1 && (index[child] as number) < (low[place] as number)) low[place] = index[child] as number;
          continue;
        }
        depth--;
        const parent = depth > 0 ? path.at(depth - 1) : -1;
        if (parent >= 0 && (low[place] as number) < (low[parent] as number)) low[parent] = low[place] as number;
        if (low[place] !== index[place]) continue;
        const top = height;
        do onStack[stack.at(--height)] = 0;
        while (stack.at(height) !== place);
        if (top - height > 1) components.push([...stack.view().subarray(height, top)]);
      }
    }
    if (walk === 'free') return components;
    return components.map((component) => [...new Set(component.map((place) => place >>> 1))]);
  }

  /** Moves the cursor past one allowed edge. Returns the edge's target, or -1 at the end. */
  #nextChild(node: number, cursor: Int32Array, allowed: number): number {
    const end = this.#begin[node + 1] as number;
    for (let at = cursor[node] as number; at < end; at++) {
      const edge = this.#edges[at] as number;
      if ((this.#kind.at(edge) & allowed) === 0) continue;
      cursor[node] = at + 1;
      return this.#to.at(edge);
    }
    cursor[node] = end;
    return -1;
  }

  #nextChildApart(place: number, cursor: Int32Array, allowed: number): number {
    const end = this.#begin[(place >>> 1) + 1] as number;
    for (let at = cursor[place] as number; at < end; at++) {
      const edge = this.#edges[at] as number;
      const kind = this.#kind.at(edge);
      const flag = (kind & allowed) === 0 ? -1 : flagAfter('apart', place & 1, kind);
      if (flag < 0) continue;
      cursor[place] = at + 1;
      return 2 * this.#to.at(edge) + flag;
    }
    cursor[place] = end;
    return -1;
  }

  /**
   * Returns the edges of a short cycle through one of `starts`, or undefined. The budget counts
   * visited edges, so the result is the same on every machine, unless the time is over.
   */
  shortestCycle(
    starts: readonly number[],
    component: ReadonlySet<number>,
    { mask, walk }: { readonly mask: number; readonly walk: Walk },
    budget: number,
    isTimeOver: () => boolean,
  ): number[] | undefined {
    const until = this.steps + budget;
    let best: number[] | undefined;
    for (const node of starts) {
      if (this.steps > until || (node !== starts[0] && isTimeOver())) break;
      const found = this.path(
        node,
        node,
        component,
        mask,
        walk,
        best === undefined ? Number.POSITIVE_INFINITY : this.#lengthOf(best),
      );
      if (found !== undefined) best = found;
      if (best !== undefined && this.#lengthOf(best) <= 2) break;
    }
    return best;
  }

  /** Returns the shortest path with at least one edge. Onward edges have length 0. */
  path(
    start: number,
    goal: number,
    inside: ReadonlySet<number>,
    mask: number,
    walk: Walk,
    limit = Number.POSITIVE_INFINITY,
  ): number[] | undefined {
    if (this.#stamps.length === 0) {
      this.#stamps = new Int32Array(2 * this.#nodes);
      this.#arrivedBy = new Int32Array(2 * this.#nodes);
      this.#arrivedFrom = new Int32Array(2 * this.#nodes);
      this.#distance = new Int32Array(2 * this.#nodes);
    }
    const allowed = mask | ONWARD;
    const stamp = ++this.#stamp;
    let front = [2 * start];
    this.#distance[2 * start] = 0;
    this.#stamps[2 * start] = start === goal ? 0 : stamp;
    for (let distance = 0; front.length > 0 && distance < limit; distance++) {
      const following: number[] = [];
      let arrived = -1;
      // `front` grows during this loop, because the target of an ONWARD edge has the same distance.
      for (const place of front) {
        if (this.#stamps[place] === stamp && (this.#distance[place] as number) < distance) continue;
        const node = place >>> 1;
        for (let at = this.#begin[node] as number; at < (this.#begin[node + 1] as number); at++) {
          const edge = this.#edges[at] as number;
          this.steps++;
          const kind = this.#kind.at(edge);
          const target = this.#to.at(edge);
          const length = distance + (kind === ONWARD ? 0 : 1);
          if ((kind & allowed) === 0 || length >= limit || !inside.has(target)) continue;
          const flag = flagAfter(walk, place & 1, kind);
          if (flag < 0) continue;
          const next = 2 * target + flag;
          if (this.#stamps[next] === stamp && (this.#distance[next] as number) <= length) continue;
          this.#stamps[next] = stamp;
          this.#distance[next] = length;
          this.#arrivedBy[next] = edge;
          this.#arrivedFrom[next] = place;
          // The cycle's last edge is followed by its first edge, so both being rw counts as two rw edges in a row.
          const isThere = target === goal && (walk !== 'apart' || flag === 0);
          if (isThere && kind === ONWARD) return this.#backFrom(next, 2 * start);
          if (isThere) arrived = next;
          else (kind === ONWARD ? front : following).push(next);
        }
      }
      if (arrived >= 0) return this.#backFrom(arrived, 2 * start);
      front = following;
    }
    return undefined;
  }

  #backFrom(goal: number, start: number): number[] {
    const edges: number[] = [];
    let place = goal;
    do {
      edges.push(this.#arrivedBy[place] as number);
      place = this.#arrivedFrom[place] as number;
    } while (place !== start);
    return edges.reverse();
  }

  #lengthOf(edges: readonly number[]): number {
    return edges.filter((edge) => this.#kind.at(edge) !== ONWARD).length;
  }
}

/**
 * Returns the rw flag after following an edge: 1 if no rw edge may come next, otherwise 0. Returns -1 if the edge is not allowed.
 */
function flagAfter(walk: Walk, flag: number, kind: number): number {
  if (walk === 'free') return 0;
  if (kind === ONWARD) return flag;
  if (kind === RW) return flag === 1 ? -1 : 1;
  return walk === 'single' ? flag : 0;
}
