// Helpers for work whose failure must not stop the caller: reading /proc, parsing text that may be JSON, calling observers.

/** Returns the result of `work`, or undefined if it throws. */
export function attempt<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}

/** Returns undefined for text that is not JSON. */
export function tryParseJson(text: string): unknown {
  return attempt((): unknown => JSON.parse(text));
}

export function isJson(text: string): boolean {
  return tryParseJson(text) !== undefined;
}

/** Parses JSON. Returns undefined unless the text is an object or array. */
export function jsonObjectIn(text: string): Record<string, unknown> | undefined {
  const value = tryParseJson(text);
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : undefined;
}

/** Calls an observer's callback. If it throws, the error is raised as an uncaught exception, and the caller continues. */
export function tell(notify: () => void): void {
  try {
    notify();
  } catch (bug) {
    queueMicrotask(() => {
      throw bug;
    });
  }
}
