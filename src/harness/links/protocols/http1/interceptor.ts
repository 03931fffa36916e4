import { STATUS_CODES } from 'node:http';
import type { Cancel } from '../../../../runtime/clock.ts';
import { RingQueue } from '../../../../runtime/ring-queue.ts';
import type { OpenCall } from '../../recorder/call-recorder.ts';
import { Http1Parser, type MessageHead, type MessagePiece } from './http1-parser.ts';
import { type Inlet, MAX_HEADER_BYTES, Outbox, passThrough, type Reader, type ReaderContext } from '../../faults/reader.ts';
import type { ErrorResponse, RequestEffect } from '../../faults/request-rule.ts';
import { headerValue } from '../../recorder/request-traits.ts';

/** A lost response is read for at most this long, because a stream has no end. A silence polls its rule at this interval. */
const LOST_RESPONSE_MS = 100;
/** Limit for pipelined requests that wait for their responses. */
const MAX_PENDING = 10_000;
const SWITCHING_PROTOCOLS = 101;
const CONTINUE = Buffer.from('HTTP/1.1 100 Continue\r\n\r\n');
const IGNORE: Inlet = { push: () => {}, end: () => {}, abort: () => {} };
const DISCARD = passThrough({ toMember: IGNORE, toCaller: IGNORE });

interface Exchange {
  readonly head: MessageHead;
  readonly call: OpenCall;
  readonly effect: RequestEffect | undefined;
  /** Whether the caller waits for '100 Continue' before it sends the body. */
  expectsContinue: boolean;
  /** Status of the member's current response. 0 before its head is complete. */
  status: number;
}

/** Reads a connection with HTTP/1.0 or HTTP/1.1. Responses leave in the order of their requests, whoever makes them. */
export class Http1Reader implements Reader {
  readonly fromCaller: Inlet;
  readonly fromMember: Inlet;
  readonly #context: ReaderContext;
  readonly #detectAnew: () => Reader;
  readonly #toMember: Outbox;
  readonly #toCaller: Outbox;
  readonly #requests = new Http1Parser('REQUEST');
  readonly #responses = new Http1Parser('RESPONSE', () => this.#pending.first?.head.method === 'HEAD');
  /** The exchanges whose responses are not complete. */
  readonly #pending = new RingQueue<Exchange>();
  /** The exchange whose request has its head, and is not complete. */
  #sending: Exchange | undefined;
  /** The start of a head that waits until it is known whether the member gets it. */
  #heldHead: Buffer[] = [];
  /** Whether the member has got the start of the current head, so that the link can no longer respond in its place. */
  #hasPassedHead = false;
  #cancelLoss: Cancel | undefined;
  #isSilent = false;
  /** Set when the connection is no longer read as HTTP/1.1. */
  #successor: Reader | undefined;

  /**
   * @param passed the start of the first request line, which the member has got already
   * @param detectAnew returns the reader for the time after an upgrade to HTTP/2
   */
  constructor(context: ReaderContext, passed: Buffer, detectAnew: () => Reader) {
    this.#context = context;
    this.#detectAnew = detectAnew;
    this.#toMember = new Outbox(context.toMember);
    this.#toCaller = new Outbox(context.toCaller);
    this.#hasPassedHead = passed.length > 0;
    if (this.#hasPassedHead) this.#requests.next(passed);
    const close = (side: 'fromCaller' | 'fromMember', how: 'end' | 'abort') => () => this.#passClose(side, how);
    this.fromCaller = {
      push: (bytes) => this.#read(bytes, 'fromCaller', this.#requests, (piece) => this.#onRequest(piece)),
      end: close('fromCaller', 'end'),
      abort: close('fromCaller', 'abort'),
    };
    this.fromMember = {
      push: (bytes) => this.#read(bytes, 'fromMember', this.#responses, (piece) => this.#onResponse(piece)),
      end: close('fromMember', 'end'),
      abort: close('fromMember', 'abort'),
    };
  }

  close(): void {
    if (this.#successor === undefined) this.#handOver(DISCARD);
    this.#successor?.close();
  }

  #read(chunk: Buffer, side: 'fromCaller' | 'fromMember', parser: Http1Parser, onPiece: (piece: MessagePiece) => void): void {
    if (this.#isSilent && side === 'fromMember') return;
    let bytes = chunk;
    while (bytes.length > 0 && this.#successor === undefined) {
      const isExpected = side === 'fromCaller' ? this.#mayReadRequest() : this.#pending.length > 0;
      const piece = isExpected ? parser.next(bytes) : undefined;
      if (piece === undefined) this.#giveUp();
      else {
        bytes = bytes.subarray(piece.bytes.length);
        onPiece(piece);
        if (this.#isSilent && side === 'fromMember') break;
        this.#answerInTurn();
      }
    }
    this.#flush();
    if (bytes.length > 0) this.#successor?.[side].push(bytes);
  }

  #mayReadRequest(): boolean {
    return this.#pending.length < MAX_PENDING && this.#heldHead.length < MAX_HEADER_BYTES;
  }

  #onRequest({ bytes, head, body, isLast }: MessagePiece): void {
    if (head !== undefined) this.#beginExchange(head);
    const exchange = this.#sending;
    if (exchange === undefined && !this.#hasPassedHead && this.#context.recorder.hasRules) return void this.#heldHead.push(bytes);
    if (exchange?.effect?.action !== 'answer') this.#toMember.add(Buffer.concat(this.#heldHead), bytes);
    this.#heldHead = [];
    // A blank line between two requests is no part of a head.
    this.#hasPassedHead = exchange === undefined && (this.#hasPassedHead || bytes.toString('latin1').trim() !== '');
    for (const part of body) exchange?.call.addRequestBody(part);
    if (!isLast) return;
    exchange?.call.endRequest();
    this.#sending = undefined;
    if (exchange?.head.method === 'CONNECT') this.#giveUp();
  }

  #beginExchange(head: MessageHead): void {
    const { recorder } = this.#context;
    const request = { ...head, protocol: 'http1' } as const;
    // Java's client offers h2c with every request, and most servers ignore that.
    const isTunnel = head.method === 'CONNECT' || (headerValue(head.headers, 'upgrade') ?? 'h2c') !== 'h2c';
    const drawn = isTunnel ? undefined : recorder.drawEffect(request);
    const effect = drawn?.action === 'answer' && this.#hasPassedHead ? undefined : drawn;
    const expectsContinue = headerValue(head.headers, 'expect')?.toLowerCase() === '100-continue';
    this.#sending = { head, call: recorder.begin(request), effect, expectsContinue, status: 0 };
    this.#pending.push(this.#sending);
  }

  #onResponse({ bytes, head, body, isLast }: MessagePiece): void {
    const exchange = this.#pending.first as Exchange;
    const { call, effect } = exchange;
    // The member has responded to a request that it did not get, as a server does that closes an idle connection with 408.
    if (effect?.action === 'answer') return this.#hangUp('abort');
    if (head !== undefined) exchange.status = head.status;
    const isInterim = exchange.status >= 100 && exchange.status < 200 && exchange.status !== SWITCHING_PROTOCOLS;
    if (effect === undefined) this.#toCaller.add(bytes);
    else if (head?.status === 100) this.#toCaller.add(CONTINUE);
    if (isInterim) return void (isLast && (exchange.status = 0));
    if (head !== undefined) call.setStatus(head.status);
    for (const part of body) call.addResponseBody(part);
    if (isLast) call.endResponse();
    if (effect !== undefined) {
      if (head !== undefined) call.setFault('lost');
      if (isLast) this.#loseResponse(exchange);
      else if (head !== undefined) this.#loseResponseSoon(exchange);
      return;
    }
    if (!isLast) return;
    this.#pending.shift();
    call.end();
    if (exchange.status !== SWITCHING_PROTOCOLS) return;
    if (headerValue(exchange.head.headers, 'upgrade') === 'h2c') this.#handOver(this.#detectAnew());
    else this.#giveUp();
  }

  /** Responds to the requests at the front that the member does not get. */
  #answerInTurn(): void {
    for (let next = this.#pending.first; next?.effect?.action === 'answer'; next = this.#pending.first) {
      const { head, call, effect } = next;
      if (!call.isRequestComplete) {
        if (next.expectsContinue) this.#toCaller.add(CONTINUE);
        next.expectsContinue = false;
        return;
      }
      this.#pending.shift();
      this.#toCaller.add(encodeResponse(effect, head));
      call.setStatus(effect.status);
      call.setFault('answered');
      call.end();
      if (!head.keepsAlive) this.#hangUp('end');
    }
  }

  /** In the mode 'timeout', the reset waits until the fault ends. The caller hears nothing meanwhile, not even a close. */
  #loseResponse(exchange: Exchange): void {
    const { effect } = exchange;
    this.#isSilent = effect?.action === 'lose' && effect.mode === 'timeout' && this.#context.recorder.isInForce(effect);
    if (this.#isSilent) this.#loseResponseSoon(exchange);
    else this.#hangUp('abort');
  }

  #loseResponseSoon(exchange: Exchange): void {
    this.#cancelLoss?.();
    this.#cancelLoss = this.#context.clock.schedule(LOST_RESPONSE_MS, () => this.#loseResponse(exchange));
  }

  #passClose(side: 'fromCaller' | 'fromMember', how: 'end' | 'abort'): void {
    const first = this.#pending.first;
    if (this.#isSilent) return side === 'fromCaller' ? this.#hangUp('abort') : undefined;
    if (side === 'fromMember' && first !== undefined && first.status >= 200) {
      // A response without a length ends with its connection.
      first.call.endResponse();
      if (first.effect?.action === 'lose') return this.#loseResponse(first);
    }
    if (side === 'fromMember' || how === 'abort') for (const { call } of this.#pending) call.end();
    if (side === 'fromCaller') this.#toMember.add(Buffer.concat(this.#heldHead.splice(0)));
    this.#flush();
    (this.#successor ?? passThrough(this.#context))[side][how]();
  }

  /** Stops reading. A connection that has lost bytes to a fault cannot go on, because its framing would be broken. */
  #giveUp(): void {
    const isDamaged = [...this.#pending].some(({ effect, status }) => effect?.action === 'answer' || (effect && status > 0));
    if (isDamaged) return this.#hangUp('abort');
    this.#toMember.add(Buffer.concat(this.#heldHead));
    this.#handOver(passThrough(this.#context));
  }

  /** Closes the connection. The member gets an orderly close, which no server takes for an error. */
  #hangUp(how: 'end' | 'abort'): void {
    this.#handOver(DISCARD);
    this.#context.toMember.end();
    this.#context.toCaller[how]();
  }

  #handOver(successor: Reader): void {
    this.#flush();
    this.#successor = successor;
    this.#cancelLoss?.();
    this.#isSilent = false;
    for (const { call } of this.#pending) call.end();
    this.#pending.clear();
    this.#heldHead = [];
    this.#requests.close();
    this.#responses.close();
  }

  #flush(): void {
    this.#toMember.flush();
    this.#toCaller.flush();
  }
}

/** The body is a page like that of a reverse proxy, and so not the JSON that the caller expects. */
function encodeResponse({ status, retryAfterMs }: ErrorResponse, { method, keepsAlive }: MessageHead): Buffer {
  const title = `${status} ${STATUS_CODES[status] ?? 'Error'}`;
  const body = `<html><body><h1>${title}</h1>windtunnel</body></html>\n`;
  const lines = [
    `HTTP/1.1 ${title}`,
    'Content-Type: text/html',
    `Content-Length: ${body.length}`,
    `Connection: ${keepsAlive ? 'keep-alive' : 'close'}`,
    ...(retryAfterMs === undefined ? [] : [`Retry-After: ${Math.ceil(retryAfterMs / 1_000)}`]),
  ];
  return Buffer.from(`${lines.join('\r\n')}\r\n\r\n${method === 'HEAD' ? '' : body}`);
}
