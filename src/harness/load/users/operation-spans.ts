// Builds spans from the recorded times of an operation: the operation's own span and, if the operation is a single request, the
// request's span. All other spans are measured where they happen.

import { drawRequest, type RequestSpan } from '../../workloads/request-span.ts';
import type { Span, SpanEvent } from '../../../telemetry/span.ts';
import { Drawing } from '../../../telemetry/tracer.ts';
import type { Phase } from '../../result/schema.ts';
import type { Ended } from '../statistics/ended.ts';
import { requestSpanIdOf, rootSpanIdOf } from './operation-ids.ts';

export interface MetFault {
  readonly kind: string;
  readonly target: string;
  /** Milliseconds from the start of the scenario. `endMs` is undefined while the fault lasts. */
  readonly startMs: number;
  readonly endMs?: number | undefined;
}

export interface OperationSurroundings {
  readonly run: string;
  readonly scenario: string;
  /** Start of the scenario, in milliseconds since the Unix epoch. */
  readonly startedWallMs: number;
  readonly phase: Phase;
  /** Faults that began before the operation ended, in order. */
  readonly faults: readonly MetFault[];
  /** Describes the request's span. Set only if the operation is a single request to the system. */
  readonly requestSpan?: RequestSpan | undefined;
  /** The network's round trip in milliseconds, if it was measured. */
  readonly roundTripMs?: number | undefined;
}

export type TracedOperation = Pick<
  Ended,
  'load' | 'operation' | 'outcome' | 'code' | 'scheduledMs' | 'sentMs' | 'atMs' | 'pausedMs' | 'exchange'
>;

export function operationSpans(
  traceId: string,
  operation: TracedOperation,
  surroundings: OperationSurroundings,
): readonly Span[] {
  const { load, operation: name, outcome, code, scheduledMs, sentMs, atMs, pausedMs = 0, exchange } = operation;
  const { run, scenario, startedWallMs, phase, faults, requestSpan, roundTripMs } = surroundings;
  const fromMs = scheduledMs - pausedMs;
  const met = faults.filter(({ startMs, endMs = Infinity }) => startMs < atMs && endMs > fromMs);
  const error = outcome === 'ok' ? undefined : (code ?? 'unknown');
  const drawing = new Drawing({ traceId, random: true });
  const root = drawing.add('load.operation', undefined, {
    name: `${name} ${load}`,
    spanId: rootSpanIdOf(traceId),
    startMs: startedWallMs + fromMs,
    endMs: startedWallMs + atMs,
    attributes: {
      'windtunnel.run': run,
      'windtunnel.scenario': scenario,
      'windtunnel.load': load,
      'windtunnel.operation': name,
      'windtunnel.phase': phase,
      'windtunnel.fault': met.length === 0 ? undefined : met.map(({ kind, target }) => `${kind} ${target}`).join(', '),
      'windtunnel.outcome': outcome,
      'windtunnel.late_ms': requestSpan === undefined ? sentMs - scheduledMs : undefined,
      'windtunnel.paused_ms': pausedMs > 0 ? pausedMs : undefined,
    },
    events: met.flatMap((fault) => eventsOf(fault, fromMs, atMs, startedWallMs)),
    error,
  });
  // Build a request span only if the request may have been sent. A definite failure without network measurements was never sent.
  if (requestSpan !== undefined && (exchange !== undefined || outcome === 'info')) {
    const [startMs, endMs] = [startedWallMs + sentMs - (exchange?.waitMs ?? 0), startedWallMs + atMs];
    drawRequest(drawing, root, requestSpan, { spanId: requestSpanIdOf(traceId), startMs, endMs, error, exchange, roundTripMs });
  }
  return drawing.spans;
}

function eventsOf({ kind, target, startMs, endMs }: MetFault, fromMs: number, toMs: number, startedWallMs: number): SpanEvent[] {
  const attributes = { 'windtunnel.fault': `${kind} ${target}` };
  return [
    { name: 'fault begins', atMs: startMs },
    { name: 'fault ends', atMs: endMs ?? Infinity },
  ]
    .filter(({ atMs }) => atMs >= fromMs && atMs <= toMs)
    .map(({ name, atMs }) => ({ name, timeMs: startedWallMs + atMs, attributes }));
}
