// Notices a login that has not worked, and a session that was lost. A flow may be sent to the login page before it logs in, but
// not right after that, and not in one iteration after another for a page that it used to get.

import { hashText, seedOfHash } from '../../../runtime/seed-hash.ts';
import type { BodyProblem } from '../http/body-watcher.ts';
import { isLoginPath, isLogoutPath } from '../http/login-page.ts';
import { onlyReads } from '../http/options.ts';
import { UNEXPECTED_REDIRECT } from './expected-redirect.ts';

/** Limit on the requests that one user remembers. The oldest is forgotten first. */
const MAX_SERVED = 100;

const NOT_ACCEPTED: BodyProblem = {
  code: UNEXPECTED_REDIRECT,
  message: 'the request was redirected to the login page, although the iteration had just logged in: check the credentials',
};

const SESSION_LOST: BodyProblem = {
  code: UNEXPECTED_REDIRECT,
  message:
    'the request keeps being redirected to the login page, although this user got the page before: the session was lost. If sessions are meant to expire, log in again',
};

export interface WatchedRequest {
  readonly method: string;
  readonly url: URL;
  /** Differs between requests that the user's code sends as different people. See `describeIdentity`. */
  readonly identity: string;
  /** 'served' is a 2xx response without a redirect. */
  readonly end: 'served' | 'login-page' | 'other';
}

/** Returns what tells a visit with credentials from one without. @param headers those that the user's code has set */
export function describeIdentity(headers: Readonly<Record<string, string | undefined>>): string {
  return `${Object.keys(headers).join()} ${headers['authorization']} ${headers['cookie']}`;
}

export class LoginWatch {
  #hasLoggedIn = false;
  #iteration = 0;
  /** Hashes of the requests that were served. They cover the whole URL, because /docs/1 may be public and /docs/2 private. */
  readonly #served = new Set<number>();
  /** The iteration in which a served request first ended at the login page, by its hash. */
  readonly #lostIn = new Map<number, number>();

  beginIteration(): void {
    this.#hasLoggedIn = false;
    this.#iteration++;
  }

  /** Call it when the user drops its cookies. */
  reset(): void {
    this.#hasLoggedIn = false;
    this.forgetSession();
  }

  /** Call it when the user may have given up its session on purpose. */
  forgetSession(): void {
    this.#served.clear();
    this.#lostIn.clear();
  }

  /** Takes each request that has succeeded so far. Returns its problem if it shows that the user is not logged in. */
  judge(request: WatchedRequest): BodyProblem | undefined {
    const { method, url, end } = request;
    const followsLogin = this.#hasLoggedIn;
    // Only the next request is judged, because any later one may follow the end of the session.
    this.#hasLoggedIn = method === 'POST' && isLoginPath(url.pathname) && !isLogoutPath(url.pathname);
    if (followsLogin && end === 'login-page') return NOT_ACCEPTED;
    return this.#judgeSession(request);
  }

  #judgeSession({ method, url, identity, end }: WatchedRequest): BodyProblem | undefined {
    if (this.#served.size > 0 && isLogout(method, url)) {
      this.forgetSession();
      return undefined;
    }
    // A login may have any path, such as /api/token or /graphql, so every write that gets through may be one.
    if (this.#lostIn.size > 0 && end !== 'login-page' && (!onlyReads(method) || isLoginPath(url.pathname))) this.#lostIn.clear();
    if (end === 'other') return undefined;
    const key = seedOfHash(hashText(`${method} ${url.href} ${identity}`));
    if (end === 'served') {
      this.#rememberServed(key);
      return undefined;
    }
    if (!this.#served.has(key)) return undefined;
    const lostIn = this.#lostIn.get(key) ?? this.#iteration;
    this.#lostIn.set(key, lostIn);
    // The iteration that meets the end of the session gets the chance to log in again.
    return lostIn < this.#iteration ? SESSION_LOST : undefined;
  }

  #rememberServed(key: number): void {
    this.#lostIn.delete(key);
    this.#served.add(key);
    if (this.#served.size <= MAX_SERVED) return;
    const oldest = this.#served.values().next().value as number;
    this.#served.delete(oldest);
    this.#lostIn.delete(oldest);
  }
}

function isLogout(method: string, { pathname }: URL): boolean {
  return isLogoutPath(pathname) || (method === 'DELETE' && (isLoginPath(pathname) || /session|token/i.test(pathname)));
}
