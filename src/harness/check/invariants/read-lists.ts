// Stores the list that a read returned as a prefix of its key's longest list, not as a copy. Otherwise a million reads of growing
// lists would need quadratic memory.

import { describeValue } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { HistoryStructureError } from '../operation.ts';

/** The first `length` elements of `elements`, which is the longest list that any read of the key returned. */
export class ListPrefix {
  readonly elements: unknown[];
  readonly length: number;

  constructor(elements: unknown[], length: number) {
    this.elements = elements;
    this.length = length;
  }

  toArray(): unknown[] {
    return this.elements.slice(0, this.length);
  }
}

export class ReadLists {
  readonly #longest = new Map<string | undefined, unknown[]>();

  /** @param operations operations whose lists may already be shortened */
  constructor(operations: readonly Operation[] = []) {
    for (const { key, output } of operations) if (output instanceof ListPrefix) this.#longest.set(key, output.elements);
  }

  /**
   * Replaces a read's list by a prefix of its key's longest list, unless the two lists disagree.
   * @throws HistoryStructureError for a result that is not a list
   */
  readonly shorten = (operation: Operation): Operation => {
    const { f, outcome, output, key } = operation;
    if (f !== 'read' || outcome !== 'ok' || output instanceof ListPrefix) return operation;
    const list = output === null || output === undefined ? [] : output;
    if (!Array.isArray(list)) {
      throw new HistoryStructureError(
        operation.index,
        `a read of a list must return an array or null, not ${describeValue(output)}`,
      );
    }
    const longest = this.#longest.getOrInsert(key, []);
    const common = agreement(longest, list);
    if (common < longest.length && common < list.length) return operation;
    for (let at = longest.length; at < list.length; at++) longest.push(list[at]);
    return { ...operation, output: new ListPrefix(longest, list.length) };
  };
}

/** Returns how many elements two lists have in common before they differ or one ends. */
export function agreement(a: readonly unknown[], b: readonly unknown[], limit = Math.min(a.length, b.length)): number {
  let at = 0;
  while (at < limit && a[at] === b[at]) at++;
  return at;
}

export function listOf({ output }: Operation): readonly unknown[] {
  if (output instanceof ListPrefix) return output.toArray();
  return Array.isArray(output) ? (output as unknown[]) : [];
}

export function lengthOf({ output }: Operation): number {
  if (output instanceof ListPrefix) return output.length;
  return Array.isArray(output) ? output.length : 0;
}

export function describeListOperation(operation: Operation): string {
  if (operation.f === 'append') return `append ${describeValue(operation.input)}`;
  return `read -> ${operation.outcome === 'ok' ? describeList(listOf(operation)) : '?'}`;
}

/** Formats a list. Of a long list, it shows only the last elements and the length. */
export function describeList(list: readonly unknown[]): string {
  if (list.length <= 8) return describeValue(list);
  return `${describeValue(list.slice(-6)).replace('[', '[..., ')} (${list.length} elements)`;
}

/** Returns the appended element. @throws HistoryStructureError unless it is a number or a text */
export function elementOf(operation: Operation): number | string {
  const { input } = operation;
  if (typeof input === 'number' || typeof input === 'string') return input;
  throw new HistoryStructureError(operation.index, `append needs a number or text, not ${describeValue(input)}`);
}
