// Makes the ledger of an API and its worker from the times of requests and calls.

import type { ObservedCall } from '../../../links/call-report.ts';
import { requestAt } from '../../calls/testing/builders.ts';
import { Ledger } from '../ledger.ts';
import { ServiceRoles } from '../service-roles.ts';
import { createReport, INSERT } from './jobs.ts';

/** The times of the successful requests, by route. */
export type RequestTimes = Readonly<Record<string, readonly number[]>>;

export function writesAt(endsMs: readonly number[], more: Partial<ObservedCall> = {}): ObservedCall[] {
  return endsMs.map((endMs) => ({ ...INSERT, startMs: endMs - 1, endMs, ...more }));
}

/** Each request takes 10 ms. */
export function makeLedger(requests: RequestTimes, calls: readonly ObservedCall[] = []): Ledger {
  const ledger = new Ledger(new ServiceRoles(String), 0);
  for (const [name, times] of Object.entries(requests))
    for (const fromMs of times) ledger.addRequest(requestAt(fromMs, fromMs + 10, { name }), 0, () => 'api');
  ledger.addReport(createReport(calls), 0);
  return ledger;
}
