// Receives the replies of one gRPC call within their limits, and decides the outcome of the call.

import { known } from '../../../runtime/assert.ts';
import { TRUNCATED_STREAM } from '../clients/stream-times.ts';
import { DEFAULT_MAX_ANSWER_BYTES } from '../http/answer-limits.ts';
import type { Answer } from '../operation.ts';
import type { GrpcResult } from './call.ts';
import { FrameError } from '../../../runtime/http2/grpc-frames.ts';
import { checkMessage, decodeMessage } from './protobuf-decode.ts';
import type { Method } from './protobuf-schema.ts';
import { GRPC_STATUS, GRPC_STATUSES } from './status-names.ts';

/** Options that a `grpc` workload and a call in a flow both have. */
export interface ReplyLimits {
  /** Number of replies after which the call is cancelled and counts as ok. */
  readonly replies?: number | undefined;
  /** Size limit for one reply. If this value is above MAX_KEPT_BYTES, it also becomes the limit for all kept replies together. */
  readonly maxAnswerBytes?: number | undefined;
}

/** Limit for all replies of one call that are kept in memory. It equals the default limit for an HTTP body. */
const MAX_KEPT_BYTES = DEFAULT_MAX_ANSWER_BYTES;
/** Memory that a reply takes besides its own bytes, so that empty replies count towards the size limit too. */
const OVERHEAD_BYTES = 100;

/** Statuses that mean that the server refused the call without side effects. */
const REFUSALS: ReadonlySet<number> = new Set([
  GRPC_STATUS.INVALID_ARGUMENT,
  GRPC_STATUS.NOT_FOUND,
  GRPC_STATUS.ALREADY_EXISTS,
  GRPC_STATUS.PERMISSION_DENIED,
  GRPC_STATUS.FAILED_PRECONDITION,
  GRPC_STATUS.OUT_OF_RANGE,
  GRPC_STATUS.UNIMPLEMENTED,
  GRPC_STATUS.UNAUTHENTICATED,
]);

export class Replies {
  readonly #method: Method;
  readonly #limits: ReplyLimits;
  /** The replies so far. Undefined if they are only counted. */
  readonly #kept: Buffer[] | undefined;
  #keptBytes = 0;
  #count = 0;

  /** @param mode 'keep' if `decode` will be called */
  constructor(method: Method, limits: ReplyLimits, mode: 'keep' | 'count') {
    this.#method = method;
    this.#limits = limits;
    this.#kept = mode === 'keep' ? [] : undefined;
  }

  /** Takes the next reply, and returns whether it is the last one that is wanted. @throws Error if the reply is refused */
  add(bytes: Buffer, start: number, end: number): boolean {
    checkMessage(bytes, start, end);
    if (this.#count > 0 && !this.#method.replyStream)
      throw new FrameError('the server sent several replies, but the method returns only one');
    if (this.#kept !== undefined) {
      const maxBytes = Math.max(MAX_KEPT_BYTES, (this.#limits.maxAnswerBytes ?? 0) + OVERHEAD_BYTES);
      this.#keptBytes += end - start + OVERHEAD_BYTES;
      if (this.#keptBytes > maxBytes)
        throw new FrameError(
          `the replies exceed ${Math.floor(maxBytes / 2 ** 20)} MiB; set the option 'replies' to end the call after fewer replies, or raise maxAnswerBytes in a scenario`,
          true,
        );
      this.#kept.push(bytes.subarray(start, end));
    }
    return ++this.#count === this.#limits.replies;
  }

  /** Returns the outcome of the call that has ended with `result`. */
  judge({ code, message, isStated, wasSent, exchange }: GrpcResult): Answer {
    const { replies = 0 } = this.#limits;
    if (code === GRPC_STATUS.OK && this.#method.replyStream && this.#count < replies) {
      const problem = `the stream ended after ${this.#count} of the ${replies} replies that the option replies asks for`;
      return { outcome: 'info', code: TRUNCATED_STREAM, message: problem, exchange };
    }
    if (code === GRPC_STATUS.OK)
      return this.#count === 0 && !this.#method.replyStream
        ? { outcome: 'info', code: 'INTERNAL', message: 'the server sent the status OK and no reply', exchange }
        : { outcome: 'ok', exchange };
    // A call counts as refused only if no reply came. A server that has replied has begun its work, whatever status follows.
    const isRefusal = !wasSent || (isStated === true && this.#count === 0 && REFUSALS.has(code));
    return {
      outcome: isRefusal ? 'fail' : 'info',
      code: known(GRPC_STATUSES[code], 'a status'),
      ...(message !== '' && { message }),
      exchange,
    };
  }

  /** Returns the reply as protobuf's JSON, or the list of a stream's replies. @throws Error if a reply does not fit its type */
  decode(): unknown {
    const { reply, replyStream } = this.#method;
    const replies = known(this.#kept, 'the replies were kept').map((message) => decodeMessage(message, reply));
    return replyStream ? replies : replies[0];
  }
}
