// Finds the exception that caused failed requests, in their spans or else in the logs.

import { overlapMs } from '../../../../runtime/intervals.ts';
import { sum } from '../../../../runtime/sum.ts';
import { plural } from '../../../../runtime/numbers.ts';
import type { LogPattern } from '../../../result/parts/members.ts';
import type { RecordedException } from '../../../result/parts/path-details.ts';
import { failuresOf } from '../../traces/exceptions.ts';
import type { Detection, Detector, Evidence } from '../detector.ts';
import { failureCount, failureWords, MAX_LISTED, named } from '../format.ts';
import { isReached } from '../reach.ts';
import { MIN_OBSERVATIONS } from '../thresholds.ts';

/** Error codes that say that the server failed, but not why. */
export const SERVER_ERROR = /^(HTTP_5\d\d|(GRPC_)?(INTERNAL|UNKNOWN))$/;

/** Matches the folder part of an absolute path in a stack frame. */
const FOLDERS = /(?<=^|\()(file:\/\/)?\/[^()]*\//;

/** The messages of PostgreSQL, MySQL, SQLite, SQL Server, Oracle and Prisma. 'column "a" of relation "b"' is about a column. */
const MISSING_TABLE = /(?<!of )\b(relation|table) (\S+|or view) does(n't| not) exist|no such table|invalid object name/i;

/** A logged error matches the failed requests if their counts differ by at most this factor. */
const MAX_COUNT_RATIO = 1.25;

export const exception: Detector = {
  kind: 'exception',
  title: 'Error',
  remedy: 'Fix that error, or handle it.',
  duringFaults: true,
  detect(evidence) {
    if (evidence.sample.group !== 'failed') return [];
    const recorded = fromSpans(evidence);
    return recorded.length > 0 ? recorded : fromLogs(evidence);
  },
};

function fromSpans(evidence: Evidence): Detection[] {
  const { requests, code = '' } = evidence.sample;
  // Skip requests that the generator cancelled. An exception in the server may then be the effect of the cancellation, and not
  // the cause of the failure.
  if (/TIMEOUT|DEADLINE|ABORT|CANCEL/.test(code)) return [];
  const all = failuresOf(
    requests.map(({ trace }) => trace),
    evidence.activity.services,
  );
  return all.slice(0, MAX_LISTED).map(({ cause, others }) => {
    const { service, part, at, traces, traceId } = cause;
    const text = quote(cause);
    const whose = traces === requests.length ? '' : `, ${traces} of ${requests.length} traced ones for this reason`;
    return {
      service,
      subject: text.replaceAll(/\d+/g, '0'),
      sentence: `${named(service)} fails with ${named(text)}${at === undefined ? '' : ` at ${named(at.replace(FOLDERS, ''))}`}: ${failureWords(evidence)}${whose}`,
      evidence: [
        `It was recorded in ${named(part)}, in ${traces} of ${plural(requests.length, 'trace')} of these failures.`,
        ...others
          .slice(0, MAX_LISTED)
          .map((each) => `The same request also recorded ${named(quote(each))} in ${named(each.part)}.`),
      ],
      steps: [],
      link: { to: 'trace', traceId },
      ...adviseOnMissingTable(text, evidence),
      explainsFailures: true,
      failedTraces: [traceId],
    };
  });
}

function adviseOnMissingTable(error: string, { result }: Evidence): Pick<Detection, 'remedy'> {
  if (!MISSING_TABLE.test(error)) return {};
  if (result.target !== 'compose-file') return { remedy: 'Run the migrations that create this table before the load begins.' };
  const { file, setup = [] } = result.configuration['system'] as { file?: string | string[]; setup?: unknown[] };
  // An application without a compose file uses the data that the project has.
  const cause = file?.length === 0 ? '' : "The run's database starts empty. ";
  const remedy =
    setup.length > 0
      ? 'Check that the command of --setup creates this table.'
      : "Create the tables with --setup 'SERVICE: COMMAND', where the command runs your migrations.";
  return { remedy: cause + remedy };
}

function quote({ type, message }: Pick<RecordedException, 'type' | 'message'>): string {
  return [type, message].filter((each) => each !== undefined && each !== '').join(': ');
}

/** Finds an error that a member logged about as often as requests failed, or else a missing table. */
function fromLogs(evidence: Evidence): Detection[] {
  const { result, sample } = evidence;
  // With fewer than three failures, the two counts may match by chance.
  if (!SERVER_ERROR.test(sample.code ?? '') || failureCount(evidence) < MIN_OBSERVATIONS) return [];
  const withSameCode = result.failures.filter(({ code }) => code === sample.code);
  const failures = sum(withSameCode, ({ count }) => count);
  const serviceOf = (member: string): string => result.memberResources?.find((each) => each.member === member)?.service ?? member;
  const errors = (result.logPatterns ?? [])
    .filter(({ member, level }) => level === 'error' && isReached(serviceOf(member), evidence.reached))
    .filter(({ firstMs, lastMs }) => overlapMs({ fromMs: firstMs - 1, toMs: lastMs + 1 }, sample.during) > 0);
  const matching = findAsFrequent(errors, failures);
  const best = matching ?? findMissingTable(errors, failures);
  if (best === undefined) return [];
  const { member, pattern, count } = best;
  // Only a matching count ties the error to the requests. A timer may miss a table while they fail for another reason.
  const isCause = matching !== undefined;
  const relation = isCause ? ', about once for each such failure' : ', which differs from the number of failures';
  return [
    {
      service: member,
      metIn: serviceOf(member),
      subject: pattern,
      sentence: `${named(member)} logs ${named(pattern)}${isCause ? ':' : ', which may be why'} ${failureWords(evidence)}`,
      evidence: [`It logged that ${plural(count, 'time')}${relation}. No span recorded an exception.`],
      steps: [],
      link: { to: 'log', member },
      ...adviseOnMissingTable(pattern, evidence),
      explainsFailures: isCause,
      failedTraces: sample.requests.map(({ kept }) => kept.traceId),
    },
  ];
}

function findAsFrequent(errors: readonly LogPattern[], failures: number): LogPattern | undefined {
  const distance = ({ count }: LogPattern): number => Math.abs(Math.log(count / failures));
  return errors.filter((each) => distance(each) <= Math.log(MAX_COUNT_RATIO)).toSorted((a, b) => distance(a) - distance(b))[0];
}

/** Without migrations, no single count matches: each route misses another table, and an error page may ask for further ones. */
function findMissingTable(errors: readonly LogPattern[], failures: number): LogPattern | undefined {
  const missing = errors.filter(({ pattern }) => MISSING_TABLE.test(pattern));
  if (MAX_COUNT_RATIO * sum(missing, ({ count }) => count) < failures) return undefined;
  return missing.toSorted((a, b) => b.count - a.count)[0];
}
