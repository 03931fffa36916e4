import { z } from 'zod';
import { deferred } from '../../../runtime/deferred.ts';
import { aFunction, duration, matching, options, text } from '../../options/options.ts';
import { maxAnswerBytes, requestOptions } from '../request-options.ts';
import { tlsOptions, type ValidTls } from '../tls-options.ts';

/** Error code if the connection ended, or had ended since the last operation. */
export const WS_CLOSED = 'WS_CLOSED';

/** Returns the payload of a message. @throws TypeError if `data` has no JSON */
export function payloadOf(data: unknown): string | Uint8Array {
  if (typeof data === 'string' || data instanceof Uint8Array) return data;
  const json = data instanceof Promise ? undefined : (JSON.stringify(data) as string | undefined);
  if (json === undefined) throw new TypeError('a message must be text, bytes or JSON');
  return json;
}

function isSendable(data: unknown): boolean {
  try {
    return typeof data === 'function' || payloadOf(data) !== undefined;
  } catch {
    return false;
  }
}

export const schema = deferred(() =>
  options({
    kind: z.literal('websocket'),
    url: matching(/^(\/|wss?:\/\/)/, "a path such as '/chat' or a URL that begins with ws:// or wss://").refine(
      (url) => URL.canParse(url, 'ws://localhost') && !url.includes('#'),
      'must be a URL without a fragment',
    ),
    service: requestOptions.service,
    headers: z.record(z.string(), z.string('must be text'), 'must be an object of strings').default({}),
    protocols: z.array(text('the name of a subprotocol'), 'must be a list of subprotocols').default([]),
    request: aFunction().optional(),
    heartbeat: aFunction().optional(),
    opened: aFunction().optional(),
    send: z.custom(isSendable, 'must be text, bytes, JSON or a function that returns one of them').optional(),
    until: aFunction().optional(),
    pause: duration({ zero: 'allowed' }).optional(),
    timeout: requestOptions.timeout,
    maxAnswerBytes,
    tls: tlsOptions.optional(),
  }),
);

/** The workload as plain data, without messages and functions. The driver takes those from the scenario's module. */
export interface ValidWebSocket {
  readonly kind: 'websocket';
  readonly url: string;
  readonly service?: string | undefined;
  readonly headers: Readonly<Record<string, string>>;
  readonly protocols: readonly string[];
  readonly operation: 'round-trip' | 'receive' | 'ping';
  readonly hasUntil: boolean;
  readonly hasOpened: boolean;
  /** Whether a function makes the request that opens a connection. */
  readonly isMade?: true;
  readonly hasHeartbeat?: true;
  readonly pauseMs: number;
  /** Time limit of an operation. Undefined means the scenario's timeout. */
  readonly timeoutMs: number | undefined;
  readonly maxAnswerBytes?: number | undefined;
  readonly tls?: ValidTls | undefined;
}

export function validWebSocket(input: z.output<typeof schema>): ValidWebSocket {
  const { send, until, opened, request, heartbeat, pause, timeout, ...same } = input;
  const hasUntil = until !== undefined;
  const operation = send === undefined ? (hasUntil ? 'receive' : 'ping') : 'round-trip';
  return {
    ...same,
    operation,
    hasUntil,
    hasOpened: opened !== undefined,
    pauseMs: pause ?? 0,
    timeoutMs: timeout,
    ...(request !== undefined && { isMade: true }),
    ...(heartbeat !== undefined && { hasHeartbeat: true }),
  };
}
