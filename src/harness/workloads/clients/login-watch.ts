// Notices a login that has not worked. A flow may be sent to the login page before it logs in, but not right after that.

import type { BodyProblem } from '../http/body-watcher.ts';
import { isLoginPath, isLogoutPath } from '../http/login-page.ts';
import { UNEXPECTED_REDIRECT } from './expected-redirect.ts';

const NOT_ACCEPTED: BodyProblem = {
  code: UNEXPECTED_REDIRECT,
  message: 'the request was redirected to the login page, although the iteration had just logged in: check the credentials',
};

export class LoginWatch {
  #hasLoggedIn = false;

  /** Call it when an iteration begins, or drops its cookies. */
  reset(): void {
    this.#hasLoggedIn = false;
  }

  /** Takes each request that has succeeded so far. Returns its problem if it shows that the login was not accepted. */
  judge(method: string, { pathname }: URL, endsAtLogin: boolean): BodyProblem | undefined {
    const followsLogin = this.#hasLoggedIn;
    // Only the next request is judged, because any later one may follow the end of the session.
    this.#hasLoggedIn = method === 'POST' && isLoginPath(pathname) && !isLogoutPath(pathname);
    return followsLogin && endsAtLogin ? NOT_ACCEPTED : undefined;
  }
}
