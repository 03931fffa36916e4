// Builds the Cookie header from `-b`, which takes cookies or a cookie file, as in curl.

import { errorMessage } from '../../runtime/error-message.ts';
import { systemClock } from '../../runtime/clock.ts';
import { readSavedText, withLineFeeds } from '../../runtime/saved-text.ts';
import { UsageError } from '../../runtime/exit-code.ts';

/** Returns undefined if no cookie applies to this URL. @throws UsageError */
export async function cookieHeaderOf(values: readonly string[], url: URL): Promise<string | undefined> {
  const cookies: string[] = [];
  for (const word of values.filter((each) => each !== '')) {
    if (/^\s*[{[]/.test(word)) throw new UsageError('-b takes cookies, as in curl; for a body as in autocannon, write --data');
    cookies.push(...(word.includes('=') ? [word] : cookiesIn(await fileOf(word), url)));
  }
  return cookies.length === 0 ? undefined : cookies.join('; ');
}

function fileOf(path: string): Promise<string> {
  return readSavedText(path).catch((error: unknown) => {
    // The message does not quote the argument, because it may be the value of a cookie.
    const why = (error as NodeJS.ErrnoException).code ?? errorMessage(error);
    throw new UsageError(
      `-b takes NAME=VALUE or a file of cookies, but its value has no '=' and cannot be read as a file (${why}); for a body, write --data`,
    );
  });
}

/** Reads Netscape's format, which `curl -c` writes: seven fields on a line, with tabs between them. */
function cookiesIn(file: string, { hostname, pathname, protocol }: URL): string[] {
  const lines = withLineFeeds(file)
    .split('\n')
    .map((line) => line.replace(/^#HttpOnly_/, ''));
  return lines.flatMap((line, at) => {
    if (line.trim() === '' || line.startsWith('#')) return [];
    const [dotted = '', withSubdomains, path = '', isSecure, expires, name, value = ''] = line.split('\t');
    if (name === undefined)
      throw new UsageError(`-b takes a file of cookies as curl -c writes it; line ${at + 1} is not a cookie`);
    const domain = dotted.replace(/^\./, '').toLowerCase();
    const isForHost = hostname === domain || (withSubdomains === 'TRUE' && hostname.endsWith(`.${domain}`));
    const isForPath = `${pathname}/`.startsWith(path.replace(/\/?$/, '/'));
    const isSafe = isSecure !== 'TRUE' || protocol === 'https:' || ['localhost', '127.0.0.1', '[::1]'].includes(hostname);
    const isOver = Number(expires) > 0 && Number(expires) * 1_000 < systemClock.wallTime();
    return isForHost && isForPath && isSafe && !isOver ? [`${name}=${value.trimEnd()}`] : [];
  });
}
