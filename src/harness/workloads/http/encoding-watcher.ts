// Verifies the compression of a body that no code of the user reads.

import { errorMessage } from '../../../runtime/error-message.ts';
import { AnswerTooLarge, KeptBody } from './answer-limits.ts';
import { INVALID_RESPONSE } from './answer.ts';
import type { BodyProblem, BodyWatcher } from './body-watcher.ts';
import { decompressed } from './decoding.ts';

/** Size up to which the last valid body is remembered. */
const MAX_REMEMBERED_BYTES = 2 ** 20;

/** Under load, many responses have the same body, and comparing it costs far less than decompressing it. */
let lastValid: { readonly encoding: string; readonly body: Buffer } | undefined;

export class EncodingWatcher implements BodyWatcher {
  readonly #encoding: string;
  readonly #maxBytes: number;
  readonly #next: BodyWatcher | undefined;
  readonly #body: KeptBody;
  #isCut = false;

  /**
   * @param encoding the header Content-Encoding
   * @param maxBytes only this much of the body is verified, as sent and decompressed. A larger body is no failure
   * @param next a further watcher of the same body
   */
  constructor(encoding: string, maxBytes: number, next: BodyWatcher | undefined) {
    this.#encoding = encoding;
    this.#maxBytes = maxBytes;
    this.#next = next;
    this.#body = new KeptBody(maxBytes);
  }

  received(piece: Buffer): void {
    this.#next?.received(piece);
    if (this.#isCut) return;
    try {
      this.#body.add(piece);
    } catch {
      this.#isCut = true;
    }
  }

  end(): BodyProblem | undefined {
    const reported = this.#next?.end();
    const body = this.#body.bytes;
    this.#body.release();
    return this.#verify(body) ?? reported;
  }

  #verify(body: Buffer): BodyProblem | undefined {
    const encoding = this.#encoding;
    if (lastValid?.encoding === encoding && lastValid.body.equals(body)) return undefined;
    try {
      decompressed(body, { 'content-encoding': encoding }, this.#maxBytes, this.#isCut ? 'beginning' : 'whole');
    } catch (error) {
      return error instanceof AnswerTooLarge ? undefined : { code: INVALID_RESPONSE, message: errorMessage(error) };
    }
    if (!this.#isCut && body.length <= MAX_REMEMBERED_BYTES) lastValid = { encoding, body };
    return undefined;
  }
}
