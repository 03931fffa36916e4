// Makes the ledger of an API that gets ten requests a second, and of its worker.

import type { CallReport, ObservedCall } from '../../../links/call-report.ts';
import { Ledger } from '../ledger.ts';
import { ServiceRoles } from '../service-roles.ts';

/** Returns the calls of a job, as changes to `INSERT`. By default they end 50 ms after the request was sent. */
export type Job = (number: number) => Partial<ObservedCall>[];

export const INSERT: ObservedCall = {
  from: 'worker',
  to: 'db',
  protocol: 'postgresql',
  kind: 'statement',
  name: 'INSERT INTO receipts (id) VALUES (?)',
  startMs: 0,
  endMs: 0,
  affectedRows: 1,
  requestBytes: 100,
  responseBytes: 10,
  connection: 1,
};

export function createReport(calls: readonly ObservedCall[]): CallReport {
  const edges = ['api', 'worker'].map((from) => ({ from, to: 'queue', connectionsOpened: 0, connectionsOpen: 1, unread: [] }));
  return { calls, edges, totals: [], connections: [], busyShare: 0 };
}

export function playJobs(job: Job, { routes = ['POST /orders'], count = 40, failed = 0 } = {}): Ledger {
  const ledger = new Ledger(new ServiceRoles((member) => member), 0);
  for (let number = 0; number < count; number++) {
    const [fromMs, outcome] = [100 * number, number < failed ? 'failed' : 'ok'] as const;
    for (const name of routes)
      ledger.addRequest({ load: 'users', operation: name, name, fromMs, toMs: fromMs + 10, outcome }, 0, () => 'api');
    ledger.addReport(createReport(job(number).map((call) => ({ ...INSERT, endMs: fromMs + 50, ...call }))), fromMs);
  }
  return ledger;
}
