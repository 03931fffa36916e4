// The public function `logIn`. It imports no client, so that reading a scenario stays cheap.

import type { FlowHttp, FlowReply } from '../inputs.ts';

type SendRequest = (http: FlowHttp) => Promise<FlowReply>;

/** Options of `logIn`. */
export interface LoginOptions {
  /** Sends the credentials, with the client that it gets. Of a list, the next one is tried if the server refuses one. */
  readonly request: SendRequest | readonly SendRequest[];
  /** Creates the account. It may fail if the account exists. */
  readonly register?: SendRequest;
  /** A token to use without logging in. */
  readonly token?: string | undefined;
  /** Where requests carry the token. Default 'header'. */
  readonly in?: 'header' | 'cookie' | 'query';
  /** Name of that header, cookie or parameter. Default 'authorization'. */
  readonly name?: string;
  /** The word before the token, such as 'Bearer', or ''. Default: the usual ones are tried on `probes`. */
  readonly scheme?: string;
  /** Paths that respond to GET only after a login. */
  readonly probes?: readonly string[];
}

export const LOG_IN: unique symbol = Symbol.for('windtunnel.logIn');

export interface LoginClient {
  [LOG_IN](options: LoginOptions): Promise<void>;
}

/**
 * Logs in, and adds the token and cookies of the response to each later request of `http` for a path. Call it at the start of each
 * iteration. The users of a load in one generator share one login, with the options of the first call. It is renewed before it
 * expires, and when a request is refused, which is then sent again. Logins are not measured. Rejects with LOGIN_FAILED.
 * @example
 * ```ts
 * import { type FlowContext, logIn } from '@windtunnel/harness/scenario';
 * export async function run({ http }: FlowContext) {
 *   const json = { username: 'ada', password: process.env['API_PASSWORD'] };
 *   await logIn(http, { request: (client) => client.post('/login', { json }), scheme: 'Bearer' });
 *   await http.get('/orders');
 * }
 * ```
 */
export function logIn(http: FlowHttp, options: LoginOptions): Promise<void> {
  if (!(LOG_IN in Object(http)) || options?.request === undefined)
    throw new TypeError("logIn takes the http of a flow and a request: logIn(http, { request: (http) => http.post('/login') })");
  return (http as FlowHttp & LoginClient)[LOG_IN](options);
}
