// The class `http.CookieJar`.

import { UserCookies } from '../../../workloads/clients/cookies.ts';

export interface CookieOptions {
  readonly domain?: string;
  readonly path?: string;
  readonly expires?: string;
  readonly max_age?: number;
  readonly secure?: boolean;
  readonly http_only?: boolean;
}

/** Key of the stored cookies, which scripts do not see. */
export const STORE: unique symbol = Symbol('cookies');
/** Key of a number that differs between jars, and changes when the script changes the cookies itself. */
export const REVISION: unique symbol = Symbol('revision');

let lastRevision = 0;

export class CookieJar {
  readonly [STORE] = new UserCookies();
  [REVISION]: number = ++lastRevision;

  cookiesForURL(url: string): Record<string, string[]> {
    const cookies: Record<string, string[]> = {};
    for (const { key, value } of this[STORE].sentTo(url)) (cookies[key] ??= []).push(value);
    return cookies;
  }

  set(url: string, name: string, value: unknown, options?: CookieOptions | null): boolean {
    const { domain, path, expires, max_age: maxAge, secure, http_only: httpOnly } = options ?? {};
    const attributes = [
      domain && `Domain=${domain}`,
      path && `Path=${path}`,
      expires && `Expires=${expires}`,
      maxAge && `Max-Age=${maxAge}`,
    ];
    const line = [`${name}=${toCookieValue(value)}`, ...attributes, secure && 'Secure', httpOnly && 'HttpOnly'];
    this[STORE].receive(line.filter(Boolean).join('; '), new URL(url).href);
    this[REVISION] = ++lastRevision;
    return true;
  }

  clear(url: string): void {
    this[STORE].remove(url);
    this[REVISION] = ++lastRevision;
  }

  delete(url: string, name: string): void {
    this[STORE].remove(url, name);
    this[REVISION] = ++lastRevision;
  }
}

/** Leaves out the characters that the value of a cookie cannot have (RFC 6265, section 4.1.1), as k6 does. */
export function toCookieValue(value: unknown): string {
  return String(value).replaceAll(/[^ -~]|[;"\\]/g, '');
}
