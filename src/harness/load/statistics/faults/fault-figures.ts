// Computes the impact of each fault on the load, at the end of the run or so far.

import type { RoleChange } from '../../../result/schema.ts';
import type { FaultMetric } from '../../../scenario/thresholds.ts';
import type { FaultSpan } from './fault-spans.ts';
import type { RecoveryTime } from './p99-recovery.ts';
import type { Recorder } from '../recorder.ts';
import type { Wait } from './success-times.ts';
import { UNAVAILABLE_GAP_MS } from './availability.ts';

/** A duration that measures a fault's impact, in milliseconds. While `isFinal` is false, it may still grow. */
export interface Figure {
  readonly ms: number;
  readonly isFinal: boolean;
}

export interface FaultFigures {
  readonly span: FaultSpan;
  /** End of the period in which the fault's impact is measured: the end of its recovery phase, or of the run. */
  readonly windowEndMs: number;
  /** Whether another fault or its recovery overlapped with this one. */
  readonly overlaps: boolean;
  /** The figures, by the names that thresholds use. A figure is absent if there is nothing to measure. */
  readonly figures: Readonly<Partial<Record<FaultMetric, Figure>>>;
  /** Time until response times were normal again. Undefined until the fault has ended. */
  readonly recovery: RecoveryTime | undefined;
}

export type FigureSource = Pick<Recorder, 'faults' | 'writes' | 'hasWrites' | 'availability' | 'recovery'>;

/** A member became the leader. `atMs` counts from the start of the scenario. */
export type Election = Pick<RoleChange, 'node' | 'atMs'>;

type Window = Pick<FaultFigures, 'span' | 'windowEndMs'>;

export function faultFigures(source: FigureSource, elections: readonly Election[], untilMs: number): FaultFigures[] {
  const spans = source.faults.all();
  const windows = spans.map((span) => ({ span, windowEndMs: Math.max(span.startMs, source.faults.windowEndOf(span, untilMs)) }));
  return windows.map(({ span, windowEndMs }) => {
    const recovery = recoveryOf(span, spans, source, untilMs);
    const { startMs } = span;
    const wait = waitForWrite(span, source, untilMs);
    const electedMs = elections.find((election) => isCauseOf(election, { span, windowEndMs }, windows))?.atMs;
    return {
      span,
      windowEndMs,
      overlaps: windows.some((other) => other.span !== span && other.span.startMs < windowEndMs && startMs < other.windowEndMs),
      recovery,
      figures: {
        ...(electedMs !== undefined && { election: final(electedMs - effectBefore(electedMs, span, wait)) }),
        ...(source.hasWrites && {
          first_write: { ms: wait.ms, isFinal: wait.isFinal },
          write_gap: final(source.writes.longestGap(startMs, windowEndMs)),
        }),
        unavailable: final(source.availability.unavailable(startMs, windowEndMs, UNAVAILABLE_GAP_MS)),
        ...recoveredFigure(recovery),
      },
    };
  });
}

/**
 * Whether the fault caused the election: the fault removed the leader of the elected member's service, and no other fault
 * explains the election better.
 */
function isCauseOf({ node, atMs }: Election, own: Window, all: readonly Window[]): boolean {
  const mayBe = ({ span, windowEndMs }: Window) =>
    atMs >= span.startMs && atMs <= windowEndMs && span.threat?.successors.includes(node) === true;
  const follows = (a: FaultSpan, b: FaultSpan) => a.startMs >= (b.endMs ?? Infinity);
  const isBetter = ({ span }: Window) =>
    follows(span, own.span) || (!follows(own.span, span) && (span.threat?.force ?? 0) > (own.span.threat?.force ?? 0));
  return mayBe(own) && !all.some((other) => other.span !== own.span && mayBe(other) && isBetter(other));
}

/**
 * Returns the wait for the first successful write that was sent after the fault took effect. Earlier writes do not show how the
 * system copes. Injecting a fault may take seconds, and the instant of its effect is unknown: early for a kill, late for a packet
 * rule. So the wait is measured from every instant of the injection, and the longest wait is used. That hides no outage, and
 * leaves out the time in which the fault was only being prepared.
 */
function waitForWrite({ startMs, carriedOutMs }: FaultSpan, { writes }: FigureSource, untilMs: number): Wait & Figure {
  return {
    ...writes.longestWait(startMs, carriedOutMs ?? untilMs, untilMs),
    isFinal: carriedOutMs !== undefined && writes.firstSentAfter(carriedOutMs) !== undefined,
  };
}

/**
 * Returns when the fault took effect, which is the instant from which the election is timed. If a long outage of writes began
 * before the election, the result is the start of that outage. Otherwise it is the start of the fault.
 */
function effectBefore(electedMs: number, { startMs }: FaultSpan, { sinceMs, ms }: Wait): number {
  return ms > UNAVAILABLE_GAP_MS && sinceMs <= electedMs ? sinceMs : startMs;
}

/**
 * Returns how long response times took to recover. It searches only until the next fault, which could explain any later slowness.
 */
function recoveryOf(
  { endMs }: FaultSpan,
  spans: readonly FaultSpan[],
  { recovery }: FigureSource,
  untilMs: number,
): RecoveryTime | undefined {
  if (endMs === undefined) return undefined;
  const nextMs = Math.min(untilMs, ...spans.map(({ startMs }) => startMs).filter((startMs) => startMs >= endMs));
  return recovery.after(endMs, nextMs);
}

function recoveredFigure(recovery: RecoveryTime | undefined) {
  if (recovery === undefined || recovery.kind === 'unknown') return {};
  return { recovered: recovery.kind === 'recovered' ? final(recovery.afterMs) : { ms: recovery.atLeastMs, isFinal: false } };
}

function final(ms: number): Figure {
  return { ms, isFinal: true };
}
