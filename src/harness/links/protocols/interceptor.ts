// An interceptor is the part of a protocol that carries out faults. It keeps the bytes that it gets, so both sides see their own
// settings, pings, framing and closes. It changes bytes only for a call that a fault has chosen.

import type { Clock } from '../../../runtime/clock.ts';
import type { RequestHead } from './http-labels.ts';
import type { StreamEditor } from './stream-editor.ts';
import type { Sender, WireProtocol } from './wire-protocol.ts';

export interface ErrorResponse {
  readonly status: number;
  /** The number of the status that a gRPC call gets instead. */
  readonly grpcStatus: number;
  readonly retryAfterMs?: number | undefined;
}

export type RequestEffect =
  /** The link responds, and the member never sees the request. */
  | ({ readonly action: 'answer' } & ErrorResponse)
  /** The link drops the member's response. `mode` says what the caller sees. */
  | { readonly action: 'lose'; readonly mode: 'reset' | 'timeout' };

/** The first two methods get each chunk that an editor has got. They throw if the connection cannot be read any further. */
export interface Interceptor {
  fromCaller(bytes: Buffer): void;
  fromMember(bytes: Buffer): void;
  /** Called before all further bytes pass unread. It must hang up if a fault has left the two sides out of step. */
  onUnreadable(): void;
  /** Called before the close of one side is passed on. */
  onClose?(sender: Sender, how: 'end' | 'abort'): void;
  /** Ends the open calls. No method is called afterwards. */
  close?(): void;
}

/** The connection on which an interceptor acts. */
export interface InterceptorHost {
  readonly clock: Clock;
  readonly toMember: StreamEditor;
  readonly toCaller: StreamEditor;
  /** The member's first bytes, which the caller has got already. */
  readonly greeting: Buffer;
  readonly recorder: { beginRequest(head: RequestHead): RequestRecording };
  readonly faults: { readonly hasRequestRules: boolean; drawEffect(head: RequestHead): RequestEffect | undefined };
  /** Sends the output of both editors. This happens by itself after each chunk. */
  flush(): void;
  /** Resets the caller. In the mode 'timeout', the reset waits until the fault ends, and the caller hears nothing meanwhile. */
  loseResponse(effect: RequestEffect): void;
  /** @param member default 'end', which no server takes for an error */
  hangUp(caller: 'end' | 'abort', member?: 'end' | 'abort'): void;
  /** Ends the interceptor after an upgrade. @param greeting the member's bytes after its response */
  detectAnew(greeting: Buffer): void;
}

/** A request that is being recorded. The request and the response may end in either order. */
export interface RequestRecording {
  readonly isRequestComplete: boolean;
  addRequestBody(bytes: Buffer): void;
  endRequest(): void;
  setStatus(status: number): void;
  addResponseBody(bytes: Buffer): void;
  /** Call this when the member's response is complete, even if the caller does not get it. */
  endResponse(): void;
  /** Call this when a fault has had its effect on the call. */
  setFault(fault: 'answered' | 'lost'): void;
  /** Call this when the call is over for the caller. Later calls of this method are ignored. */
  end(): void;
}

export interface RequestProtocol extends WireProtocol {
  /** Whether `matches` may still become true after these first bytes of the caller. */
  mayMatch(request: string): boolean;
  createInterceptor(host: InterceptorHost): Interceptor;
}
