// Finds the functions that a benchmark may call now and then, although its short trial run did not.
//
// A cache that calls `evict()` when it is full has that name in a branch that did not run. So the search begins with the names in
// such branches, and with functions that are handed on, as in `setTimeout(flush, 5000)`. It follows them through the functions of
// those names, in any of the user's modules. Two functions with one name can only add to the result.

import type { Profiler } from 'node:inspector';

export interface TextRange {
  readonly start: number;
  readonly end: number;
}

export interface LoadedScript {
  readonly path: string;
  readonly text: string;
  /** The functions that V8 has reported so far, by their start. */
  readonly functions: Map<number, TextRange & { readonly name: string }>;
}

/** Matches the name in `evict(`, `evict?.(` and `evict.call(`, and in Vite's `(0, imported.evict)(`. */
const CALLED = /(?<![\w$#])([\w$#]+)(?=\)?(?:\?\.|\.call|\.apply)?\()/g;

/** Matches the name in an argument such as `flush`, `this.flush` or `this.flush.bind(this)`. */
const HANDED_ON = /[(,]\s*(?:[\w$]+\.)*?([\w$#]+)(?=\s*,|\s*\)(?!\()|\.bind\b)/g;

/** @param covered the coverage of the benchmark's calls */
export function findNearbyFunctions(
  scripts: readonly LoadedScript[],
  covered: ReadonlyMap<LoadedScript, readonly Profiler.FunctionCoverage[]>,
): (TextRange & { readonly path: string })[] {
  const names = new Set<string>();
  const addNames = (text: string, pattern: RegExp): void => {
    for (const [, name = ''] of text.matchAll(pattern)) names.add(name);
  };
  const ran = new Set<TextRange | undefined>();
  for (const [script, functions] of covered)
    for (const { ranges } of functions)
      for (const [at, { startOffset, endOffset, count }] of ranges.entries()) {
        const text = script.text.slice(startOffset, endOffset);
        if (count === 0) addNames(text, CALLED);
        if (count === 0 || at > 0) continue;
        addNames(text, HANDED_ON);
        ran.add(script.functions.get(startOffset));
      }
  const idle = scripts.flatMap((script) =>
    [...script.functions.values()].filter((each) => !ran.has(each)).map((each) => ({ ...each, script })),
  );
  // V8 names a getter 'get size', and an assigned function 'exports.parse'.
  const byName = Map.groupBy(idle, ({ name }) => name.split(/[. ]/).at(-1));
  const nearby: (TextRange & { readonly path: string })[] = [];
  // The loop also visits the names that it adds.
  for (const name of names)
    for (const { script, start, end } of byName.get(name) ?? []) {
      nearby.push({ path: script.path, start, end });
      for (const pattern of [CALLED, HANDED_ON]) addNames(script.text.slice(start, end), pattern);
    }
  return nearby;
}
