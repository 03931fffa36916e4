// One operation of an `http` workload with `followRedirects`. All its requests share one deadline.

import { type Deadlines, Timed } from '../../../runtime/deadlines.ts';
import type { Answer, Exchange } from '../operation.ts';
import type { Caller } from '../driver.ts';
import { UNEXPECTED_REDIRECT } from '../clients/expected-redirect.ts';
import { unanswered } from './answer.ts';
import type { HttpCaller, HttpExchange } from './exchange.ts';
import { hasPasswordField, isLoginRedirect } from './login-page.ts';
import type { Outgoing } from './outgoing.ts';
import { RedirectChain, type RedirectPolicy } from './redirect-chain.ts';
import { MAX_REDIRECTS } from './redirect-rules.ts';

export type RedirectLimits = Pick<RedirectPolicy, 'isInScope' | 'isSameSite'>;

/** Starts a request. Throws an Error if the request cannot be started. */
export type StartExchange = (outgoing: Outgoing, caller: HttpCaller, deadlines: Deadlines) => HttpExchange;

export class RedirectedOperation extends Timed implements HttpCaller {
  readonly signal: AbortSignal;
  readonly traceparent: string | undefined;
  readonly #caller: Caller;
  readonly #deadlines: Deadlines;
  readonly #startExchange: StartExchange;
  readonly #limits: RedirectLimits;
  readonly #first: Outgoing;
  #exchange: HttpExchange | undefined = undefined;
  /** The redirects so far. Undefined until the first one. */
  #chain: RedirectChain | undefined = undefined;
  #asksForPassword = false;

  constructor(outgoing: Outgoing, caller: Caller, deadlines: Deadlines, startExchange: StartExchange, limits: RedirectLimits) {
    super();
    this.signal = caller.signal;
    this.traceparent = caller.traceparent;
    this.#caller = caller;
    this.#deadlines = deadlines;
    this.#startExchange = startExchange;
    this.#limits = limits;
    this.#first = outgoing;
  }

  start(): void {
    this.#deadlines.add(this);
    this.#exchange = this.#startExchange(this.#first, this, this.#deadlines);
  }

  redirected(status: number, location: string, exchange: Exchange): void {
    const first = this.#first;
    const chain = (this.#chain ??= new RedirectChain(
      { method: first.method, url: new URL(first.line.url), keepsBody: true, isForeign: false },
      { maxRedirects: MAX_REDIRECTS, canResendBody: first.canResendBody, ...this.#limits },
    ));
    try {
      const target = chain.follow(status, location, exchange);
      const answer = chain.endIfOutside(first);
      if (answer === undefined) this.#exchange = this.#startExchange(first.redirectTo(target), this, this.#deadlines);
      else this.#end(answer);
    } catch (error) {
      this.#end(chain.fail(error));
    }
  }

  answered(answer: Answer): void {
    this.#end(this.#chain?.finish(answer) ?? answer);
  }

  sawPiece(piece: Buffer): void {
    if (this.#chain !== undefined) this.#asksForPassword ||= hasPasswordField(piece);
  }

  timeIsUp(): void {
    this.#exchange?.expire();
  }

  #end(answer: Answer): void {
    this.#deadlines.remove(this);
    const chain = this.#chain;
    if (chain === undefined || chain.count === 0) return this.#caller.answered(answer);
    const first = this.#first;
    const isLogin =
      answer.outcome === 'ok' && isLoginRedirect(first.method, chain.firstUrl, chain.target.url, this.#asksForPassword);
    const redirected = chain.describe(first, false);
    if (!isLogin) return this.#caller.answered({ ...answer, exchange: { ...answer.exchange, redirected } });
    // Unlike a flow, this workload cannot go on to log in. The failure names the page, so the statistics of redirects do not.
    const message = `redirected to the login page ${redirected.place}: send valid credentials, or request that page directly`;
    this.#caller.answered({
      ...unanswered(first, UNEXPECTED_REDIRECT, true, message),
      exchange: { ...answer.exchange, redirected: { count: chain.count, place: undefined } },
    });
  }
}
