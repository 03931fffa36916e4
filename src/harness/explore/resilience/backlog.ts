// Tells requests that queue during a failure from requests that each wait for a timeout. Both succeed in the end.

import { within } from './call-lists.ts';
import { tookMs } from './operations.ts';
import type { ObservedOperation, RunEvidence } from './run-evidence.ts';

/** The first requests of a failure meet no queue, so they show the time that the failure itself costs. */
const FIRST_CALLS = 3;
const MIN_CALLS = 10;
const MIN_WAIT_MS = 1_000;
const MAX_SERVED_SHARE = 0.6;

/** Returns the requests that were sent and served during the failure, if far more should have been served. */
export function findBacklog(
  { during }: ObservedOperation,
  { fault }: RunEvidence,
): { readonly served: number; readonly sent: number } | undefined {
  const sent = within(during, [fault.startMs, fault.endMs]);
  const served = sent.filter(({ endMs }) => endMs < fault.endMs).length;
  const due = within(sent, [fault.startMs, fault.endMs - tookMs(sent.slice(0, FIRST_CALLS), 0.5)]).length;
  const isBehind = due >= MIN_CALLS && served < MAX_SERVED_SHARE * due && tookMs(sent, 0.5) >= MIN_WAIT_MS;
  return isBehind && served >= FIRST_CALLS ? { served, sent: sent.length } : undefined;
}
