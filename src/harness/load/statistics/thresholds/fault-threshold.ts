// Computes the value of a threshold on the impact of faults.

import { formatDuration } from '../../../../runtime/duration.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { FaultMetric } from '../../../scenario/thresholds.ts';
import { type Aggregation, holds, type ThresholdExpression } from '../../../options/threshold-expression.ts';
import type { FaultFigures } from '../faults/fault-figures.ts';
import type { Observation } from '../figures/operation-figures.ts';

/** The figure of one fault. With `missing`, which says why, `ms` is only a lower bound. */
interface FaultReading {
  readonly ms: number;
  readonly missing?: string;
}

export const NO_SUCH_FAULT = 'no such fault took place. Add the fault to the scenario, or remove this threshold';
const LONGER_LOAD = 'Let the load go on for longer after the fault';

/** Aggregates a figure over the faults. If one is not known, there is a value only if its lower bound breaks the threshold. */
export function observeFaults(
  metric: FaultMetric,
  faults: readonly FaultFigures[],
  expression: ThresholdExpression,
): Observation {
  const readings = faults.flatMap((fault) => readFigure(metric, fault) ?? []);
  if (readings.length === 0)
    return {
      note: faults.length === 0 ? NO_SUCH_FAULT : "no fault caused an election. Use a longer fault with target: 'leader'",
    };
  const observed = combine(readings, expression.aggregation);
  const note = readings.find(({ missing }) => missing !== undefined)?.missing;
  if (note === undefined) return { observed };
  const isBroken = expression.operator.startsWith('<') && !holds(observed, expression);
  return isBroken ? { observed, bound: 'at least', note: 'the system had not come back by then' } : { note };
}

function readFigure(metric: FaultMetric, fault: FaultFigures): FaultReading | undefined {
  const { span, figures, recovery } = fault;
  const figure = figures[metric];
  const name = `the ${span.kind} of ${span.target}`;
  if (metric === 'election') return figure ?? readMissingElection(fault, name);
  if (metric === 'recovered') {
    if (figure?.isFinal === true) return figure;
    if (figure !== undefined)
      return { ms: figure.ms, missing: `p99 was not yet back ${formatDuration(figure.ms)} after ${name}. ${LONGER_LOAD}` };
    const why = recovery?.kind === 'unknown' ? recovery.reason : 'the fault had not ended';
    return { ms: 0, missing: `the recovery from ${name} was not measured: ${why}. Send more load before and after the fault` };
  }
  if (figure === undefined)
    return { ms: 0, missing: 'no load sent a write. Add one, or set the threshold on `unavailable` instead' };
  if (!wasFelt(fault) && (span.operations === 0 || !figure.isFinal))
    return { ms: 0, missing: `no ${metric === 'unavailable' ? 'operation' : 'write'} met ${name}. ${LONGER_LOAD}` };
  if (figure.isFinal) return figure;
  return { ms: figure.ms, missing: `no write had succeeded ${formatDuration(figure.ms)} after ${name} began. ${LONGER_LOAD}` };
}

/** Most faults need no election. One was needed if the fault hit a leader, and no write succeeded until the end of recovery. */
function readMissingElection(fault: FaultFigures, name: string): FaultReading | undefined {
  const { span, figures, windowEndMs, overlaps } = fault;
  const ms = windowEndMs - span.startMs;
  const wait = figures.first_write;
  const stayedDown = wait !== undefined && wasFelt(fault) && (!wait.isFinal || wait.ms >= ms);
  if (overlaps || !stayedDown || (span.threat?.successors.length ?? 0) === 0) return undefined;
  return { ms, missing: `there was no new leader ${formatDuration(ms)} after ${name} began. Raise the option recovery` };
}

/** Whether operations failed or waited. If none did, a missing success says nothing against the system. */
function wasFelt({ span, figures }: FaultFigures): boolean {
  return span.errors > 0 || (figures.unavailable?.ms ?? 0) > 0;
}

function combine(readings: readonly FaultReading[], { kind }: Aggregation): number {
  const values = readings.map(({ ms }) => ms).sort((a, b) => a - b);
  if (kind === 'avg') return sum(values) / values.length;
  return values.at(kind === 'min' ? 0 : kind === 'med' ? (values.length - 1) >> 1 : -1) as number;
}
