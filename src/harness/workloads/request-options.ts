// Options of http and grpc workloads.

import { didYouMean } from '../../runtime/did-you-mean.ts';
import { aFunction, duration, integer, text } from '../options/options.ts';

const MAX_CONNECTIONS = 10_000;

/** Option of http and function workloads. */
export const maxAnswerBytes = integer(1, 2 ** 32).optional();

export const requestOptions = {
  service: text('the name of a service').optional(),
  check: aFunction().optional(),
  timeout: duration({ zero: 'refused' }).optional(),
  connections: integer(1, MAX_CONNECTIONS).optional(),
};

/** Reports an unknown `service`. `services` are the names that the system has. */
export function serviceProblems(path: string, given: string | undefined, services: readonly string[]): string[] {
  if (given === undefined || services.includes(given)) return [];
  const there = services.length === 0 ? 'left out: the system names no services' : `one of ${services.join(', ')}`;
  return [`${path}.service must be ${there}, not '${given}'${didYouMean(given, services)}`];
}
