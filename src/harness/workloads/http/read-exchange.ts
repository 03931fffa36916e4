// An HTTP request whose caller reads the response itself: to keep it, to stream it, or to show it.

import { attempt } from '../../../runtime/attempt.ts';
import type { Clock } from '../../../runtime/clock.ts';
import type { Transcript } from '../measures.ts';
import type { Answer } from '../operation.ts';
import { KeptBody } from './answer-limits.ts';
import { decompressed, decodeBodyText } from './decoding.ts';
import { HttpExchange } from './exchange.ts';
import type { Controller } from './http1/client.ts';
import type { HttpAnswer } from './inputs.ts';
import type { Outgoing } from './outgoing.ts';

export type Headers = HttpAnswer['headers'];

export interface AnswerReader {
  /** Receives the status and headers. If this method or `received` throws, the request ends with that error. */
  began(status: number, headers: Headers): void;
  /**
   * Receives a piece of the body.
   * @param piece is valid only during the call
   */
  received(piece: Buffer): void;
}

export class ReadExchange extends HttpExchange {
  /** The readers must be set before `start` is called. */
  readers: readonly AnswerReader[] = [];

  override onResponseStart(controller: Controller, status: number, headers: Headers): void {
    super.onResponseStart(controller, status, headers);
    if (status < 200) return;
    try {
      for (const reader of this.readers) reader.began(status, headers);
    } catch (error) {
      controller.abort(error as Error);
    }
  }

  override onResponseData(controller: Controller, piece: Buffer): void {
    super.onResponseData(controller, piece);
    try {
      for (const reader of this.readers) reader.received(piece);
    } catch (error) {
      controller.abort(error as Error);
    }
  }
}

const SHOWN_BYTES = 64 * 2 ** 10;

/** Collects a request and the beginning of its response for a transcript. */
export class ShownAnswer implements AnswerReader {
  readonly #transcript: Transcript;
  readonly #outgoing: Outgoing;
  readonly #clock: Clock;
  readonly #startMs: number;
  readonly #body = new KeptBody(SHOWN_BYTES);
  #status: number | undefined;
  #headers: Headers = {};

  constructor(transcript: Transcript, outgoing: Outgoing, clock: Clock) {
    this.#transcript = transcript;
    this.#outgoing = outgoing;
    this.#clock = clock;
    this.#startMs = clock.now();
  }

  began(status: number, headers: Headers): void {
    this.#status = status;
    this.#headers = headers;
  }

  received(piece: Buffer): void {
    this.#body.addBeginning(piece);
  }

  ended(answer: Answer): void {
    const { line } = this.#outgoing;
    const { headers, body } = this.#outgoing.parts;
    const { bytes } = this.#body;
    this.#body.release();
    const decoded = attempt(() => decompressed(bytes, this.#headers, 64 * SHOWN_BYTES, 'beginning')) ?? bytes;
    this.#transcript({
      line: `${line.method} ${line.url}`,
      sent: {
        headers: Object.entries(headers),
        body: Buffer.isBuffer(body) ? body.toString('utf8', 0, SHOWN_BYTES) : body ? '(a file or a stream)' : undefined,
      },
      status: String(this.#status ?? (answer.outcome === 'ok' ? 'ok' : answer.code)),
      received: {
        headers: Object.entries(this.#headers).flatMap(([name, values = []]) =>
          [values].flat().map((value) => [name, value] as const),
        ),
        body: decodeBodyText(decoded, this.#headers),
      },
      durationMs: this.#clock.now() - this.#startMs,
    });
  }
}

/** Returns an exchange that writes itself into a transcript when it has ended. */
export function shownExchange(
  transcript: Transcript,
  ...[context, deadlines, connections, outgoing, caller]: ConstructorParameters<typeof HttpExchange>
): HttpExchange {
  const shown = new ShownAnswer(transcript, outgoing, context.clock);
  const exchange = new ReadExchange(context, deadlines, connections, outgoing, {
    signal: caller.signal,
    traceparent: caller.traceparent,
    answered(answer) {
      shown.ended(answer);
      caller.answered(answer);
    },
    ...(caller.redirected !== undefined && {
      redirected(status, location, measured) {
        shown.ended({ outcome: 'ok' });
        caller.redirected?.(status, location, measured);
      },
    }),
  });
  exchange.readers = [shown];
  return exchange;
}
