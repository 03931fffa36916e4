// Divides a run into phases. The phases depend only on when faults began and ended, so a past phase never changes.

/** Phase names, in the order in which they occur. */
export const PHASE_NAMES = ['warmup', 'baseline', 'fault', 'recovery', 'after'] as const;
export type PhaseName = (typeof PHASE_NAMES)[number];

/** Start and end of a fault, in milliseconds from the start of the scenario. */
export interface FaultInterval {
  readonly startMs: number;
  /** End of the fault. Undefined while it is active. */
  readonly endMs: number | undefined;
}

export interface PhaseInterval {
  readonly phase: PhaseName;
  readonly startMs: number;
  readonly endMs: number;
}

export interface PhaseLengths {
  readonly warmupMs: number;
  /** Duration of `recovery` after the end of a fault. */
  readonly recoveryMs: number;
}

interface Segment {
  readonly phase: PhaseName;
  readonly startMs: number;
}

/**
 * Returns the phases of [0, untilMs), without gaps and without empty phases. The first rule that applies decides: `fault` while
 * any fault lasts, `recovery` for `recoveryMs` after a fault, `warmup` for the first `warmupMs`, `baseline` until the first
 * fault, and otherwise `after`.
 */
export function phasesOf(lengths: PhaseLengths, faults: readonly FaultInterval[], untilMs: number): PhaseInterval[] {
  const segments = segmentsOf(lengths, faults).filter((segment) => segment.startMs < untilMs);
  return segments.map((segment, at) => ({ ...segment, endMs: segments[at + 1]?.startMs ?? untilMs }));
}

/** Returns the phase in which an operation was due, or `fault` if a fault began before the operation ended. */
export function phaseOfOperation(phaseAt: (ms: number) => PhaseName, dueMs: number, endedMs: number): PhaseName {
  const due = phaseAt(dueMs);
  if (due === 'warmup' || due === 'fault') return due;
  const ended = phaseAt(endedMs);
  // If the phase changed during the operation, a fault began in between. The only exception is from `recovery` to `after`.
  return ended === due || (due === 'recovery' && ended === 'after') ? due : 'fault';
}

export class PhaseTracker {
  #lengths: PhaseLengths;
  readonly #faults: { startMs: number; endMs: number | undefined }[] = [];
  #segments: readonly Segment[];

  constructor(lengths: PhaseLengths) {
    this.#lengths = lengths;
    this.#segments = segmentsOf(lengths, []);
  }

  /** End of the warm-up in milliseconds. */
  get warmupMs(): number {
    return this.#lengths.warmupMs;
  }

  /** Extends the warm-up. The warm-up must not have ended yet, because phases that were already reported must not change. */
  extendWarmUp(untilMs: number): void {
    this.#lengths = { ...this.#lengths, warmupMs: untilMs };
    this.#segments = segmentsOf(this.#lengths, this.#faults);
  }

  faultStarted(atMs: number): void {
    this.#faults.push({ startMs: atMs, endMs: undefined });
    this.#segments = segmentsOf(this.#lengths, this.#faults);
  }

  /**
   * Records that a fault has ended. If several faults are active, any of them is marked as ended: the phases are the same either
   * way.
   */
  faultEnded(atMs: number): void {
    const lasting = this.#faults.find((fault) => fault.endMs === undefined);
    if (lasting === undefined) return;
    lasting.endMs = atMs;
    this.#segments = segmentsOf(this.#lengths, this.#faults);
  }

  /** Returns the phase of an instant. An ongoing fault counts as endless. */
  phaseAt(ms: number): PhaseName {
    return (this.#segments[this.#indexAt(ms)] as Segment).phase;
  }

  /** Returns the phase segment that contains `beganMs`. If a fault began by `endedMs`, returns the first such fault's segment. */
  periodOf(beganMs: number, endedMs: number): Segment {
    const first = this.#indexAt(beganMs);
    for (let at = first; (this.#segments[at]?.startMs ?? Infinity) <= endedMs; at++) {
      const segment = this.#segments[at] as Segment;
      if (segment.phase === 'fault') return segment;
    }
    return this.#segments[first] as Segment;
  }

  #indexAt(ms: number): number {
    let at = this.#segments.length - 1;
    while (at > 0 && ms < (this.#segments[at] as Segment).startMs) at--;
    return at;
  }

  /** Returns the phases of [0, untilMs), like `phasesOf`. */
  windows(untilMs: number): PhaseInterval[] {
    return phasesOf(this.#lengths, this.#faults, untilMs);
  }
}

/** Returns each phase with its start time, in order. The first phase starts at 0. */
function segmentsOf({ warmupMs, recoveryMs }: PhaseLengths, faults: readonly FaultInterval[]): Segment[] {
  const firstFaultMs = Math.min(...faults.map((fault) => fault.startMs));
  const phaseAt = (ms: number): PhaseName => {
    if (faults.some(({ startMs, endMs }) => ms >= startMs && (endMs === undefined || ms < endMs))) return 'fault';
    if (faults.some(({ endMs }) => endMs !== undefined && ms >= endMs && ms < endMs + recoveryMs)) return 'recovery';
    if (ms < firstFaultMs) return ms < warmupMs ? 'warmup' : 'baseline';
    return 'after';
  };
  const ends = faults.flatMap(({ endMs }) => (endMs === undefined ? [] : [endMs, endMs + recoveryMs]));
  const boundaries = [warmupMs, ...faults.map((fault) => fault.startMs), ...ends].filter((ms) => ms > 0).sort((a, b) => a - b);
  const segments: Segment[] = [{ phase: phaseAt(0), startMs: 0 }];
  for (const startMs of boundaries) {
    const phase = phaseAt(startMs);
    if (phase !== segments.at(-1)?.phase) segments.push({ phase, startMs });
  }
  return segments;
}
