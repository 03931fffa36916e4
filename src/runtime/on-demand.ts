import { createRequire } from 'node:module';

/**
 * Returns a function that loads a dependency at its first call. Use it for a package that few runs need, in synchronous code, where
 * `import()` cannot be used. Loading blocks the thread, so a generator must not call the function first during its load.
 */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller names the package's type
export function onDemand<Package>(name: string): () => Package {
  let loaded: Package | undefined;
  return () => (loaded ??= createRequire(import.meta.url)(name) as Package);
}
