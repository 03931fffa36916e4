// Notes below the table of where the time went: calls for each request, failed calls and exceptions.

import type { RecordedException } from '../../../result/parts/path-details.ts';
import type { CriticalPath, PathShare } from '../../../result/schema.ts';
import { formatCount, formatLatency } from '../../../../runtime/numbers.ts';

const MIN_SHARE = 0.1;
const MANY_CALLS = 2;
/** Maximum number of notes on parts. The same limit applies to exceptions. */
const MAX_NOTES = 4;

/**
 * Returns notes on the parts of the breakdown. A part gets a note if its calls failed. It also gets one if it takes much time,
 * and is a statement or is called repeatedly.
 */
export function pathNotes(paths: readonly Pick<CriticalPath, 'shares' | 'exceptions'>[]): string[] {
  const noted = paths.flatMap(({ shares }) => shares.filter(isNoted)).toSorted((a, b) => b.share - a.share);
  const calls = [...Map.groupBy(noted, ({ part }) => part)].map(([part, [most]]) => `${part}: ${callWords(most ?? {})}`);
  return [...calls.slice(0, MAX_NOTES), ...exceptionNotes(paths)];
}

function isNoted({ kind, caller, share, calls = 0, failedCalls }: PathShare): boolean {
  // Note failed calls, except when the call is the load's own request. That failure is already in the list of errors.
  if (failedCalls !== undefined && (kind !== 'own' || caller !== undefined)) return true;
  return share >= MIN_SHARE && (calls >= MANY_CALLS || kind === 'statement');
}

/**
 * Describes a part's calls, such as '61 calls for each request, 1.2ms each, 2 of them failed'. Empty for a part without calls.
 */
export function callWords({ calls, callMs, failedCalls }: Pick<PathShare, 'calls' | 'callMs' | 'failedCalls'>): string {
  if (calls === undefined) return '';
  const mean = (count: number): string => (count < 10 ? String(Number(count.toPrecision(2))) : formatCount(Math.round(count)));
  return [
    `${mean(calls)} ${mean(calls) === '1' ? 'call' : 'calls'} for each request`,
    ...(callMs === undefined ? [] : [`${formatLatency(callMs)} each`]),
    ...(failedCalls === undefined ? [] : [failedCalls === calls ? 'all failed' : `${mean(failedCalls)} of them failed`]),
  ].join(', ');
}

/** Describes exceptions, such as 'api: GET /orders recorded TypeError: x is undefined, at list (orders.js:7:3)'. */
function exceptionNotes(paths: readonly Pick<CriticalPath, 'exceptions'>[]): string[] {
  const words = ({ part, type, message, at }: RecordedException): string =>
    `${part} recorded ${[type, message].filter(Boolean).join(': ') || 'an exception'}${at === undefined ? '' : `, at ${at}`}`;
  return [...new Set(paths.flatMap(({ exceptions = [] }) => exceptions.map(words)))].slice(0, MAX_NOTES);
}
