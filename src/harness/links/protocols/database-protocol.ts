// The interface of a database protocol on which faults act. An interceptor changes a request so that the server itself fails or
// waits. The state of the transaction, the order of a pipeline, timeouts and cancellation are then the server's own.

import type { Interceptor, InterceptorHost } from './interceptor.ts';
import type { CallLabel, PendingCall, WireProtocol } from './wire-protocol.ts';

export interface StatementTraits {
  /** `cumulative`: a repeat has its effect again, as an INCR has. `other`: a repeat is harmless, or that is not known. */
  readonly write: 'cumulative' | 'other' | undefined;
  /** In lower case, without quotes and schemas. */
  readonly tables: readonly string[];
  /** Whether it removes rows or keys, so that later writes of its transaction may only replace them. */
  readonly deletes: boolean;
  /** Whether it asks if the server is the primary, as the test of a pooled connection may. */
  readonly asksForRole: boolean;
}

export type StatementEffect =
  | { readonly action: 'read-only' }
  /** `untilMs` is a time of the link's clock. */
  | { readonly action: 'lock'; readonly untilMs: number };

export interface StatementHost extends Pick<InterceptorHost, 'clock' | 'toMember' | 'toCaller' | 'greeting'> {
  /** Call this with each whole message of the caller. Returns the call that it begins, if any. */
  decode(message: Buffer): PendingCall | undefined;
  /**
   * Call this if the call runs a statement. Returns the effect that the interceptor must carry out.
   * @param values the bytes that hold the statement's values
   */
  execute(call: PendingCall, values: Buffer): StatementEffect | undefined;
  /**
   * Call this after each chunk of the member, when its replies have been kept or replaced.
   * @param isSettled false if the statements that they complete may still be rolled back without a further statement
   */
  decodeReplies(isSettled: boolean): void;
}

export type DatabaseInterceptor = Pick<Interceptor, 'fromCaller' | 'fromMember'>;

export interface DatabaseProtocol extends WireProtocol {
  /** The `protocol` of its calls. */
  readonly name: string;
  /** The effects that its interceptor carries out. */
  readonly actions: readonly StatementEffect['action'][];
  describe(label: CallLabel): StatementTraits;
  createInterceptor(host: StatementHost): DatabaseInterceptor;
}
