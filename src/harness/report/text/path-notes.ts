// What a breakdown says besides its shares: calls for each request, failed calls and exceptions.

import type { RecordedException } from '../../result/path-details.ts';
import type { CriticalPath, PathShare } from '../../result/schema.ts';
import { formatCount, formatLatency } from '../../../runtime/numbers.ts';

const MIN_SHARE = 0.1;
const MANY_CALLS = 2;
/** Limit for parts, and for exceptions. */
const MAX_NOTES = 4;

/** Names in full the parts that are called often, fail, or are statements of some weight. */
export function pathNotes(paths: readonly Pick<CriticalPath, 'shares' | 'exceptions'>[]): string[] {
  const noted = paths.flatMap(({ shares }) => shares.filter(isNoted)).toSorted((a, b) => b.share - a.share);
  const calls = [...Map.groupBy(noted, ({ part }) => part)].map(([part, [most]]) => `${part}: ${callWords(most ?? {})}`);
  return [...calls.slice(0, MAX_NOTES), ...exceptionNotes(paths)];
}

function isNoted({ kind, caller, share, calls = 0, failedCalls }: PathShare): boolean {
  // That the load's own request failed is no news.
  if (failedCalls !== undefined && (kind !== 'own' || caller !== undefined)) return true;
  return share >= MIN_SHARE && (calls >= MANY_CALLS || kind === 'statement');
}

/** Such as '61 calls for each request, 1.2ms each, 2 of them failed'. Empty for a part without calls. */
export function callWords({ calls, callMs, failedCalls }: Pick<PathShare, 'calls' | 'callMs' | 'failedCalls'>): string {
  if (calls === undefined) return '';
  const mean = (count: number): string => (count < 10 ? String(Number(count.toPrecision(2))) : formatCount(Math.round(count)));
  return [
    `${mean(calls)} ${mean(calls) === '1' ? 'call' : 'calls'} for each request`,
    ...(callMs === undefined ? [] : [`${formatLatency(callMs)} each`]),
    ...(failedCalls === undefined ? [] : [failedCalls === calls ? 'all failed' : `${mean(failedCalls)} of them failed`]),
  ].join(', ');
}

/** Such as 'api: GET /orders recorded TypeError: x is undefined, at list (orders.js:7:3)'. */
function exceptionNotes(paths: readonly Pick<CriticalPath, 'exceptions'>[]): string[] {
  const words = ({ part, type, message, at }: RecordedException): string =>
    `${part} recorded ${[type, message].filter(Boolean).join(': ') || 'an exception'}${at === undefined ? '' : `, at ${at}`}`;
  return [...new Set(paths.flatMap(({ exceptions = [] }) => exceptions.map(words)))].slice(0, MAX_NOTES);
}
