// For work whose failure needs no explanation, such as reading /proc, or text that may be JSON.

/** Returns the result of `work`, or undefined if it throws. */
export function attempt<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}

/** Undefined unless the text is a JSON object or array. */
export function jsonObjectIn(text: string): Record<string, unknown> | undefined {
  const value: unknown = attempt(() => JSON.parse(text));
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined;
}
