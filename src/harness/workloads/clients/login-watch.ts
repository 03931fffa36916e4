// Notices a login that has not worked, and a session that was lost. A flow may be sent to the login page before it logs in, but
// not right after that, and not in one iteration after another for a page that it used to get.

import { hashText, seedOfHash } from '../../../runtime/seed-hash.ts';
import { maskPathValues } from '../../../telemetry/path-values.ts';
import type { BodyProblem } from '../http/body-watcher.ts';
import { isLoginPath, isLogoutPath } from '../http/login-page.ts';
import { onlyReads } from '../http/options.ts';
import { UNEXPECTED_REDIRECT } from './expected-redirect.ts';

/** Limit on the requests that one user remembers. The oldest is forgotten first. */
const MAX_SERVED = 100;
/**
 * Iterations in which a route may end at the login page without being served in between, even if its URLs differ or the user has
 * written meanwhile. The number is chosen: a lower one would accuse a flow that draws public and private pages at random.
 */
const MAX_ITERATIONS_WITHOUT_ROUTE = 10;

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

/** The end of an identity that has neither an `authorization` nor a `cookie`. */
const NO_CREDENTIALS = describeIdentity({});

/** Returns what tells a visit with credentials from one without. @param headers those that the user's code has set */
export function describeIdentity(headers: Readonly<Record<string, string | undefined>>): string {
  return `${Object.keys(headers).join()} ${headers['authorization']} ${headers['cookie']}`;
}

/** Remembers which requests were served, and counts the iterations in which they have ended at the login page since. */
class ServedRequests {
  readonly #served = new Set<number>();
  readonly #losses = new Map<number, { readonly iterations: number; readonly last: number }>();

  get isEmpty(): boolean {
    return this.#served.size === 0;
  }

  get hasLosses(): boolean {
    return this.#losses.size > 0;
  }

  forget(): void {
    this.#served.clear();
    this.#losses.clear();
  }

  forgetLosses(): void {
    this.#losses.clear();
  }

  addServed(key: number): void {
    this.#losses.delete(key);
    this.#served.add(key);
    if (this.#served.size <= MAX_SERVED) return;
    const oldest = this.#served.values().next().value as number;
    this.#served.delete(oldest);
    this.#losses.delete(oldest);
  }

  /** Returns the number of iterations with a loss, this one included. 0 if the request was never served. */
  addLoss(key: number, iteration: number): number {
    if (!this.#served.has(key)) return 0;
    const before = this.#losses.get(key) ?? { iterations: 0, last: -1 };
    const iterations = before.iterations + (before.last === iteration ? 0 : 1);
    this.#losses.set(key, { iterations, last: iteration });
    return iterations;
  }
}

export class LoginWatch {
  #hasLoggedIn = false;
  /** Whether the user has sent anything that may have given it a session. */
  #mayHaveSession = false;
  #iteration = 0;
  /** Whole URLs are judged sooner than routes, because /docs/1 may be public and /docs/2 private. */
  readonly #urls = new ServedRequests();
  readonly #routes = new ServedRequests();

  beginIteration(): void {
    this.#hasLoggedIn = false;
    this.#iteration++;
  }

  /** Call it when the user drops its cookies. */
  reset(): void {
    this.#hasLoggedIn = false;
    this.forgetSession();
    this.#mayHaveSession = false;
  }

  /** Call it when the user's code has set a cookie, which may end one session and begin another. */
  forgetSession(): void {
    this.#urls.forget();
    this.#routes.forget();
    this.#mayHaveSession = true;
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
    if (!this.#urls.isEmpty && isLogout(method, url)) {
      this.reset();
      return undefined;
    }
    if (end !== 'login-page') this.#noteTryToLogIn(method, url);
    if (end === 'other') return undefined;
    const urlKey = seedOfHash(hashText(`${method} ${url.href} ${identity}`));
    const hasSession = this.#mayHaveSession || !identity.endsWith(NO_CREDENTIALS);
    const routeKey = hasSession
      ? seedOfHash(hashText(`${method} ${maskPathValues(url.pathname, 'likely')} ${identity}`))
      : undefined;
    if (end === 'served') {
      this.#urls.addServed(urlKey);
      if (routeKey !== undefined) this.#routes.addServed(routeKey);
      return undefined;
    }
    const urlLosses = this.#urls.addLoss(urlKey, this.#iteration);
    const routeLosses = routeKey === undefined ? 0 : this.#routes.addLoss(routeKey, this.#iteration);
    // The iteration that meets the end of the session gets the chance to log in again.
    return urlLosses > 1 || routeLosses > MAX_ITERATIONS_WITHOUT_ROUTE ? SESSION_LOST : undefined;
  }

  /** A login may have any path, such as /api/token or /graphql, so every write that gets through may be one. */
  #noteTryToLogIn(method: string, { pathname }: URL): void {
    if (!onlyReads(method)) this.#mayHaveSession = true;
    if (!this.#urls.hasLosses && !this.#routes.hasLosses) return;
    const isLogin = isLoginPath(pathname);
    if (isLogin || !onlyReads(method)) this.#urls.forgetLosses();
    if (isLogin) this.#routes.forgetLosses();
  }
}

function isLogout(method: string, { pathname }: URL): boolean {
  return isLogoutPath(pathname) || (method === 'DELETE' && (isLoginPath(pathname) || /session|token/i.test(pathname)));
}
