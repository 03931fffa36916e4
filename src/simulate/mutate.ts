// Plants a known defect by changing source text while Node loads it. The files stay unchanged.

import { registerHooks } from 'node:module';
import { ExpectedError } from '../runtime/exit-code.ts';
import type { Mutant } from './mutants.ts';

/** Thrown when a mutant no longer fits the source. */
export class MutantError extends ExpectedError {
  override readonly name = 'MutantError';
}

/** Changes the mutant's file when it is loaded. Returns a function that tells if it was. */
export function mutate({ name, file, change }: Mutant): () => boolean {
  const [find, replacement] = change;
  // The published package has .js files.
  const path = new RegExp(`/src/${file}\\.[jt]s$`);
  let isLoaded = false;
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      if (!path.test(url)) return loaded;
      isLoaded = true;
      const source = Buffer.from(loaded.source as Uint8Array).toString();
      return { ...loaded, source: changed(name, source, find, replacement) };
    },
  });
  return () => isLoaded;
}

/** Throws MutantError unless `find` occurs exactly once. White space does not matter. */
export function changed(name: string, source: string, find: string, replacement: string): string {
  const words = find.split(/\s+/).map((word) => word.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&'));
  const pattern = new RegExp(words.join('\\s+'), 'g');
  const places = [...source.matchAll(pattern)];
  if (places.length !== 1)
    throw new MutantError(
      `mutant '${name}' must match exactly one place in its source file, but matches ${places.length}: ${find}`,
    );
  return source.replace(pattern, () => replacement);
}
