// Keeps credentials out of results, which are committed, sent around and shown as pages.

const SECRET_NAME = /^(proxy-)?authorization$|cookie|token|secret|password|api-?key/i;
const HIDDEN = '***';

/** Replaces secret headers, and users and passwords in URLs, by '***'. @param value plain JSON */
export function withoutSecrets<T>(value: T): T {
  return hide(value) as T;
}

function hide(value: unknown, isHeaders = false): unknown {
  if (typeof value === 'string') return value.replace(/^(https?:\/\/)[^/@\s]+@/, `$1${HIDDEN}@`);
  if (Array.isArray(value)) return value.map((each) => hide(each));
  // Other objects serialise themselves.
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, each]) => [
      name,
      isHeaders && SECRET_NAME.test(name) ? HIDDEN : hide(each, name === 'headers' || name === 'metadata'),
    ]),
  );
}

/** The same for a command line: -H 'Authorization: ...', -u name:password. */
export function commandWithoutSecrets(words: readonly string[]): string[] {
  return words.map((word, at) => {
    if (['-u', '--user'].includes(words[at - 1] ?? '')) return HIDDEN;
    const [, start = '', name = ''] = /^((?:-H|--header=)?([\w-]+):)/.exec(word) ?? [];
    if (SECRET_NAME.test(name)) return `${start} ${HIDDEN}`;
    return withoutSecrets(word)
      .replace(/^(-u|--user=).+/, `$1${HIDDEN}`)
      .replace(/^(https?:\/\/)?[^/@\s:]+:[^/@\s]+@/, `$1${HIDDEN}@`);
  });
}
