// Waits for the body of a `fetch` Response that a step or a function returned, and checks its status. `fetch` itself resolves as
// soon as the headers arrive, with any status, but a real user waits for the body and needs a successful status.

import { peek } from '../../../runtime/peek.ts';
import { AnswerRoom } from '../http/answer-limits.ts';
import { CANCELLED } from '../http/answer.ts';
import { closeUnread } from './open-streams.ts';

export interface BodyLimits {
  /** Signal that cancels the reading of the body. */
  readonly signal: AbortSignal;
  /** Size limit in bytes for a body that is kept for the user's code to read. If undefined, the body is discarded. */
  readonly keptBytes: number | undefined;
  /**
   * Receives each Response that is an event stream. The end of such a stream is not awaited, so this callback must close it
   * later.
   */
  readonly onStream: (response: Response) => void;
}

/** Minimum number of bytes that a chunk counts towards the size limit, because a stream holds each chunk as an object. */
const MIN_PIECE_BYTES = 64;

/**
 * Keeps the clone of each Response alive, because older versions of `fetch` cancel the body of a Response when its clone is
 * garbage-collected.
 */
const clones = new WeakMap<Response, Response>();

/**
 * Waits for the body of a Response, or of each Response in a list, except for event streams. Returns undefined for other results.
 * Rejects if a body breaks or exceeds a limit, or if a single Response has a status outside 200 to 299.
 */
export function finishResponses(result: unknown, limits: BodyLimits): Promise<unknown> | undefined {
  if (isResponse(result)) return endOfBody(result, limits).finally(() => refuseErrorStatus(result));
  if (!Array.isArray(result) || !result.some(isResponse)) return undefined;
  return Promise.all(result.filter(isResponse).map((response) => endOfBody(response, limits)));
}

/** Checks the tag instead of using instanceof, because the package undici has its own Response class. */
export function isResponse(value: unknown): value is Response {
  return peek(value, Symbol.toStringTag) === 'Response';
}

function refuseErrorStatus({ ok, status, statusText }: Response): void {
  if (!ok) throw failure(`HTTP_${status}`, `the response has the status ${status} ${statusText}`.trim());
}

/** Whether the body may never end, so that a step must not wait for its end. */
function isEventStream({ headers }: Response): boolean {
  return (
    /^\s*(text\/event-stream|multipart\/x-mixed-replace)\b/i.test(headers.get('content-type') ?? '') &&
    !headers.has('content-length')
  );
}

async function endOfBody(response: Response, { signal, keptBytes, onStream }: BodyLimits): Promise<void> {
  // Skip a body that the user's code has taken, or that is not a web stream, as with node-fetch.
  if (!(response.body instanceof ReadableStream) || response.bodyUsed || response.body.locked) return;
  if (isEventStream(response)) return response.ok ? onStream(response) : closeUnread(response);
  const read = keptBytes === undefined ? response : response.clone();
  if (read !== response) clones.set(response, read);
  const reader = (read.body as ReadableStream<Uint8Array>).getReader();
  const room = keptBytes === undefined ? undefined : new AnswerRoom(keptBytes);
  let problem: unknown;
  const giveUp = (reason: unknown) => {
    problem ??= reason;
    // Cancel both the Response and its clone, because only then is the connection closed. Either may have failed already.
    void Promise.allSettled([reader.cancel(), read === response || response.body?.cancel()]);
  };
  const abandon = () => giveUp(failure(CANCELLED, 'the body was not read to its end, because the operation was cancelled'));
  signal.addEventListener('abort', abandon, { once: true });
  if (signal.aborted) abandon();
  try {
    for (let piece = await reader.read(); !piece.done; piece = await reader.read())
      room?.take(Math.max(piece.value.length, MIN_PIECE_BYTES));
  } catch (error) {
    giveUp(error);
  }
  signal.removeEventListener('abort', abandon);
  room?.release();
  if (problem !== undefined) throw problem;
}

function failure(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}
