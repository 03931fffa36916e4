import { LONGEST_TIMER_MS } from '../../runtime/clock.ts';
import { assert, unreachable } from '../../runtime/assert.ts';
import type { Random } from '../../runtime/random.ts';

/** How delays vary, so that callers that failed together do not retry together. */
export type Jitter = 'none' | 'full' | 'equal' | 'decorrelated';

export interface BackoffOptions {
  /** Milliseconds before the first retry, without jitter (> 0). Each further retry doubles it. */
  readonly baseMs: number;
  /** Longest delay in milliseconds (baseMs to 2^31 - 1). */
  readonly capMs: number;
  /** Default 'full', which puts the least load on the service. */
  readonly jitter?: Jitter;
}

const JITTERS: readonly string[] = ['none', 'full', 'equal', 'decorrelated'] satisfies Jitter[];

/** Fills in the default. Throws AssertionError naming the invalid value. */
export function checkedBackoff({ baseMs, capMs, jitter = 'full' }: BackoffOptions): Required<BackoffOptions> {
  assert(Number.isFinite(baseMs) && baseMs > 0, `baseMs is a number of milliseconds above 0, not ${baseMs}`);
  assert(capMs >= baseMs && capMs <= LONGEST_TIMER_MS, `capMs is baseMs (${baseMs}) to ${LONGEST_TIMER_MS}, not ${capMs}`);
  assert(JITTERS.includes(jitter), `jitter is one of ${JITTERS.join(', ')}, not ${jitter}`);
  return { baseMs, capMs, jitter };
}

/**
 * Milliseconds before the next attempt, 0 to capMs (M. Brooker, "Exponential Backoff And Jitter",
 * AWS Architecture Blog, 2015). With ceiling = min(cap, base * 2^(retry - 1)), 'none' is the
 * ceiling, 'full' is uniform in 0..ceiling, 'equal' in ceiling/2..ceiling, and 'decorrelated' is
 * min(cap, uniform in base..3 * previous).
 * @param retry 1 for the first retry
 * @param previousMs the previous result; baseMs for the first retry
 */
export function nextDelayMs(backoff: Required<BackoffOptions>, retry: number, previousMs: number, random: Random): number {
  const { baseMs, capMs, jitter } = backoff;
  if (jitter === 'decorrelated') {
    return Math.min(capMs, baseMs + random.float() * (3 * previousMs - baseMs));
  }
  const ceilingMs = Math.min(capMs, baseMs * 2 ** (retry - 1));
  switch (jitter) {
    case 'none':
      return ceilingMs;
    case 'full':
      return random.float() * ceilingMs;
    case 'equal':
      return ceilingMs / 2 + (random.float() * ceilingMs) / 2;
    default:
      return unreachable(jitter);
  }
}

/** Yields an operation's delays in milliseconds. Throws AssertionError at the first `next`. */
export function* backoffDelays(options: BackoffOptions, random: Random): Generator<number, never, void> {
  const backoff = checkedBackoff(options);
  let delayMs = backoff.baseMs;
  for (let retry = 1; ; retry++) {
    delayMs = nextDelayMs(backoff, retry, delayMs, random);
    yield delayMs;
  }
}
