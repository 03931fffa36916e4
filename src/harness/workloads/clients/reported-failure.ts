// Finds a failure that a server reports in the body of a successful response: GraphQL errors in place of data, a JSON-RPC
// error, or a stream that ends with an error. The status of a stream is sent before the server knows how it ends.

import { attempt } from '../../../runtime/attempt.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { excerpt } from '../../../runtime/plain-text.ts';
import { DEFAULT_MAX_ANSWER_BYTES, KeptBody } from '../http/answer-limits.ts';
import { decompressed } from '../http/decoding.ts';
import type { BodyProblem, BodyWatcher } from '../http/body-watcher.ts';
import type { Outgoing } from '../http/outgoing.ts';
import type { Headers } from '../http/read-exchange.ts';
import type { CallProtocol } from './call-protocol.ts';
import { EventStream } from './event-stream.ts';
import { ASKS_FOR_QUERY, findGraphqlFailure, GRAPHQL_ERROR, mentionsErrors } from './graphql.ts';
import type { StreamEvent } from './inputs.ts';
import { findJsonRpcError, JSON_RPC_ERROR } from './json-rpc.ts';
import { STREAM_ERROR, StreamTimes, TRUNCATED_STREAM } from './stream-times.ts';

const STREAM_TYPE = /event-stream|ndjson|jsonl/i;
/** A longer response is taken to have data. This much may be kept of every response in flight. */
const MAX_FAILURE_BYTES = 64 * 2 ** 10;
const MAX_QUOTED = 200;

/** Returns a watcher for a body that may report a failure, for callers that do not keep bodies. */
export function watchBody({ callProtocol }: Pick<Outgoing, 'callProtocol'>, headers: Headers): BodyWatcher | undefined {
  if (isStream(headers)) return watchStream(callProtocol, headers);
  if (callProtocol === 'none') return undefined;
  const body = new KeptBody(MAX_FAILURE_BYTES);
  const encoding = { 'content-encoding': headers['content-encoding'] };
  return {
    received: (piece) => body.addBeginning(piece),
    end() {
      const bytes = attempt(() => decompressed(body.bytes, encoding, DEFAULT_MAX_ANSWER_BYTES, 'whole'));
      body.release();
      return bytes && findInCall(callProtocol, bytes);
    },
  };
}

/**
 * Like `watchBody`, for the user's code, which can follow a server's request for the text of a query.
 * @param body the whole body, decompressed
 */
export function findReportedFailure({ callProtocol }: Outgoing, headers: Headers, body: Buffer): BodyProblem | undefined {
  if (isStream(headers)) {
    const watcher = watchStream(callProtocol, { 'content-type': headers['content-type'] });
    watcher?.received(body);
    return watcher?.end();
  }
  const problem = findInCall(callProtocol, body);
  return problem?.message === ASKS_FOR_QUERY ? undefined : problem;
}

function isStream(headers: Headers): boolean {
  const type = headers['content-type'];
  return typeof type === 'string' && STREAM_TYPE.test(type);
}

function findInCall(protocol: CallProtocol, body: Buffer): BodyProblem | undefined {
  if (protocol === 'graphql') return findInGraphql(body);
  return protocol === 'json-rpc' ? findInJsonRpc(body) : undefined;
}

function findInJsonRpc(body: Buffer | string): BodyProblem | undefined {
  const message = findJsonRpcError(body);
  return message === undefined ? undefined : { code: JSON_RPC_ERROR, message: excerpt(message, MAX_QUOTED) };
}

function findInGraphql(body: Buffer): BodyProblem | undefined {
  const message = mentionsErrors(body) ? findGraphqlFailure(body.toString()) : undefined;
  return message === undefined ? undefined : { code: GRAPHQL_ERROR, message: excerpt(message, MAX_QUOTED) };
}

/** The user has not asked for events, so a stream may be empty, compressed, or have an event that is too large to read. */
function watchStream(protocol: CallProtocol, headers: Headers): BodyWatcher | undefined {
  if (headers['content-encoding'] !== undefined) return undefined;
  const untimed = new StreamTimes(undefined, undefined, '', systemClock);
  // A server of the Model Context Protocol sends its JSON-RPC response as an event.
  let ofCall: BodyProblem | undefined;
  const onEvent = ({ data }: StreamEvent): void => {
    if (protocol === 'json-rpc') ofCall ??= findInJsonRpc(data);
  };
  const stream = new EventStream({ onEvent }, untimed, DEFAULT_MAX_ANSWER_BYTES);
  stream.began(headers);
  let isReadable = true;
  return {
    received(piece) {
      try {
        if (isReadable) stream.received(piece);
      } catch {
        isReadable = false;
      }
    },
    end() {
      stream.end(isReadable);
      return [STREAM_ERROR, TRUNCATED_STREAM].includes(stream.problem?.code ?? '') ? stream.problem : ofCall;
    },
  };
}
