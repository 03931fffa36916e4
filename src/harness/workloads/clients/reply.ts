// The response that a flow gets from its `http` client.

import { decodeBodyText } from '../http/decoding.ts';
import type { Exchange } from '../operation.ts';
import { parseJsonWithBigInts } from './big-json.ts';
import type { Hop } from './hop.ts';
import type { FlowReply, Timings } from './inputs.ts';

/** This is a class so that `timings` is a getter of the prototype, which costs nothing unless a flow reads it. */
export class ClientReply implements FlowReply {
  readonly status: number;
  readonly headers: FlowReply['headers'];
  readonly url: string;
  readonly body: Uint8Array;
  readonly text: FlowReply['text'];
  readonly json: FlowReply['json'];
  readonly #measured: Exchange | undefined;

  constructor({ status, headers, body, outgoing, measured }: Hop) {
    this.status = status;
    // Copy the headers before the user's code gets them, because responses with equal headers share one object.
    this.headers = { ...headers };
    this.url = outgoing.line.url;
    this.body = body;
    // Do not assign function literals to properties here. V8 allocates those in the old generation (docs/internals.md).
    const text: FlowReply['text'] = () => decodeBodyText(body, headers);
    const json: FlowReply['json'] = (options) => {
      const parse: (text: string) => unknown = options?.bigint === true ? parseJsonWithBigInts : JSON.parse;
      return body.length === 0 ? undefined : parse(decodeBodyText(body, headers));
    };
    this.text = text;
    this.json = json;
    this.#measured = measured;
  }

  get timings(): Timings {
    return toTimings(this.#measured);
  }
}

export function toTimings(measured: Exchange = {}): Timings {
  const { waitMs = 0, connectMs = 0, tlsMs = 0, sendMs = 0, firstByteMs = 0, bodyMs = 0 } = measured;
  const waiting = firstByteMs - sendMs;
  return {
    blocked: waitMs,
    connecting: connectMs,
    tls_handshaking: tlsMs,
    sending: sendMs,
    waiting,
    receiving: bodyMs,
    duration: sendMs + waiting + bodyMs,
  };
}
