// The offset between the monotonic clocks of two machines. The other clock was read between request and response, so the error is
// half of the round trip, and the fastest round trip is the most exact.

export interface ClockOffset {
  /** Milliseconds to add to the local time to get the other machine's time. */
  readonly offsetMs: number;
  /** The true offset differs by at most this much from `offsetMs`. */
  readonly errorMs: number;
}

export interface ClockReading {
  readonly askedMs: number;
  readonly theirMs: number;
  readonly heardMs: number;
}

export function offsetOf({ askedMs, theirMs, heardMs }: ClockReading): ClockOffset {
  return { offsetMs: theirMs - (askedMs + heardMs) / 2, errorMs: (heardMs - askedMs) / 2 };
}

export function better(a: ClockOffset | undefined, b: ClockOffset): ClockOffset {
  return a === undefined || b.errorMs < a.errorMs ? b : a;
}

/** Returns the smallest clock drift that explains both measured offsets, given their errors. It is 0 if they agree. */
export function driftBetween(before: ClockOffset, after: ClockOffset): number {
  return Math.max(0, Math.abs(after.offsetMs - before.offsetMs) - before.errorMs - after.errorMs);
}
