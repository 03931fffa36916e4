// Follows redirects as browsers do (Fetch standard, "HTTP-redirect fetch"). All requests of one
// operation share its deadline.

import { type Deadlines, Timed } from '../../../runtime/deadlines.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import type { Answer, Exchange, Redirected } from '../operation.ts';
import { withoutIds } from '../clients/request-parts.ts';
import type { Caller } from '../driver.ts';
import { shownPlace, unanswered } from './answer.ts';
import { REDIRECT_FAILED } from './error-codes.ts';
import type { HttpCaller, HttpExchange } from './exchange.ts';
import { onlyReads } from './options.ts';
import type { Outgoing } from './outgoing.ts';
import { MAX_REDIRECTS, sumOf } from './redirect-rules.ts';

/** Starts a request. Throws an Error if it cannot. */
export type StartExchange = (outgoing: Outgoing, caller: HttpCaller) => HttpExchange;

export class Redirects extends Timed implements HttpCaller {
  readonly signal: AbortSignal;
  readonly traceparent: string | undefined;
  readonly #caller: Caller;
  readonly #deadlines: Deadlines;
  readonly #start: StartExchange;
  readonly #first: Outgoing;
  #outgoing: Outgoing;
  #exchange: HttpExchange | undefined;
  #count = 0;
  /** Sums of the requests that have ended. */
  #before: Exchange | undefined;

  constructor(outgoing: Outgoing, caller: Caller, deadlines: Deadlines, start: StartExchange) {
    super();
    this.signal = caller.signal;
    this.traceparent = caller.traceparent;
    this.#caller = caller;
    this.#deadlines = deadlines;
    this.#start = start;
    this.#first = outgoing;
    this.#outgoing = outgoing;
  }

  start(): void {
    this.#deadlines.add(this);
    this.#exchange = this.#start(this.#first, this);
  }

  redirected(status: number, location: string, exchange: Exchange): void {
    try {
      if (this.#count === MAX_REDIRECTS) throw new Error(`there were more than ${MAX_REDIRECTS} redirects`);
      this.#outgoing = this.#outgoing.redirected(status, location);
      this.#count++;
      this.#exchange = this.#start(this.#outgoing, this);
      this.#before = sumOf(this.#before, exchange);
    } catch (error) {
      this.answered({ ...unanswered(this.#first, REDIRECT_FAILED, true, errorMessage(error)), exchange });
    }
  }

  answered(answer: Answer): void {
    this.#deadlines.remove(this);
    // The first request may have been carried out, whatever became of the last.
    const isOpen = answer.outcome === 'fail' && this.#outgoing.method !== this.#first.method && !onlyReads(this.#first.method);
    const sum = sumOf(this.#before, answer.exchange ?? {});
    const exchange = this.#count === 0 ? sum : { ...sum, redirected: this.#redirected() };
    this.#caller.answered({ ...answer, ...(isOpen && { outcome: 'info' }), exchange } as Answer);
  }

  timeIsUp(): void {
    this.#exchange?.expire();
  }

  #redirected(): Redirected {
    const [first, last] = [new URL(this.#first.line.url), new URL(this.#outgoing.line.url)];
    const origin = last.origin === first.origin ? '' : last.origin;
    const isThere = origin === '' && last.pathname === first.pathname;
    return { count: this.#count, place: isThere ? undefined : shownPlace(this.#first, origin + withoutIds(last.pathname)) };
  }
}
