// Decides where the redirects of one request lead, and what their common outcome is. It sends nothing:
// the `http` workload sends with callbacks and one deadline for the whole chain, and the clients of
// flows send with promises, cookies and a deadline for each request.

import { errorMessage } from '../../../runtime/error-message.ts';
import { rememberPathTokens } from '../../../runtime/path-tokens.ts';
import { type Answer, countConnections, countTlsHandshakes, type Exchange, type Redirected } from '../operation.ts';
import { type JudgedRequest, shownPlace } from './answer.ts';
import { onlyReads } from './options.ts';
import { becomesGet, REDIRECT_FAILED, resolveLocation } from './redirect-rules.ts';
import type { RedirectScope } from './redirect-scope.ts';
import { withoutIds } from '../../result/routes/identify-route.ts';

/** One request of a chain. */
export interface RequestTarget {
  readonly method: string;
  readonly url: URL;
  /** False after a redirect has turned the request into a GET. */
  readonly keepsBody: boolean;
  /** Whether any redirect so far has led to another site, which must not get the user's credentials. */
  readonly isForeign: boolean;
}

export interface RedirectPolicy {
  readonly maxRedirects: number;
  /** False if the body is a stream, which can be sent only once. */
  readonly canResendBody: boolean;
  /** Whether credentials for `from` may be sent to `to`. */
  isSameSite(from: URL, to: URL): boolean;
  readonly isInScope: RedirectScope;
}

/** The redirects of one request. Create it at the first redirect, so that other requests do not pay for it. */
export class RedirectChain {
  readonly #policy: RedirectPolicy;
  readonly #firstUrl: URL;
  #target: RequestTarget;
  #count = 0;
  /** Summed times and bytes of the requests that were redirected. */
  #exchange: Exchange | undefined = undefined;
  /** Whether a request that was redirected may have changed something. */
  #mayHaveWritten = false;

  constructor(first: RequestTarget, policy: RedirectPolicy) {
    this.#firstUrl = first.url;
    this.#target = first;
    this.#policy = policy;
  }

  get firstUrl(): URL {
    return this.#firstUrl;
  }

  /** The latest request of the chain. */
  get target(): RequestTarget {
    return this.#target;
  }

  /** Number of redirects that were followed. */
  get count(): number {
    return this.#count;
  }

  get mayHaveWritten(): boolean {
    return this.#mayHaveWritten;
  }

  /**
   * Records that the latest request was redirected, and returns the next one.
   * @throws Error if the redirect cannot be followed; pass it to `fail`
   */
  follow(status: number, location: string, exchange: Exchange): RequestTarget {
    const { method, url, keepsBody, isForeign } = this.#target;
    const policy = this.#policy;
    this.#exchange = addExchanges(this.#exchange, exchange);
    // A write that is redirected with 301, 302 or 303 may have been applied. Only 307 and 308 say that the server has not acted.
    this.#mayHaveWritten ||= !onlyReads(method) && status < 307;
    if (this.#count >= policy.maxRedirects) throw new Error(`there were more than ${policy.maxRedirects} redirects`);
    const next = resolveLocation(location, url);
    rememberPathTokens(next.pathname);
    const isGet = becomesGet(method, status);
    if (keepsBody && !isGet && !policy.canResendBody)
      throw new Error(
        `a redirect with ${status} asks for the body again, but the body was a stream, which can be sent only once: request the final URL directly`,
      );
    this.#count++;
    this.#target = {
      method: isGet ? 'GET' : method,
      url: next,
      keepsBody: keepsBody && !isGet,
      isForeign: isForeign || !policy.isSameSite(url, next),
    };
    return this.#target;
  }

  /**
   * Describes the redirects for statistics.
   * @param request has the secrets that the description must not contain
   */
  describe(request: JudgedRequest, isLogin: boolean): Redirected {
    return { count: this.#count, place: describePlace(request, this.#firstUrl, this.#target.url), ...(isLogin && { isLogin }) };
  }

  /** Returns the outcome of the whole chain. @param last the outcome of its last request */
  finish(last: Answer): Answer {
    const exchange = addExchanges(this.#exchange, last.exchange ?? {});
    return last.outcome === 'fail' && this.#mayHaveWritten ? { ...last, outcome: 'info', exchange } : { ...last, exchange };
  }

  /**
   * Returns the chain's outcome if `target` is outside the system, and must not be requested. Call this after `follow`. The
   * system has done its part, so the outcome is a success unless the request expects certain statuses, or its write is still to do.
   */
  endIfOutside({ expectStatus }: JudgedRequest): Answer | undefined {
    const { url, method } = this.#target;
    if (this.#policy.isInScope(this.#firstUrl, url)) return undefined;
    if (expectStatus === undefined && onlyReads(method)) return { outcome: 'ok', exchange: this.#exchange ?? {} };
    return this.fail(
      `a redirect to ${url.origin} leaves the system: in a scenario, expect its status, or add that origin to redirectOrigins`,
    );
  }

  /** Returns the outcome of a chain whose last redirect could not be followed. */
  fail(error: unknown): Answer {
    const outcome = this.#mayHaveWritten ? 'info' : 'fail';
    return { outcome, code: REDIRECT_FAILED, message: errorMessage(error), exchange: this.#exchange ?? {} };
  }
}

/** Names where redirects have ended. Undefined if that is where they began. */
export function describePlace(request: JudgedRequest, from: URL, to: URL): string | undefined {
  const origin = to.origin === from.origin ? '' : to.origin;
  return origin === '' && to.pathname === from.pathname ? undefined : shownPlace(request, origin + withoutIds(to.pathname));
}

const ADDED_FIELDS = ['waitMs', 'connectMs', 'tlsMs', 'bytesSent', 'bytesReceived', 'resent'] as const;

/** Adds up two exchanges. The result has the request line of the first, and the status and response times of the last. */
function addExchanges(before: Exchange | undefined, last: Exchange): Exchange {
  if (before === undefined) return last;
  const total = {
    ...last,
    connections: countConnections(before) + countConnections(last),
    tlsHandshakes: countTlsHandshakes(before) + countTlsHandshakes(last),
    line: before.line,
  };
  for (const name of ADDED_FIELDS) {
    const earlier = before[name];
    if (earlier !== undefined) total[name] = earlier + (last[name] ?? 0);
  }
  return total;
}
