// Joins the reports of the links' processes, on the clock of the run.

import type { Clock } from '../../../../runtime/clock.ts';
import { WholeStatements } from '../../../../telemetry/statement-names.ts';
import type { CallReport, CallSource, ReportOrder } from '../../call-report.ts';
import { type PackedReport, unpackReport } from './packed-report.ts';

/** @param processes a function for each process of links that takes its report. No two of them may carry the same edge. */
export function createCallSource(
  clock: Clock,
  processes: readonly ((order: ReportOrder) => Promise<PackedReport>)[],
): CallSource {
  // Single calls are kept for long, and would otherwise hold a copy of their name from each report.
  const statements = new WholeStatements();
  const takers = processes.map((take) => {
    let offsetMs = 0;
    return async (order: ReportOrder): Promise<CallReport> => {
      const askedMs = clock.wallTime();
      const packed = await take(order);
      // An engine's machine may have another time. A report is made between its request and its arrival, which bounds the offset.
      offsetMs = Math.min(Math.max(offsetMs, askedMs - packed.nowMs), clock.wallTime() - packed.nowMs);
      const totals = packed.totals.map((each) =>
        each.kind === 'statement' ? { ...each, name: statements.keep(each.name) } : each,
      );
      return unpackReport({ ...packed, totals }, offsetMs);
    };
  });
  return { take: async (order = {}) => mergeReports(await Promise.all(takers.map((take) => take(order)))) };
}

export function mergeReports(reports: readonly CallReport[]): CallReport {
  const truncations = reports.flatMap(({ truncatedFromMs }) => truncatedFromMs ?? []);
  return {
    totals: reports.flatMap(({ totals }) => totals),
    edges: reports.flatMap(({ edges }) => edges),
    calls: reports.flatMap(({ calls }) => calls).sort((a, b) => a.endMs - b.endMs),
    connections: reports.flatMap(({ connections }) => connections),
    unreadTraffic: reports.flatMap(({ unreadTraffic = [] }) => unreadTraffic),
    plans: reports.flatMap(({ plans = [] }) => plans),
    waitingPlans: reports.flatMap(({ waitingPlans = [] }) => waitingPlans),
    busyShare: Math.max(0, ...reports.map(({ busyShare }) => busyShare)),
    ...(truncations.length > 0 && { truncatedFromMs: Math.min(...truncations) }),
  };
}
