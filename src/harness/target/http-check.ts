// Runs the scenario's own check of an answer.

import { errorMessage } from '../../runtime/error-message.ts';
import type { Answer } from '../load/operation.ts';
import { CHECK_FAILED } from '../result/evidence.ts';
import type { HttpWorkload } from '../scenario/workloads.ts';
import { type JudgedRequest, unanswered } from './http-answer.ts';

export interface ReceivedAnswer {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  readonly body: Buffer;
}

export type HttpCheck = (request: JudgedRequest, received: ReceivedAnswer, done: (answer: Answer) => void) => void;

export function httpCheck(check: NonNullable<HttpWorkload['check']>): HttpCheck {
  return (request, received, done) => {
    // The request was processed, even if its answer is wrong.
    const wrong = (message: string) => done(unanswered(request, CHECK_FAILED, true, message));
    const judge = (verdict: unknown) => {
      const complaint = complaintOf(verdict);
      if (complaint === undefined) done({ outcome: 'ok' });
      else wrong(complaint);
    };
    try {
      const verdict = check({ ...received, json: () => JSON.parse(received.body.toString()) as unknown });
      if (isThenable(verdict)) Promise.resolve(verdict).then(judge, (error: unknown) => wrong(errorMessage(error)));
      else judge(verdict);
    } catch (error) {
      wrong(errorMessage(error));
    }
  };
}

/** The problem that a check reports, if any. Returned errors count like thrown ones. */
export function complaintOf(verdict: unknown): string | undefined {
  if (verdict === false) return 'the check returned false';
  return typeof verdict === 'string' || verdict instanceof Error ? errorMessage(verdict) : undefined;
}

export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof value === 'object' && value !== null && 'then' in value && typeof value.then === 'function';
}
