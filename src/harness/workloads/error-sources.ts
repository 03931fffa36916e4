// Remembers which request or step threw an error. If the error then fails its operation, the verdict can distinguish that error
// from errors that the user's code has caught.

import { peek } from '../../runtime/peek.ts';
import type { Measures, UncaughtKind } from './measures.ts';

interface Source {
  readonly kind: UncaughtKind;
  readonly name: string;
}

const sources = new WeakMap<object, readonly Source[]>();

/** Limit on the depth of `cause` chains, because they may form a cycle. */
const MAX_CAUSES = 8;

/** Records that a request or step threw `error`, and returns `error`. */
export function markSource<T>(error: T, kind: UncaughtKind, name: string | undefined): T {
  if (name === undefined || typeof error !== 'object' || error === null) return error;
  // Drop an earlier entry for the same source, because a user's code may throw the same error object in every iteration.
  const others = (sources.get(error) ?? []).filter((source) => source.kind !== kind || source.name !== name);
  sources.set(error, [...others, { kind, name }]);
  return error;
}

/** Copies the sources of `error` to the error that wraps it. */
export function inheritSources(wrapper: Error, error: unknown): void {
  sources.set(wrapper, findSources(error));
}

/** Counts the requests and steps that threw `error` as uncaught. Call it with the error that has failed an operation. */
export function reportUncaught(error: unknown, load: string, measures: Measures | undefined): void {
  for (const { kind, name } of findSources(error)) measures?.sample(load, kind, name, 1);
}

function findSources(error: unknown, depth = 0): readonly Source[] {
  if (typeof error !== 'object' || error === null || depth > MAX_CAUSES) return [];
  return [...(sources.get(error) ?? []), ...findSources(peek(error, 'cause'), depth + 1)];
}
