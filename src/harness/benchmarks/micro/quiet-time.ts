// Computes a benchmark's quiet time: its mean while the machine runs at full speed.
//
// A virtual CPU slows down for milliseconds or seconds whenever its neighbour works. The benchmark's own samples cannot tell that
// from a garbage collection or a rare slow call. So a fixed piece of work is timed between the samples, and that alone decides
// which samples count. Slow calls and collections then keep their share of the mean.

import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { medianOf } from '../../../runtime/median.ts';
import { meanOf } from '../../../runtime/sum.ts';

/** The fixed work counts as undisturbed up to this multiple of its usual best time. A busy neighbour makes it 1.25 to 1.7. */
const FULL_SPEED = 1.1;

/**
 * No neighbour makes a sample this many times as long as the median. Such samples always count: there are so few that dropping
 * some by chance would drop them all in one repeat, which would then be the best.
 */
const RARE_MULTIPLE = 4;

/** Other noise is left out by taking the best stretch of this length. It holds several minor garbage collections. */
const STRETCH_MS = 25;

/** The best stretch may lie between two rare events. It therefore lowers the mean to this share at most. */
const MIN_SHARE_OF_MEAN = 0.9;

export interface CheckedSample {
  readonly ms: number;
  /** Time of the fixed work before or after the sample, whichever was longer. */
  readonly checkMs: number;
}

/** Keeps all values small integers. Others would be allocated until V8 has compiled the work, and count as the benchmark's garbage. */
const MASK = 2 ** 24 - 1;
const TABLE = Int32Array.from({ length: 1_024 }, (_, at) => at * 7_919);

/** Takes some 20 us. Independent chains fill the core's units, so that a thread which shares the core slows them down. */
function doFixedWork(): void {
  let sum = 1;
  let mixed = 2;
  let shifted = 3;
  let folded = 4;
  for (let step = 0; step < 20_000; step++) {
    sum = (sum + (TABLE[step & 1_023] as number)) & MASK;
    mixed ^= TABLE[(step + 7) & 1_023] as number;
    shifted = (shifted + (sum >> 3)) & MASK;
    folded ^= mixed << 1;
  }
  TABLE[0] = (sum ^ shifted ^ folded) & MASK;
}

/** Runs the fixed work until V8 has compiled it. */
export function primeSpeedCheck(): void {
  for (let call = 0; call < 200; call++) doFixedWork();
}

/** Returns the milliseconds of the fixed work. Its first run refills the caches that the benchmark has used. */
export function checkSpeed(clock: Pick<Clock, 'now'>): number {
  doFixedWork();
  const startMs = clock.now();
  doFixedWork();
  return clock.now() - startMs;
}

/**
 * Returns the quiet time of one sample, in milliseconds.
 * @param samples at least one, in the order in which they were taken
 */
export function findQuietMs(samples: readonly CheckedSample[]): number {
  const checks = samples.map(({ checkMs }) => checkMs).sort((a, b) => a - b);
  const usualBestMs = known(checks[Math.floor(checks.length / 10)], 'there is a sample');
  const quiet = samples.filter(({ checkMs }) => checkMs <= FULL_SPEED * usualBestMs).map(({ ms }) => ms);
  const all = samples.map(({ ms }) => ms);
  const medianMs = medianOf(all);
  const isRare = (ms: number): boolean => ms > RARE_MULTIPLE * medianMs;
  const usual = quiet.filter((ms) => !isRare(ms));
  const usualMs = usual.length > 0 ? meanOf(usual) : medianMs;
  const meanMs = meanOf(all.map((ms) => (isRare(ms) ? ms : usualMs)));
  return Math.max(Math.min(meanMs, findBestStretch(quiet)), MIN_SHARE_OF_MEAN * meanMs);
}

/** Returns the lowest mean of consecutive samples that last `STRETCH_MS`. Infinity if all together are shorter. */
function findBestStretch(samplesMs: readonly number[]): number {
  let bestMs = Infinity;
  let totalMs = 0;
  let first = 0;
  for (const [last, ms] of samplesMs.entries()) {
    totalMs += ms;
    while (totalMs >= STRETCH_MS) {
      bestMs = Math.min(bestMs, totalMs / (last - first + 1));
      totalMs -= known(samplesMs[first++], 'the stretch has a sample');
    }
  }
  return bestMs;
}
