import { z } from 'zod';
import type { Duration } from '../../runtime/duration.ts';
import { faultTemplate } from '../faults/fault-options.ts';
import type { FaultTemplate } from '../faults/kinds/registry.ts';
import { duration, durationRange, integer, options } from '../options/options.ts';
import type { ValidNemesis } from './valid-scenario.ts';

/** A duration > 0, or a range from which durations are drawn uniformly. */
export type DurationRange = Duration | readonly [shortest: Duration, longest: Duration];

/**
 * Faults at random times, one after another. The seed decides the faults before the run. No fault begins in the warm-up, and all
 * end at least `recovery` before the scenario ends. A fault that is impossible at its time (there is no leader, or the previous
 * fault is still active) is skipped, and the result says why.
 */
export interface Nemesis<Kind extends string = never> {
  /** One or more faults to choose from, without `at` and `duration`. */
  readonly mix: readonly FaultTemplate<Kind>[];
  /** Time between the starts of two faults, and also between `from` and the first fault. At least '1s'. */
  readonly every: DurationRange;
  /** Duration of each fault, shorter than `every`, so that the system is restored before the next fault. */
  readonly lasts: DurationRange;
  /** A fixed seed gives every run the same schedule. Default: the seed of the run. */
  readonly seed?: number;
  /** Earliest time, from the start of the scenario. Default: the end of the warm-up. */
  readonly from?: Duration;
  /** Time when all faults have ended. Default: `recovery` before the end of the scenario. */
  readonly until?: Duration;
}

const mixMessage = "must be a list of at least one fault such as { kind: 'crash', target: 'leader' }";

export const nemesis = options({
  mix: z.array(faultTemplate, mixMessage).min(1, mixMessage),
  every: durationRange(),
  lasts: durationRange(),
  seed: integer(0, Number.MAX_SAFE_INTEGER).optional(),
  from: duration({ zero: 'allowed' }).optional(),
  until: duration({ zero: 'refused' }).optional(),
});

export function validNemesis({ from: fromMs, until: untilMs, ...same }: z.output<typeof nemesis>): ValidNemesis {
  return { ...same, fromMs, untilMs };
}
