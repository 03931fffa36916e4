// Runs the scenario's own check of a response.

import { inspect } from 'node:util';
import { errorMessage } from '../../../runtime/error-message.ts';
import { peek } from '../../../runtime/peek.ts';
import type { Answer } from '../operation.ts';
import { CHECK_FAILED } from '../../result/evidence.ts';
import type { HttpWorkload } from './inputs.ts';
import { type JudgedRequest, unanswered } from './answer.ts';
import { decodeBodyText } from './decoding.ts';

export interface ReceivedAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  /** The body after decompression. */
  readonly body: Buffer;
  /** The body as it was sent, if that differs. */
  readonly compressed: Buffer | undefined;
}

export type HttpCheck = (request: JudgedRequest, received: ReceivedAnswer, done: (answer: Answer) => void) => void;

export function httpCheck(check: NonNullable<HttpWorkload['check']>): HttpCheck {
  const run: HttpCheck = (request, received, done) => {
    const { status, headers, body, compressed } = received;
    // Report a failed check as "sent", because the server processed the request even if its response is wrong.
    const wrong = (message: string) => done(unanswered(request, CHECK_FAILED, true, message));
    const judge = (verdict: unknown) => {
      const problem = findCheckProblem(verdict);
      if (problem === undefined) done({ outcome: 'ok' });
      else wrong(problem);
    };
    const threw = (error: unknown) => {
      // A zlib error means that the check expects compressed bytes and tried to decompress them itself. So run the check again
      // with the compressed body.
      if (compressed !== undefined && isOfZlib(error))
        run(request, { ...received, body: compressed, compressed: undefined }, done);
      else wrong(errorMessage(error));
    };
    try {
      const verdict = check({ status, headers, body, json: () => JSON.parse(decodeBodyText(body, headers)) as unknown });
      if (isThenable(verdict)) Promise.resolve(verdict).then(judge, threw);
      else judge(verdict);
    } catch (error) {
      threw(error);
    }
  };
  return run;
}

/** Whether node:zlib refused its input as gzip, deflate, brotli or zstd. */
function isOfZlib(error: unknown): boolean {
  return error instanceof Error && /^(Z_|ERR__ERROR_|ZSTD_)/.test(String((error as NodeJS.ErrnoException).code));
}

/**
 * Returns the problem that a check reports, if any. Returned errors count like thrown ones. Every falsy value is a problem,
 * except undefined. A check that only makes assertions returns undefined.
 */
export function findCheckProblem(verdict: unknown): string | undefined {
  if (verdict === undefined) return undefined;
  if (!verdict) return `the check returned ${inspect(verdict)}`;
  return typeof verdict === 'string' || verdict instanceof Error ? errorMessage(verdict) : judgeConditions(verdict);
}

/**
 * Judges an object or a list of conditions that a check returned, one by one. As a whole, such a value would always count as
 * true. Returns the problem, if any.
 */
function judgeConditions(verdict: unknown): string | undefined {
  const isCollection = Array.isArray(verdict) || Object.getPrototypeOf(verdict) === Object.prototype;
  const conditions: [string, unknown][] = isCollection
    ? Object.keys(verdict as object).map((name) => [name, peek(verdict, name)])
    : [];
  const isUnevaluated = ([, each]: [string, unknown]): boolean => typeof each === 'function' || isThenable(each);
  // Treat the value as conditions only if all its fields look like conditions. Assertion libraries return objects that mix
  // functions with other fields, and those objects are not a mistake.
  if (conditions.some(isUnevaluated) && conditions.every((each) => isUnevaluated(each) || typeof each[1] === 'boolean'))
    return 'the check returned a condition that was not evaluated: return true or false';
  if (!conditions.every(([, each]) => typeof each === 'boolean')) return undefined;
  const failed = conditions.filter(([, holds]) => holds === false).map(([name]) => `'${name}'`);
  return failed.length === 0 ? undefined : `the check returned false for ${failed.join(', ')}`;
}

export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof peek(value, 'then') === 'function';
}
