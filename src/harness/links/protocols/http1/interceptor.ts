// Responds in the member's place, or loses its response. Responses leave in the order of their requests, whoever makes them.

import { METHODS, STATUS_CODES } from 'node:http';
import type { Cancel } from '../../../../runtime/clock.ts';
import { isInterim, mayBeResponse } from '../../../../runtime/http1/message-parser.ts';
import { headerValue } from '../http-labels.ts';
import type { ErrorResponse, Interceptor, InterceptorHost, RequestEffect, RequestRecording } from '../interceptor.ts';
import { expectReadable, type Sender } from '../wire-protocol.ts';
import { type ExchangeListener, type Http1Exchange, Http1Exchanges, SWITCHING_PROTOCOLS } from './exchanges.ts';

/** A lost response is read for at most this long, because a stream has no end. */
const LOST_RESPONSE_MS = 100;
/** Limit for pipelined requests that wait for their responses. */
const MAX_PENDING = 10_000;
const CONTINUE = Buffer.from('HTTP/1.1 100 Continue\r\n\r\n');
const WELL_FORMED_HEAD = /^.*(?:\r\n[\w!#$%&'*+.^`|~-]+:[\t\x20-\x7e\x80-\xff]*)*$/;
const CONFLICTING_LENGTHS =
  /\ncontent-length:.*\n(?:content-length|transfer-encoding):|\ntransfer-encoding:.*\ncontent-length:/is;

interface Exchange extends Http1Exchange {
  readonly call: RequestRecording;
  readonly effect: RequestEffect | undefined;
  readonly head: string;
  readonly offersHttp2: boolean;
  /** Whether the caller waits for '100 Continue' before it sends the body. */
  expectsContinue: boolean;
}

export class Http1Interceptor implements Interceptor, ExchangeListener<Exchange> {
  readonly #host: InterceptorHost;
  readonly #exchanges: Http1Exchanges<Exchange> = new Http1Exchanges(this);
  /** Whether the member has got the start of the current head, so that the link can no longer respond in its place. */
  #hasPassedHead: boolean;
  #cancelLoss: Cancel | undefined;
  /** The call whose response is lost. The caller gets nothing after it. */
  #lost: RequestRecording | undefined;
  #state: 'open' | 'upgraded' | 'closed' = 'open';

  constructor(host: InterceptorHost) {
    this.#host = host;
    this.#hasPassedHead = host.toMember.isAhead;
  }

  fromCaller(bytes: Buffer): void {
    this.#exchanges.read('caller', bytes);
    const { sending, requests } = this.#exchanges;
    const head = sending === undefined ? requests.begun : '';
    expectReadable(head === '' || mayBeRequestLine(head.split('\n', 1).join()));
    // During a fault, the start of a head waits until it is known whether the member gets it.
    const waits = sending ? sending.effect?.action === 'answer' : !this.#hasPassedHead && this.#host.faults.hasRequestRules;
    if (waits) return;
    this.#host.toMember.passAhead();
    this.#hasPassedHead = head !== '';
  }

  fromMember(bytes: Buffer): void {
    const { pending, responses } = this.#exchanges;
    const count = this.#lost === undefined ? this.#exchanges.read('member', bytes) : 0;
    if (this.#state === 'upgraded') return this.#host.detectAnew(bytes.subarray(count));
    if (responses.place === 'head' && responses.begun !== '')
      expectReadable(mayBeResponse(responses.begun) && pending.first !== undefined && pending.first.effect?.action !== 'answer');
    if (this.#lost !== undefined || pending.first?.effect === undefined) this.#host.toCaller.passAhead();
  }

  onRequest(method: string, target: string, head: string): Exchange {
    expectReadable(METHODS.includes(method) && isWellFormed(head) && this.#exchanges.pending.length < MAX_PENDING);
    const headers = Array.from(head.matchAll(/\n([^:]+):(.*)/g), ([, name = '', value = '']) => ({
      name: name.toLowerCase(),
      value: value.trim(),
    }));
    const request = { protocol: 'http1', method, target, headers } as const;
    // Java's client offers h2c with every request, and most servers ignore that.
    const upgrade = headerValue(headers, 'upgrade');
    const drawn = method === 'CONNECT' || (upgrade ?? 'h2c') !== 'h2c' ? undefined : this.#host.faults.drawEffect(request);
    const effect = drawn?.action === 'answer' && this.#hasPassedHead ? undefined : drawn;
    this.#hasPassedHead = false;
    const expectsContinue = headerValue(headers, 'expect')?.toLowerCase() === '100-continue';
    const call = this.#host.recorder.beginRequest(request);
    return { method, status: 0, call, effect, head, offersHttp2: upgrade === 'h2c', expectsContinue };
  }

  onResponse({ call, effect, status }: Exchange, head: string): void {
    // The member may respond to a request that it did not get, as a server does that closes an idle connection with 408.
    expectReadable(effect?.action !== 'answer' && isWellFormed(head));
    if (effect !== undefined && status === 100) this.#host.toCaller.insert(CONTINUE);
    if (isInterim(status)) return;
    call.setStatus(status);
    if (effect === undefined) return;
    call.setFault('lost');
    this.#cancelLoss = this.#host.clock.schedule(LOST_RESPONSE_MS, () => this.#lose(call, effect));
  }

  onBody(sender: Sender, { call }: Exchange, bytes: Buffer): void {
    if (sender === 'caller') call.addRequestBody(bytes);
    else call.addResponseBody(bytes);
  }

  onPart(sender: Sender, exchange: Exchange, size: number, isLast: boolean): boolean {
    const { call, effect, method } = exchange;
    const editor = sender === 'caller' ? this.#host.toMember : this.#host.toCaller;
    if (effect?.action === (sender === 'caller' ? 'answer' : 'lose')) editor.drop(size);
    else editor.keep(size);
    if (isLast && sender === 'member') this.#endResponse(exchange);
    else if (isLast) call.endRequest();
    expectReadable(!isLast || method !== 'CONNECT');
    if (this.#lost === undefined && this.#state === 'open') this.#answerInTurn();
    return this.#state === 'open' && (sender === 'caller' || this.#lost === undefined);
  }

  onUnreadable(): void {
    const isAnswering = [...this.#exchanges.pending].some(({ effect }) => effect?.action === 'answer');
    if (isAnswering || this.#cancelLoss !== undefined) this.#host.hangUp('abort');
  }

  onClose(sender: Sender, how: 'end' | 'abort'): void {
    const { pending } = this.#exchanges;
    // A response without a length ends with its connection.
    if (sender === 'member' && pending.first !== undefined && pending.first.status >= 200) this.#endResponse(pending.first);
    if (this.#lost !== undefined) return;
    if (sender === 'member' || how === 'abort') for (const { call } of pending) call.end();
    if (sender === 'caller' && this.#exchanges.sending === undefined) this.#host.toMember.passAhead();
  }

  close(): void {
    this.#state = 'closed';
    this.#cancelLoss?.();
    this.#lost?.end();
    for (const { call } of this.#exchanges.pending) call.end();
    this.#exchanges.pending.clear();
  }

  #endResponse({ call, effect, status, offersHttp2 }: Exchange): void {
    call.endResponse();
    if (effect !== undefined) return this.#lose(call, effect);
    call.end();
    if (status !== SWITCHING_PROTOCOLS) return;
    expectReadable(offersHttp2);
    this.#state = 'upgraded';
  }

  #lose(call: RequestRecording, effect: RequestEffect): void {
    this.#cancelLoss?.();
    this.#lost = call;
    this.#host.loseResponse(effect);
  }

  /** Responds to the requests at the front that the member does not get. */
  #answerInTurn(): void {
    const { pending } = this.#exchanges;
    for (let next = pending.first; next?.effect?.action === 'answer'; next = pending.first) {
      const { head, call, effect } = next;
      if (!call.isRequestComplete) {
        if (next.expectsContinue) this.#host.toCaller.insert(CONTINUE);
        next.expectsContinue = false;
        return;
      }
      pending.shift();
      this.#host.toCaller.insert(encodeResponse(effect, next));
      call.setStatus(effect.status);
      call.setFault('answered');
      call.end();
      if (!keepsAlive(head)) this.#host.hangUp('end');
    }
  }
}

export function mayBeRequestLine(begun: string): boolean {
  return /^[A-Z-]{1,20}(?: [!-~]*(?: [HTP/01.]{0,8}\r?)?)?$/.test(begun);
}

/** No fault acts on a message that the two sides may frame differently. */
function isWellFormed(head: string): boolean {
  return WELL_FORMED_HEAD.test(head) && !CONFLICTING_LENGTHS.test(head);
}

function keepsAlive(head: string): boolean {
  return /^.*1\.0(?:\r|$)/.test(head)
    ? /\n(?:proxy-)?connection:.*keep-alive/i.test(head)
    : !/\n(?:proxy-)?connection:.*\bclose\b/i.test(head);
}

/** The body is a page like that of a reverse proxy, and so not the JSON that the caller expects. */
function encodeResponse({ status, retryAfterMs }: ErrorResponse, { method, head }: Exchange): Buffer {
  const title = `${status} ${STATUS_CODES[status] ?? 'Error'}`;
  const body = `<html><body><h1>${title}</h1>windtunnel</body></html>\n`;
  const lines = [
    `HTTP/1.1 ${title}`,
    'Content-Type: text/html',
    `Content-Length: ${body.length}`,
    `Connection: ${keepsAlive(head) ? 'keep-alive' : 'close'}`,
    ...(retryAfterMs === undefined ? [] : [`Retry-After: ${Math.ceil(retryAfterMs / 1_000)}`]),
  ];
  return Buffer.from(`${lines.join('\r\n')}\r\n\r\n${method === 'HEAD' ? '' : body}`);
}
