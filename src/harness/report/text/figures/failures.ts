// Failures for the summary and the page: a row per load, code and outcome.

import { STATUS_CODES } from 'node:http';
import { adviseOnTrust } from '../../../../runtime/certificate-trust.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import { CUT_OFF } from '../../../result/parts/subjects.ts';
import { type Failure, PHASES, type Phase, type ScenarioResult } from '../../../result/schema.ts';
import { showFixedRequests } from '../../../result/shown-names.ts';
import { plural } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';

export interface FailureRow {
  readonly load: string;
  readonly code: string;
  readonly outcome: Failure['outcome'];
  readonly count: number;
  /** Number of operations by the phase in which they were due. */
  readonly phases: ReadonlyMap<Phase, number>;
  /** The most frequent error message, followed by the number of other messages. */
  readonly sample?: string;
  /** Stack of the first failure, one frame per line. */
  readonly stack?: string;
}

export function failureRows(scenario: Circumstances & Pick<ScenarioResult, 'failures'>): FailureRow[] {
  return grouped(scenario.failures).map((row) => withAdvice(row, scenario));
}

/**
 * Returns the errors that did not fail their iteration: those that a flow caught, and the failed requests of a k6 script. A code
 * is left out if iterations of its load also failed with it.
 */
export function caughtFailureRows(scenario: ScenarioResult): FailureRow[] {
  const own = failureRows(scenario);
  return failureRows({ ...scenario, failures: scenario.stepFailures ?? [] }).filter(
    ({ load, code }) => !own.some((row) => row.load === load && row.code === code),
  );
}

type Circumstances = Pick<ScenarioResult, 'configuration' | 'routes' | 'stepFailures' | 'faults' | 'casualties' | 'survey'>;

function withAdvice(row: FailureRow, scenario: Circumstances): FailureRow {
  const advice = adviceOn(row, scenario);
  // Drop the error message if it only reports the timeout, because the advice says the same.
  const sample = advice?.startsWith(LATE) === true && SAYS_LATE.test(row.sample ?? '') ? undefined : row.sample;
  const parts = [sample, advice].filter((part) => part !== undefined);
  return parts.length === 0 ? row : { ...row, sample: parts.join('; ') };
}

const LATE = 'no response within';
/** Matches a timeout message. */
const SAYS_LATE = /^no (response|answer) within/;

const LOGIN_PAGE = /\b(log[-_]?[io]n|sign[-_]?in|sso|saml2?|o?auth[02]?|authorize|authenticate|sessions?\/new)\b/i;
const CREDENTIAL_HEADER = /auth|cookie|token|api-?key/i;

/** Advice by error code of the operating system or OpenSSL. */
const ADVICE: Readonly<Record<string, string>> = {
  ECONNREFUSED: 'nothing listens there: is the service running?',
  ENOENT: 'there is no such socket: is the service running?',
  ENOTFOUND: 'no host has this name',
  ERR_SSL_WRONG_VERSION_NUMBER: 'the server does not speak TLS there: try http://',
  'invalid-response': 'the server may speak another protocol there, such as HTTP/2 alone (http2) or TLS (https://)',
};

/** Returns advice for an error code: what it usually means, and which option changes it. Undefined if there is none. */
function adviceOn(row: FailureRow, scenario: Circumstances): string | undefined {
  const { code, load, sample } = row;
  const { configuration, stepFailures = [] } = scenario;
  // Name the timeout that applied, because a default timeout that is too short can look like a broken service.
  if (/^deadline.exceeded$/i.test(code)) {
    // No advice is needed for flows, whose error messages already name each request's timeout.
    if (stepFailures.some((each) => each.load === load && each.code === code)) return undefined;
    const ownMs = timeoutOf(load, configuration);
    const limitMs = ownMs ?? configuration['operationTimeoutMs'];
    if (typeof limitMs !== 'number') return undefined;
    const option = ownMs === undefined ? 'operationTimeout' : 'its timeout';
    // If only a fault made requests late, a longer timeout would hide that the service hangs.
    const isFromFault = [...row.phases.keys()].every((phase) => phase === 'fault' || phase === 'recovery');
    const remedy = isFromFault
      ? 'the fault made requests hang'
      : `raise ${ownMs === undefined ? '--timeout' : 'it'} if responses may take longer${adviseOnOverload(load, limitMs, scenario)}`;
    const late = sample === undefined || SAYS_LATE.test(sample) ? LATE : 'not complete within';
    return `${late} ${option} (${formatDuration(limitMs)}): ${remedy}`;
  }
  // After a fault, more time would hide that the service hangs.
  if (code === CUT_OFF && scenario.faults.length === 0)
    return 'still running when the load ended: raise gracefulStop or --timeout if responses may take longer';
  if (code === 'ECONNREFUSED' && usesProxy(load, scenario))
    return whyNotListening(row, scenario) ?? 'nothing listens there: is the proxy running?';
  if (code === 'ECONNREFUSED' || code === 'ENOENT') return whyNotListening(row, scenario) ?? ADVICE[code];
  if (code === 'invalid-response' && sample?.includes('the body is not valid') === true) return undefined;
  if (Object.hasOwn(ADVICE, code)) return ADVICE[code];
  const status = Number(/^HTTP_(\d{3})$/.exec(code)?.[1]);
  const name = STATUS_CODES[status];
  if (name === undefined) return adviseOnTrust(code);
  const isRedirect = status >= 300 && status < 400 && name !== 'Not Modified';
  // A permanent redirect does not depend on the session.
  const isToLogin = isRedirect && status !== 301 && status !== 308 && LOGIN_PAGE.test(sample ?? '');
  const isInFlow = stepFailures.some((each) => each.load === load && each.code === code);
  const parts = [
    // Add the name of the HTTP status only if the service sent no message, because a message says more.
    ...(sample === undefined ? [name] : []),
    ...(isToLogin ? ['a redirect to a login page means that the session is not accepted'] : []),
    ...(isToLogin || status === 401 || status === 403 ? adviseOnCredentials(load, scenario) : []),
    ...(isRedirect && !isToLogin && !isInFlow ? [adviseOnRedirect(load, configuration)] : []),
    ...(isInFlow ? ['run --once shows each request and response'] : []),
  ];
  return parts.length === 0 ? undefined : parts.join('; ');
}

/** The client of a checked workload has the options of a flow's requests. */
function adviseOnRedirect(load: string, { loads }: ScenarioResult['configuration']): string {
  type Loads = Partial<Record<string, { readonly workload?: { readonly hasClient?: boolean } }>>;
  if ((loads as Loads | undefined)?.[load]?.workload?.hasClient === true)
    return "to follow it, give the client's request the option `redirects: 1`";
  return 'use the final URL, or set followRedirects (-L), or accept the status with expectStatus (--expect-status)';
}

/** Continues the advice on a timeout if the load's requests were quick enough in the survey. Otherwise returns ''. */
function adviseOnOverload(load: string, limitMs: number, { survey, configuration }: Circumstances): string {
  const routes = survey?.routes.filter((route) => route.load === load) ?? [];
  const isQuickAlone = routes.every(
    ({ failed, figures }) => failed === 0 && figures !== undefined && figures.timeMs.max < limitMs,
  );
  if (routes.length === 0 || !isQuickAlone) return '';
  type Loads = Partial<Record<string, { readonly executor?: string }>>;
  const hasRate = (configuration['loads'] as Loads | undefined)?.[load]?.executor?.endsWith('arrival-rate') === true;
  return `, or lower ${hasRate ? '--rate' : '--vus'}, because single requests were quick enough`;
}

/** Advises only on a load that sends one URL, because a flow has its own ways to log in. */
function adviseOnCredentials(load: string, { configuration, routes }: Circumstances): string[] {
  type Loads = Partial<Record<string, { readonly workload?: { readonly headers?: object } }>>;
  if (!showFixedRequests({ routes }).has(load)) return [];
  const workload = (configuration['loads'] as Loads)[load]?.workload;
  const sent = Object.keys(workload?.headers ?? {}).find((name) => CREDENTIAL_HEADER.test(name));
  return sent === undefined
    ? ['send a valid token or cookie with -H, such as in the header Authorization']
    : [`check the credentials in the header ${sent} (-H)`];
}

/** Blames a refused connection on a member whose process ended, or on a fault. Undefined if neither explains it. */
function whyNotListening({ phases }: FailureRow, { faults, casualties = [] }: Circumstances): string | undefined {
  const [[fault, ...others], [memberFailure]] = [faults, casualties];
  if (memberFailure !== undefined) return `nothing listened there, and ${memberFailure.member} had ended`;
  if (fault === undefined || phases.has('warmup') || phases.has('baseline')) return undefined;
  return `nothing listened there during or after ${others.length === 0 ? `the ${fault.kind} of ${fault.target}` : 'a fault'}`;
}

/** Returns a load's own timeout in milliseconds. Undefined if the result does not store one. */
function timeoutOf(load: string, { loads }: ScenarioResult['configuration']): number | undefined {
  type Loads = Partial<Record<string, { readonly workload?: { readonly timeoutMs?: number } }>>;
  return (loads as Loads | undefined)?.[load]?.workload?.timeoutMs;
}

/** Whether a load's HTTP requests go through a proxy, so that it connects to the proxy and not to the service. */
function usesProxy(load: string, { configuration: { loads, clients }, stepFailures = [] }: Circumstances): boolean {
  type Options = { readonly proxy?: string } | undefined;
  const workload = (loads as Partial<Record<string, { readonly workload?: Options }>> | undefined)?.[load]?.workload;
  const isFlow = stepFailures.some((each) => each.load === load);
  return (isFlow ? (clients as { readonly http?: Options } | undefined)?.http : workload)?.proxy !== undefined;
}

/** Describes a load's most frequent error, such as 'ECONNREFUSED: connect ECONNREFUSED 127.0.0.1:3000'. */
export function mostFrequentFailure(scenario: Parameters<typeof failureRows>[0], load: string): string | undefined {
  const first = failureRows(scenario).find((row) => row.load === load);
  return first?.sample === undefined ? first?.code : `${first.code}: ${first.sample}`;
}

export function phasesOfFailures(rows: readonly FailureRow[]): Phase[] {
  return PHASES.filter((phase) => rows.some(({ phases }) => phases.has(phase)));
}

/** Groups rows by load. The load with the most failures comes first. */
function grouped(failures: readonly Failure[]): FailureRow[] {
  const rows = Map.groupBy(failures, ({ load, outcome, code }) => JSON.stringify([load, outcome, code]));
  const perLoad = sums(failures, ({ load }) => load);
  return [...rows.values()]
    .flatMap((same) => (same[0] === undefined ? [] : [rowOf(same[0], same)]))
    .sort((a, b) => {
      const [first, second] = [perLoad.get(a.load) ?? 0, perLoad.get(b.load) ?? 0];
      return second - first || (a.load < b.load ? -1 : a.load > b.load ? 1 : b.count - a.count);
    });
}

function rowOf({ load, code, outcome }: Failure, same: readonly Failure[]) {
  const messages = sums(same, ({ message }) => message);
  // Results keep only a few distinct messages for each code. A failure without a message means that this limit was reached.
  const isCut = messages.delete(undefined);
  const [first, ...others] = [...messages].sort(([, a], [, b]) => b - a).map(([message]) => message);
  const stack = same.find(({ message, stack: of }) => message === first && of !== undefined)?.stack;
  const more = others.length === 0 ? '' : ` (and ${isCut ? 'at least ' : ''}${plural(others.length, 'other message')})`;
  return {
    load,
    code,
    outcome,
    count: sum(same, ({ count }) => count),
    phases: sums(same, ({ phase }) => phase),
    ...(first !== undefined && { sample: `${first}${more}` }),
    ...(stack !== undefined && { stack }),
  };
}

function sums<K>(failures: readonly Failure[], keyOf: (failure: Failure) => K): Map<K, number> {
  const counts = new Map<K, number>();
  for (const failure of failures) counts.set(keyOf(failure), (counts.get(keyOf(failure)) ?? 0) + failure.count);
  return counts;
}
