import { constants } from 'node:os';
import { UNEXPECTED_REDIRECT } from '../clients/expected-redirect.ts';
import { GRAPHQL_ERROR } from '../clients/graphql.ts';
import { JSON_RPC_ERROR } from '../clients/json-rpc.ts';
import { STREAM_ERROR, TRUNCATED_STREAM } from '../clients/stream-times.ts';
import { codesOfFunctions } from '../request-options.ts';
import type { CodeQuestion, ErrorCodes } from '../workload-kind.ts';
import { ANSWER_TOO_LARGE } from './answer-limits.ts';
import { answered, CANCELLED, DEADLINE_EXCEEDED, INVALID_RESPONSE } from './answer.ts';
import type { ValidHttp } from './options.ts';
import { REDIRECT_FAILED } from './redirect-rules.ts';

const HTTP_CODES = [DEADLINE_EXCEEDED, CANCELLED, INVALID_RESPONSE, ANSWER_TOO_LARGE, 'NO_HTTP2', 'ECONNREFUSED', 'ECONNRESET'];
/** The failures that a successful response may report in its body. */
const BODY_CODES = [GRAPHQL_ERROR, JSON_RPC_ERROR, STREAM_ERROR, TRUNCATED_STREAM];
/** Codes of Node, its resolver, undici and OpenSSL's certificate checks, and names of errors. */
const LIBRARY_CODES =
  /^(ERR_|UND_ERR_|EAI_|UNABLE_TO_|INVALID_(CA|PURPOSE)$|ENOTFOUND$|HOSTNAME_MISMATCH$|PATH_LENGTH_EXCEEDED$)|(^|_)(CERT|CRL)(_|$)|Error$/;

export function httpErrorCodes(workload: ValidHttp, { outcome }: CodeQuestion): ErrorCodes {
  return {
    listed: [
      ...HTTP_CODES,
      ...codesOfFunctions(workload),
      ...(workload.followRedirects === true ? [REDIRECT_FAILED, UNEXPECTED_REDIRECT] : []),
      ...(workload.proxy === undefined ? [] : ['PROXY_REFUSED']),
    ],
    unlisted: [...errorStatuses(workload, outcome), ...BODY_CODES, ...Object.keys(constants.errno)],
    pattern: LIBRARY_CODES,
    others: 'those of the operating system and TLS, and statuses that are not expected, such as 503 or 5xx',
  };
}

/**
 * Returns the error codes, such as HTTP_503, of the statuses that fail with the outcome `wanted`. If `request()` chooses the
 * method, it returns the codes of all statuses.
 */
function errorStatuses(workload: ValidHttp, wanted: string | undefined): string[] {
  const isError = (status: number) => {
    const { outcome } = answered(workload, status);
    return outcome !== 'ok' && outcome === (wanted ?? outcome);
  };
  const all = Array.from({ length: 900 }, (_, at) => 100 + at);
  return all.filter((status) => workload.isMade === true || isError(status)).map((status) => `HTTP_${status}`);
}
