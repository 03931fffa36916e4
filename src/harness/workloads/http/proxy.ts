// Authentication for HTTP proxies.

import { unescape } from 'node:querystring';

/** Returns the Proxy-Authorization header for the name and password in the proxy's URL, if it has any. */
export function proxyHeaders(proxy: string): Readonly<Record<string, string>> {
  const { username, password } = new URL(proxy);
  if (username === '' && password === '') return {};
  return { 'proxy-authorization': `Basic ${Buffer.from(`${unescape(username)}:${unescape(password)}`).toString('base64')}` };
}
