// Plays turns of load on both running sides at once.

import type { Surroundings } from '../../../compare/rounds/experiment.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import type { Side } from '../benchmarks/paired-round.ts';
import { onBothSides } from './both-sides.ts';
import type { SideRound } from './figures/figure.ts';
import type { RunningSide } from './running-side.ts';
import { fitsSlices } from './turn-plan.ts';

type RunningSides = ReadonlyMap<Side, RunningSide>;

/** The first turn opens connections and compiles code, so only the second shows how long operations take. */
const MIN_WARM_UP_TURNS = 2;

/** Resolves with whether the turns can alternate in slices. @param scenario has the loads of the turns */
export async function warmUp(
  sides: RunningSides,
  scenario: ValidScenario,
  turnMs: number,
  surroundings: Surroundings,
): Promise<boolean> {
  const turns = Math.max(MIN_WARM_UP_TURNS, Math.ceil(scenario.warmupMs / turnMs));
  let last = new Map<Side, SideRound>();
  for (let turn = 0; turn < turns && !surroundings.signal.aborted; turn++) last = await playTogether(sides, surroundings);
  return [...last.values()].every(({ result }) => fitsSlices(scenario, result));
}

/**
 * Plays a turn on both sides at once.
 * @param periodMs if given, the sides alternate in slices for this time
 */
export function playTogether(sides: RunningSides, surroundings: Surroundings, periodMs?: number): Promise<Map<Side, SideRound>> {
  return onBothSides(sides, surroundings, (running, at) =>
    running.play(periodMs === undefined ? undefined : { periodMs, index: at === 0 ? 0 : 1 }),
  );
}
