// Options and error codes of workloads that send requests.

import { deferred } from '../../runtime/deferred.ts';
import { didYouMean } from '../../runtime/did-you-mean.ts';
import { aFunction, duration, integer, text } from '../options/options.ts';
import { CHECK_FAILED } from '../result/evidence.ts';

const MAX_CONNECTIONS = 10_000;

/** Schema of the size limit for a response, an option of the http, grpc and function workloads. */
export const maxAnswerBytes = integer(1, 2 ** 32).optional();

export const requestOptions = deferred(() => ({
  service: text('the name of a service').optional(),
  check: aFunction().optional(),
  timeout: duration({ zero: 'refused' }).optional(),
  connections: integer(1, MAX_CONNECTIONS).optional(),
}));

/** Error code if the scenario's function returned no valid request. */
export const REQUEST_FAILED = 'REQUEST_FAILED';

/** Codes of the errors that the functions `check` and `request` cause. */
export function codesOfFunctions({ isChecked }: { readonly isChecked?: boolean | undefined }): string[] {
  return [...(isChecked === true ? [CHECK_FAILED] : []), REQUEST_FAILED];
}

/** Reports an unknown `service`. `services` are the names that the system has. */
export function serviceProblems(path: string, given: string | undefined, services: readonly string[]): string[] {
  if (given === undefined || services.includes(given)) return [];
  const there = services.length === 0 ? 'left out, because the system has no named services' : `one of ${services.join(', ')}`;
  return [`${path}.service must be ${there}, not '${given}'${didYouMean(given, services)}`];
}
