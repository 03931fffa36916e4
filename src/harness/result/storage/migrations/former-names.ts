// Releases up to 0.31 stored a second name beside some benchmarks and routes: the one that they had in version 0.1 or 0.20.

const FIELDS: ReadonlySet<string> = new Set(['formerId', 'formerName', 'formerNames']);

/** Returns a copy of any stored document without those names. */
export function withoutFormerNames(document: unknown): unknown {
  return JSON.parse(JSON.stringify(document), (key, value: unknown) => (FIELDS.has(key) ? undefined : value));
}
