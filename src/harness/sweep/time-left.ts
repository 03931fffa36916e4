// Estimates the rest of a sweep from the time of its rounds so far. A guess before them can be wrong by a factor of five.

import { formatDuration } from '../../runtime/duration.ts';
import { sum } from '../../runtime/sum.ts';

export interface OpenSubject {
  /** Time of the subject's latest round. The first one may have built images. */
  readonly roundMs: number;
  /** The numbers of rounds after which it may end, counted from now, ascending. */
  readonly roundsLeft: readonly number[];
}

/**
 * Returns the time until each subject has reached its next look, and its last one. A round must be about to begin.
 * @param budgetLeftMs no round begins after this time
 */
export function estimateTimeLeft(open: readonly OpenSubject[], budgetLeftMs: number): readonly [number, number] {
  const timeUntil = (look: 0 | -1): number => {
    let totalMs = 0;
    for (let round = 0; totalMs < budgetLeftMs; round++) {
      const playing = open.filter(({ roundsLeft }) => round < (roundsLeft.at(look) ?? 0));
      if (playing.length === 0) break;
      totalMs += sum(playing, ({ roundMs }) => roundMs);
    }
    return totalMs;
  };
  return [timeUntil(0), timeUntil(-1)];
}

/** Returns a text such as 'about 3m to 10m left'. @param sinceMs time since the estimate was made */
export function describeTimeLeft(estimate: readonly number[], sinceMs: number): string {
  const ends = new Set(estimate.map((ms) => roughly(ms - sinceMs)));
  return `about ${[...ends].join(' to ')} left`;
}

function roughly(ms: number): string {
  const unitMs = ms < 120_000 ? 5_000 : 60_000;
  return formatDuration(Math.max(1, Math.round(ms / unitMs)) * unitMs);
}
