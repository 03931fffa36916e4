import { version } from '../../../runtime/package-files.ts';

/** The default User-Agent, because firewalls often refuse requests without one. */
export const USER_AGENT = `windtunnel/${version()}`;

/** Adds our User-Agent, unless `headers` already have a User-Agent. An empty User-Agent is not sent. */
export function withUserAgent(headers: Readonly<Record<string, string>>): Readonly<Record<string, string>> {
  const own = Object.keys(headers).find((name) => name.length === 10 && name.toLowerCase() === 'user-agent');
  if (own === undefined) return { 'user-agent': USER_AGENT, ...headers };
  return headers[own] === '' ? Object.fromEntries(Object.entries(headers).filter(([name]) => name !== own)) : headers;
}
