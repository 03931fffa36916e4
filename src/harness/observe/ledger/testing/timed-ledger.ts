// Makes the ledger of an API and its worker from the times of requests and calls.

import type { ObservedCall } from '../../../links/call-report.ts';
import { requestAt } from '../../calls/testing/builders.ts';
import { CallAccount, digestOf } from '../call-account.ts';
import { CountSeries } from '../count-series.ts';
import { createEffect } from '../learn-effects.ts';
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

export function seriesOf(times: readonly number[], amount = 1): CountSeries {
  const series = new CountSeries();
  for (const ms of times) series.add(ms, amount);
  return series;
}

export function causeOf(name: string, times = 1) {
  return { id: digestOf(`web\n${name}`), load: 'web', name, times };
}

/** Makes the effect of one such write for each request of `POST /a`. */
export function effectOf(call: Partial<ObservedCall> = {}, more = {}) {
  return {
    ...createEffect(new CallAccount({ ...INSERT, ...call }), 'rows', [50]),
    maxBytes: 100,
    causes: [causeOf('POST /a')],
    ...more,
  };
}
