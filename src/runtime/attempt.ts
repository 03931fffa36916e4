// For work whose failure must not end the caller: reading /proc, text that may be JSON, observers.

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

/** Calls an observer. Its error becomes an uncaught exception and does not hide the outcome. */
export function tell(notify: () => void): void {
  try {
    notify();
  } catch (bug) {
    queueMicrotask(() => {
      throw bug;
    });
  }
}
