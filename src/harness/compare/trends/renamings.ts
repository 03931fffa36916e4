// Applies results/renamed.json to recorded results.

import type { Recorded } from './trends.ts';

/** Gives a benchmark its new id in the results that lack this id, if any other result has it. */
export function applyRenamings<T extends Recorded>(
  results: readonly T[],
  renamings: readonly { readonly from: string; readonly to: string }[],
): T[] {
  const listIds = (result: Recorded): string[] =>
    result.schema === 'windtunnel-run' ? result.microbenchmarks.map(({ id }) => id) : [];
  const recorded = new Set(results.flatMap(listIds));
  return results.map((result): T => {
    if (result.schema !== 'windtunnel-run') return result;
    const own = listIds(result);
    const ids = new Map<string, string>();
    for (const id of own) {
      let current = id;
      for (const { from, to } of renamings) {
        if (current === from || current.startsWith(`${from}/`)) current = to + current.slice(from.length);
        if (recorded.has(current) && !own.includes(current)) ids.set(id, current);
      }
    }
    const microbenchmarks = result.microbenchmarks.map((each) => ({ ...each, id: ids.get(each.id) ?? each.id }));
    return { ...result, microbenchmarks };
  });
}
