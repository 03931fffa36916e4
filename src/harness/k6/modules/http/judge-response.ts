// Judges the last response of a script's request for the tables and the default rules. The script and k6's metrics see only its
// status, as in k6.

import type { ClientUse } from '../../../workloads/clients/client-use.ts';
import type { Hop } from '../../../workloads/clients/hop.ts';
import { findReportedFailure } from '../../../workloads/clients/reported-failure.ts';
import { unanswered } from '../../../workloads/http/answer.ts';
import { hasPasswordField, isLoginRedirect } from '../../../workloads/http/login-page.ts';
import { describePlace } from '../../../workloads/http/redirect-chain.ts';
import type { Answer } from '../../../workloads/operation.ts';

export interface FollowedRequest {
  /** The method and the URL that the script gave. */
  readonly method: string;
  readonly first: URL;
  readonly last: URL;
  /** Differs between requests that the script sends with different credentials or cookies. */
  readonly identity: string;
  readonly redirects: number;
}

/** @param answer a success */
export function judgeResponse(
  answer: Answer,
  hop: Hop,
  { method, first, last, identity, redirects }: FollowedRequest,
  use: ClientUse,
): Answer {
  const { outgoing, headers, body, status } = hop;
  const isLogin = redirects > 0 && isLoginRedirect(method, first, last, hasPasswordField(body));
  const otherEnd = redirects === 0 && status < 300 ? 'served' : 'other';
  const problem =
    use.login.judge({ method, url: first, identity, end: isLogin ? 'login-page' : otherEnd }) ??
    (status < 300 ? findReportedFailure(outgoing, headers, body) : undefined);
  if (problem !== undefined) return { ...answer, ...unanswered(outgoing, problem.code, true, problem.message) };
  if (!isLogin) return answer;
  const redirected = { count: redirects, place: describePlace(outgoing, first, last), isLogin, areCounted: true } as const;
  return { ...answer, exchange: { ...answer.exchange, redirected } };
}
