// Finds common violations, such as stale reads, without a search. If only one operation produced a value, the object must hold
// that value without interruption from its first to its last observation.
//
// After P. Gibbons, E. Korach: Testing shared memories (SIAM J. Comput. 1997), section 4. Covers
// only values that were written once, so it does not find everything. The cost is linear for a
// linearizable history.

import type { Conflict, Flow } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import type { Timeline } from './timeline.ts';

/** Operations that produce or need one state. */
interface Cluster {
  producers: number;
  /** The operation that produces the state, or -1. It is used only if `producers` is 1. */
  producer: number;
  /** The completed operation that returned first, or -1. The state must have existed by its return. */
  first: number;
  /** The last-called completed operation that needs the state, or -1. The state must have existed at or after its call. */
  last: number;
}

/** Returns the first conflict, of up to four operations, or undefined. Without a conflict, the history may still be wrong. */
export function findZoneConflict(timeline: Timeline): Conflict | undefined {
  const { flow } = timeline.machine;
  if (flow === undefined) return undefined;
  const clusters = clustersOf(timeline, flow);
  for (const [state, cluster] of clusters.entries()) {
    const isInitial = state === timeline.machine.initial;
    if (cluster.producers + (isInitial ? 1 : 0) > 1 || cluster.last < 0) continue;
    const nothing = !isInitial && cluster.producer < 0;
    const intruder = nothing ? -1 : intruderOf(timeline, state, cluster);
    const impossible = intruder >= 0 || (!isInitial && precedesProducer(timeline, cluster));
    if (impossible) return conflictOf(timeline, state, cluster, intruder);
  }
  return undefined;
}

function clustersOf(timeline: Timeline, { states, produces, observes }: Flow): Cluster[] {
  const { requiredCount, operations, callNode, returnNode } = timeline;
  const clusters = Array.from({ length: states }, (): Cluster => ({ producers: 0, producer: -1, first: -1, last: -1 }));
  for (let operation = 0; operation < operations.length; operation++) {
    const produced = clusters[produces[operation] as number];
    if (produced !== undefined) {
      produced.producers++;
      produced.producer = operation;
    }
    if (operation >= requiredCount) continue;
    const observed = clusters[observes[operation] as number];
    for (const cluster of [produced, observed]) {
      if (cluster === undefined) continue;
      const { first, last } = cluster;
      if (first < 0 || (returnNode[operation] as number) < (returnNode[first] as number)) cluster.first = operation;
      // Only an operation that observes the state requires it to last. The operation that produces the state does not.
      const needs = cluster === observed;
      if (needs && (last < 0 || (callNode[operation] as number) > (callNode[last] as number))) cluster.last = operation;
    }
  }
  return clusters;
}

/** Whether the state was observed before its only producer was called, or was observed although no operation produces it. */
function precedesProducer(
  { requiredCount, callNode, returnNode, optionalBefore }: Timeline,
  { producer, first }: Cluster,
): boolean {
  const seen = returnNode[first] as number;
  if (producer < 0) return true;
  if (producer < requiredCount) return (callNode[producer] as number) > seen;
  return producer - requiredCount >= (optionalBefore[seen] as number);
}

/**
 * Returns an operation that ran entirely while the object had to stay in `state`, but that would change this state or is
 * impossible in it. Returns -1 if there is none.
 */
function intruderOf(timeline: Timeline, state: number, { producers, first, last }: Cluster): number {
  const { machine, operationOf, isReturn, callNode, returnNode } = timeline;
  // The initial state exists before the first operation.
  const from = producers === 0 ? 0 : (returnNode[first] as number);
  const to = callNode[last] as number;
  for (let node = from + 1; node < to; node++) {
    const operation = operationOf[node] as number;
    const inside = isReturn[node] === 0 && (returnNode[operation] as number) < to;
    if (inside && machine.step(state, operation) !== state) return operation;
  }
  return -1;
}

function conflictOf(timeline: Timeline, state: number, { producer, first, last }: Cluster, intruder: number): Conflict {
  const { operations, requiredCount, machine } = timeline;
  const members = intruder < 0 ? [producer, first] : [producer, first, intruder, last];
  const distinct = [...new Set(members)].filter((operation) => operation >= 0).sort((a, b) => a - b);
  const named = (operation: number) => operations[operation] as Operation;
  const absent = state === machine.initial ? 'nothing brings back' : 'nothing produces';
  return {
    note: `${producer >= 0 ? 'only one operation produces' : absent} ${machine.describeState(state) ?? 'it'}`,
    required: distinct.filter((operation) => operation < requiredCount).map(named),
    optional: distinct.filter((operation) => operation >= requiredCount).map(named),
    stuck: named(intruder >= 0 ? last : first),
  };
}
