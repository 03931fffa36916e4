// Finds what the links and the logs say about a row's caller: the call in which it waited, and its own error.

import { formatDuration } from '../../../../runtime/duration.ts';
import { shortenStatement } from '../../../../telemetry/statement-names.ts';
import { quoteLoggedError } from '../../../observe/logs/logged-error.ts';
import type { RunEvidence } from '../run-evidence.ts';
import { membersOf } from '../traffic.ts';

const MAX_CALLS = 2;
const MIN_WAIT_MS = 1_000;

/** Names the calls that waited longest on the row's link. They may belong to any operation. */
export function describeWaitingCalls({ row: { from, to }, result }: RunEvidence): string[] {
  const calls = (result.calls?.byName ?? [])
    .filter((call) => call.from === from && call.to === to && call.role !== 'wait' && call.maxMs >= MIN_WAIT_MS)
    .toSorted((a, b) => b.maxMs - a.maxMs)
    .slice(0, MAX_CALLS)
    .map(({ name, maxMs }) => `${formatDuration(maxMs)} for \`${shortenStatement(name).replaceAll('`', '')}\``);
  return calls.length === 0 ? [] : [`\`${from}\` waited up to ${calls.join(', and ')}`];
}

/**
 * Quotes the caller's most relevant error among those that began with the failure.
 * @param sinceMs time after which it must still have been logged
 */
export function describeLoggedError({ row, result, members, fault }: RunEvidence, sinceMs: number): string[] {
  const callers = [row.from, ...membersOf(row.from, members)];
  const candidates = (result.logPatterns ?? []).filter(
    ({ member, firstMs, lastMs }) => callers.includes(member) && firstMs >= fault.startMs - 1 && lastMs >= sinceMs,
  );
  return quoteLoggedError(candidates);
}
