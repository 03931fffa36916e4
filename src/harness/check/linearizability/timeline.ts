// Builds the input of the linearizability search from the operations of one independent part of a history, such as one key.

import type { Machine, Model } from '../models/model.ts';
import type { Operation } from '../operation.ts';

/**
 * Calls and returns as nodes, in order. Node 0 is the head, and 1 to 2n belong to the n required operations. Optional operations
 * have no nodes, because the search never has to place them before a return. Their operation numbers start at n.
 */
export interface Timeline {
  readonly machine: Machine;
  /** Required operations, then optional ones, each in the order of their calls. */
  readonly operations: readonly Operation[];
  readonly requiredCount: number;
  /** Operation of each node. Node 0 has none. */
  readonly operationOf: Int32Array;
  /** For each node, 1 if it is a return. */
  readonly isReturn: Uint8Array;
  /** Call node of each required operation. */
  readonly callNode: Int32Array;
  readonly returnNode: Int32Array;
  /** For each required operation, the operation with the same effect that returned most recently before it, or -1. */
  readonly likeBefore: Int32Array;
  /** For each node, the number of optional operations called before it. */
  readonly optionalBefore: Int32Array;
  /** For each optional operation (from 0), the previous one with the same effect, or -1. */
  readonly twinBefore: Int32Array;
}

/**
 * Builds the timeline for a search. Both lists must be sorted by call. Drops optional operations that no other operation needs.
 */
export function layOut(model: Model, required: readonly Operation[], optional: readonly Operation[]): Timeline {
  const everything = [...required, ...optional];
  const compiled = model.compile(everything);
  const useful = usefulAmong(compiled, required.length, optional);
  const operations = useful.length === optional.length ? everything : [...required, ...useful];
  const machine = useful.length === optional.length ? compiled : model.compile(operations);
  const count = required.length;
  const timeline = {
    machine,
    operations,
    requiredCount: count,
    operationOf: new Int32Array(2 * count + 1),
    isReturn: new Uint8Array(2 * count + 1),
    callNode: new Int32Array(count),
    returnNode: new Int32Array(count),
    likeBefore: new Int32Array(count).fill(-1),
    optionalBefore: new Int32Array(2 * count + 1),
    twinBefore: twins(machine, count, useful.length),
  };
  placeNodes(timeline, required, useful);
  return timeline;
}

function usefulAmong(machine: Machine, requiredCount: number, optional: readonly Operation[]): readonly Operation[] {
  if (optional.length === 0) return optional;
  const everything = Array.from({ length: requiredCount + optional.length }, (_, operation) => operation);
  const helpful = machine.helpful(everything.slice(requiredCount), everything);
  return optional.filter((_, at) => helpful[at]);
}

function twins(machine: Machine, requiredCount: number, optionalCount: number): Int32Array {
  const last = new Map<number, number>();
  const before = new Int32Array(optionalCount).fill(-1);
  for (let at = 0; at < optionalCount; at++) {
    const symbol = machine.symbol(requiredCount + at);
    before[at] = last.get(symbol) ?? -1;
    last.set(symbol, at);
  }
  return before;
}

function placeNodes(timeline: Timeline, required: readonly Operation[], optional: readonly Operation[]): void {
  const count = required.length;
  // Packs position and operation into one double (up to 2^53), because plain numbers sort fast.
  const returns = Float64Array.from(required, (operation, at) => operation.returnedAt * count + at).sort();
  let calls = 0;
  let returned = 0;
  let called = 0;
  const lastLike = new Map<number, number>();
  for (let node = 1; node <= 2 * count; node++) {
    const callAt = calls < count ? (required[calls] as Operation).calledAt : Number.POSITIVE_INFINITY;
    const packed = returned < count ? (returns[returned] as number) : Number.POSITIVE_INFINITY;
    const returnAt = Math.floor(packed / count);
    const isCall = callAt <= returnAt;
    const position = isCall ? callAt : returnAt;
    while (called < optional.length && (optional[called] as Operation).calledAt < position) called++;
    timeline.optionalBefore[node] = called;
    const operation = isCall ? calls++ : packed - returnAt * count;
    if (!isCall) {
      returned++;
      const symbol = timeline.machine.symbol(operation);
      timeline.likeBefore[operation] = lastLike.get(symbol) ?? -1;
      lastLike.set(symbol, operation);
    }
    timeline.operationOf[node] = operation;
    timeline.isReturn[node] = isCall ? 0 : 1;
    (isCall ? timeline.callNode : timeline.returnNode)[operation] = node;
  }
}
