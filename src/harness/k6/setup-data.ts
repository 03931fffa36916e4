// The result of a script's `setup`.

/** The property of the scenario's `setup` that has the result of the script's `setup`. */
export const SCRIPT_DATA = 'k6';

export function scriptDataOf(setup: unknown): unknown {
  return (setup as Readonly<Record<string, unknown>> | undefined)?.[SCRIPT_DATA];
}

/** Copies the result of `setup` through JSON, as k6 does. */
export function copyOf(data: unknown): unknown {
  const text = JSON.stringify(data) as string | undefined;
  return text === undefined ? undefined : JSON.parse(text);
}

/** Copies data that has passed through JSON. The copies share their strings, which take most of the memory. */
export function copyForUser(data: unknown): unknown {
  if (typeof data !== 'object' || data === null) return data;
  if (Array.isArray(data)) return data.map(copyForUser);
  const copy: Record<string, unknown> = { ...data };
  for (const name of Object.keys(copy)) if (typeof copy[name] === 'object') copy[name] = copyForUser(copy[name]);
  return copy;
}
