// The cookies of one virtual user. tough-cookie has the rules of RFC 6265.

import { Cookie, CookieJar } from 'tough-cookie';
import { rememberCookie } from '../../../runtime/hidden-values.ts';
import { machineTime } from '../../../runtime/machine-time.ts';

/** Cookie limits, as in browsers. They bound the memory, because a server may set a new cookie name with every response. */
const MAX_COOKIES = 180;
const LONGEST_COOKIE = 8_192;
const MAX_REMEMBERED = 100;

export class UserCookies {
  /** Created with the first cookie, because many systems set none. */
  #jar: CookieJar | undefined;
  /** All cookies, oldest first, keyed by domain, path and name. */
  readonly #cookies = new Map<string, Cookie>();
  /** Cache of `cookie` headers by URL, because a lookup in the jar takes about as long as a whole request. */
  readonly #headers = new Map<string, string>();
  #firstExpiryMs = Infinity;
  #dependsOnPath = false;

  /** The header `cookie` of a request, or ''. */
  headerFor(origin: string, path: string): string {
    if (this.#jar === undefined) return '';
    if (this.#firstExpiryMs !== Infinity && machineTime() >= this.#firstExpiryMs) this.#changed();
    const url = this.#dependsOnPath ? origin + path : origin;
    let header = this.#headers.get(url);
    if (header === undefined) {
      if (this.#headers.size === MAX_REMEMBERED) this.#headers.clear();
      this.#headers.set(url, (header = this.#jar.getCookieStringSync(url)));
    }
    return header;
  }

  /** Stores the `set-cookie` headers of a response. Like a browser, this method ignores invalid cookies. */
  receive(lines: string | readonly string[], url: string): void {
    for (const line of typeof lines === 'string' ? [lines] : lines) {
      const cookie = line.length > LONGEST_COOKIE ? undefined : Cookie.parse(line);
      if (cookie === undefined) continue;
      // Convert Max-Age to a fixed expiry time. tough-cookie counts Max-Age from the cookie's last use, so a busy user's cookie
      // would never expire.
      const expiryMs = cookie.expiryTime(new Date(machineTime())) ?? Infinity;
      cookie.maxAge = null;
      cookie.expires = expiryMs > LATEST_MS ? 'Infinity' : new Date(Math.max(0, expiryMs));
      this.#add(cookie, url);
    }
    this.#changed();
  }

  get(name: string, url: string): string | undefined {
    return this.sentTo(url).find(({ key }) => key === name)?.value;
  }

  /** Returns the cookies that a request to `url` would send. */
  sentTo(url: string): readonly Cookie[] {
    return this.#jar?.getCookiesSync(url) ?? [];
  }

  /** Forgets the cookies that a request to `url` would send, or only those with this name. */
  remove(url: string, name?: string): void {
    // A login calls this for each request, and a lookup in the jar is slow.
    if (name !== undefined && ![...this.#cookies.values()].some(({ key }) => key === name)) return;
    for (const { domain, path, key } of this.sentTo(url)) if ((name ?? key) === key) this.#remove(`${domain};${path};${key}`);
    this.#changed();
  }

  /** @throws TypeError if a cookie cannot have the name or the value */
  set(name: string, value: string, url: string): void {
    if (!/^[^\s;=,]+$/.test(name) || /[^ -~]|;/.test(value))
      throw new TypeError(`the cookie '${name}' cannot be sent: encode its name and value with encodeURIComponent`);
    this.#add(new Cookie({ key: name, value, path: '/' }), url);
    this.#changed();
  }

  clear(): void {
    this.#jar = undefined;
    this.#cookies.clear();
    this.#changed();
  }

  /** Whether a cookie was ever stored. */
  get isUsed(): boolean {
    return this.#jar !== undefined;
  }

  #add(given: Cookie, url: string): void {
    rememberCookie(given.key, given.value);
    const jar = (this.#jar ??= new CookieJar());
    const cookie = jar.setCookieSync(given, url, { ignoreError: true });
    if (cookie === undefined) return;
    const key = `${cookie.domain};${cookie.path};${cookie.key}`;
    this.#cookies.delete(key);
    this.#cookies.set(key, cookie);
    const [oldest] = this.#cookies.keys();
    if (this.#cookies.size > MAX_COOKIES) this.#remove(oldest as string);
  }

  #remove(key: string): void {
    const { domain, path, key: name } = this.#cookies.get(key) as Cookie;
    this.#cookies.delete(key);
    // No need to wait for the callback: the cookie store is in memory, and calls back synchronously.
    this.#jar?.store.removeCookie(domain, path, name, () => {});
  }

  #changed(): void {
    const nowMs = machineTime();
    this.#headers.clear();
    this.#firstExpiryMs = Infinity;
    this.#dependsOnPath = false;
    for (const [key, cookie] of this.#cookies) {
      const expiryMs = cookie.expiryTime() ?? Infinity;
      if (expiryMs <= nowMs) this.#remove(key);
      else this.#firstExpiryMs = Math.min(this.#firstExpiryMs, expiryMs);
      this.#dependsOnPath ||= cookie.path !== '/';
    }
  }
}

/** The last instant that a Date can have. */
const LATEST_MS = 8.64e15;
