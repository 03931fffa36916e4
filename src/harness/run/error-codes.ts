// Finds error codes in a scenario's thresholds that no operation can have.

import { constants } from 'node:os';
import { ERRORS } from '../../reference/rpc/errors.ts';
import { ETCD_CODES } from '../etcd/etcd-errors.ts';
import { LONGEST } from '../result/text-limits.ts';
import { CUT_OFF } from '../load/virtual-users.ts';
import { CHECK_FAILED } from '../result/evidence.ts';
import { factsOf } from '../systems/registry.ts';
import { codesMeantBy, GRPC_STATUSES } from '../scenario/code-tag.ts';
import { didYouMean } from '../../runtime/did-you-mean.ts';
import type { ThresholdTags } from '../scenario/thresholds.ts';
import { hasFunctions, isChecked, type ScenarioData, type ValidHttp, type ValidWorkload } from '../scenario/valid-scenario.ts';
import { REFUSALS } from '../workloads/checked/client-operation.ts';
import { ANSWER_TOO_LARGE } from '../workloads/http/answer-limits.ts';
import { answered, CANCELLED, DEADLINE_EXCEEDED, INVALID_RESPONSE } from '../workloads/http/answer.ts';

/** The codes that the errors of a load can have. */
interface Codes {
  /** As messages list them. */
  readonly listed: readonly string[];
  /** Too many to list. */
  readonly unlisted?: readonly string[];
  /** Matches codes of libraries, which have no complete list. */
  readonly pattern?: RegExp;
}

const OF_HTTP = [DEADLINE_EXCEEDED, CANCELLED, INVALID_RESPONSE, ANSWER_TOO_LARGE, 'NO_HTTP2', 'ECONNREFUSED', 'ECONNRESET'];
/** Codes of Node, its resolver, undici and OpenSSL's certificate checks, and names of errors. */
const OF_LIBRARIES =
  /^(ERR_|UND_ERR_|EAI_|UNABLE_TO_|INVALID_(CA|PURPOSE)$|ENOTFOUND$|HOSTNAME_MISMATCH$|PATH_LENGTH_EXCEEDED$)|(^|_)(CERT|CRL)(_|$)|Error$/;

/**
 * Reports thresholds with a code that none of their operations can have, as these would always
 * hold. A user's functions and clients have their own codes, so any code is allowed there.
 */
export function codeProblems({ name, thresholds, loads, system }: ScenarioData): string[] {
  return thresholds.flatMap(({ metric, selector: { tags } }) => {
    const { code } = tags;
    if (code === undefined) return [];
    if (code.length > LONGEST.code)
      return [`${name}: thresholds['${metric}'] names a code of more than ${LONGEST.code} characters`];
    const isMeant = codesMeantBy(code);
    const ofLoads = Object.entries(loads).filter(([load]) => tags.load === undefined || load === tags.load);
    const all = ofLoads.map(([, { workload }]) => codesOf(workload, tags, factsOf(system).store?.protocol === 'etcd'));
    const has = ({ listed, unlisted = [], pattern }: Codes) =>
      [...listed, ...unlisted].some(isMeant) || [code, code.toUpperCase()].some((spelled) => pattern?.test(spelled) === true);
    if (all.some((codes) => codes === undefined || has(codes))) return [];
    const listed = [...new Set(all.flatMap((codes) => codes?.listed ?? []))];
    const isHttp = ofLoads.some(([, { workload }]) => workload.kind === 'http');
    const statuses = isHttp
      ? ', those of the operating system and TLS, and statuses that are not expected, such as 503 or 5xx'
      : '';
    const suggestion = didYouMean(code, listed) || `; there are ${listed.join(', ')}${statuses}`;
    return [
      `${name}: thresholds['${metric}'] names the code '${code}', which no error${tags.outcome === undefined ? '' : ` with the outcome ${tags.outcome}`} has${suggestion}`,
    ];
  });
}

/** Undefined if any code is possible. */
function codesOf(workload: ValidWorkload, { code = '', outcome }: ThresholdTags, isEtcd: boolean): Codes | undefined {
  if (workload.kind === 'grpc') return { listed: [...GRPC_STATUSES.slice(1), ...ofRequests(workload)] };
  if (workload.kind === 'http')
    return {
      listed: [...OF_HTTP, ...ofRequests(workload)],
      unlisted: [...errorStatuses(workload, outcome), ...Object.keys(constants.errno)],
      pattern: OF_LIBRARIES,
    };
  // A condition that did not hold is an answer, whichever client got it.
  if (hasFunctions(workload) && !(isChecked(workload) && REFUSALS.some(codesMeantBy(code)))) return undefined;
  if (isEtcd) return { listed: [...ETCD_CODES, CUT_OFF], unlisted: GRPC_STATUSES.slice(1) };
  return { listed: [...Object.keys(ERRORS), CUT_OFF] };
}

function ofRequests(workload: { readonly isChecked?: boolean | undefined }): string[] {
  return [...(workload.isChecked === true ? [CHECK_FAILED] : []), 'REQUEST_FAILED', CUT_OFF];
}

/** Statuses that are errors with this outcome. A request that a function makes may have any. */
function errorStatuses(workload: ValidHttp, wanted: ThresholdTags['outcome']): string[] {
  const isError = (status: number) => {
    const { outcome } = answered(workload, status);
    return outcome !== 'ok' && outcome === (wanted ?? outcome);
  };
  const all = Array.from({ length: 900 }, (_, at) => 100 + at);
  return all.filter((status) => workload.isMade === true || isError(status)).map((status) => `HTTP_${status}`);
}
