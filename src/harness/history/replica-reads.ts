// Helpers for the final reads that query one member each. Their events have the process name 'replica', so that only the
// comparison of members uses them, and the other checkers skip them.

import type { HistoryModel } from './event.ts';
import { elementsOf } from './value.ts';

/**
 * Process name of the events that record what the member `node` held at the end: `ok` with its result, `fail` if it redirects
 * reads to a leader, `info` if it could not be read. They have no `invoke`.
 */
export const REPLICA = 'replica';

/** Returns the elements in the result of a read, or undefined if it is a single value. */
export function elementsRead(model: HistoryModel, answer: unknown): readonly unknown[] | undefined {
  if (model === 'list-append') return elementsOf(elementsOf(elementsOf(answer)?.[0])?.[2] ?? []);
  return model === 'set' || model === 'append' || model === 'log' ? elementsOf(answer ?? []) : undefined;
}

/** Returns a text that is equal for results that mean the same. */
export function contentOf(model: HistoryModel, answer: unknown): string {
  const elements = elementsRead(model, answer)?.map((element) => JSON.stringify(element));
  if (elements === undefined) return JSON.stringify(answer ?? null);
  return `[${(model === 'set' ? elements.sort() : elements).join()}]`;
}
