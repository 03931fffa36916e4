/**
 * Reads a property that a user's value may or may not have. Never throws: a row of a CSV file refuses the name of an unknown
 * column, and any getter or proxy may throw.
 */
export function peek(value: unknown, key: PropertyKey): unknown {
  if (typeof value !== 'object' || value === null) return undefined;
  try {
    // Ask first, because an exception for each request would slow the load down.
    return key in value ? (value as Readonly<Record<PropertyKey, unknown>>)[key] : undefined;
  } catch {
    return undefined;
  }
}
