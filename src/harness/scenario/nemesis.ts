import { known } from '../../runtime/assert.ts';
import { Random } from '../../runtime/random.ts';
import { sum } from '../../runtime/sum.ts';
import type { UntimedFault, ValidFault } from '../faults/fault-kind.ts';
import type { PlannedFault } from '../faults/scheduling/schedule.ts';
import { harmsSyncedData, isBearable } from '../faults/kinds/together.ts';
import type { ScenarioData, ValidNemesis, ValidRange } from './valid-scenario.ts';

type Planned = Pick<ScenarioData, 'faults' | 'nemesis' | 'warmupMs' | 'recoveryMs' | 'totalDurationMs'>;

/** Returns the faults that the scenario names and those that its nemesis chooses with the seed. */
export function faultsOf(scenario: Planned, seed: number): PlannedFault[] {
  const { faults, nemesis } = scenario;
  const drawn = nemesis === undefined ? [] : draw(scenario, nemesis, new Random(nemesis.seed ?? seed).fork('nemesis'));
  return [
    ...faults.map((fault) => ({ fault, by: 'scenario' }) as const),
    ...drawn.map((fault) => ({ fault, by: 'nemesis' }) as const),
  ];
}

/** Returns the period in which the nemesis may inject faults. */
export function hoursOf(
  nemesis: ValidNemesis,
  { warmupMs, recoveryMs, totalDurationMs }: Omit<Planned, 'faults' | 'nemesis'>,
): { readonly fromMs: number; readonly untilMs: number } {
  return { fromMs: nemesis.fromMs ?? warmupMs, untilMs: nemesis.untilMs ?? totalDurationMs - recoveryMs };
}

function draw(scenario: Planned, nemesis: ValidNemesis, random: Random): ValidFault[] {
  const { fromMs, untilMs } = hoursOf(nemesis, scenario);
  const drawn: ValidFault[] = [];
  for (let atMs = fromMs; ;) {
    atMs += within(nemesis.every, random);
    const times = { atMs, durationMs: within(nemesis.lasts, random) };
    if (atMs + times.durationMs > untilMs) return drawn;
    const fits = nemesis.mix.filter((template) => hasRoom(template, times, scenario, drawn));
    // `chosen` is undefined if the scenario's own faults leave no room for a random fault. A random number is consumed anyway, so
    // that later choices stay the same.
    const chosen = weighted(fits, random);
    if (chosen === undefined) continue;
    const { weight: _, ...fault } = chosen;
    drawn.push({ ...fault, ...times });
  }
}

interface Times {
  readonly atMs: number;
  readonly durationMs: number;
}

/**
 * Whether the nemesis may choose the fault `template` for these times. The nemesis may choose only one fault that deletes or
 * corrupts data. A chosen fault must not overlap a fault from `faults` or its recovery. The exception is a fault from `faults`
 * that only slows the system down.
 */
function hasRoom(template: UntimedFault, times: Times, { faults, recoveryMs }: Planned, drawn: readonly ValidFault[]): boolean {
  if (harmsSyncedData(template) && drawn.some(harmsSyncedData)) return false;
  return faults.every(
    (fault) => isBearable(fault, template) || ends(fault) + recoveryMs <= times.atMs || ends(times) + recoveryMs <= fault.atMs,
  );
}

function ends({ atMs, durationMs }: Times): number {
  return atMs + durationMs;
}

function within({ shortestMs, longestMs }: ValidRange, random: Random): number {
  return shortestMs + random.float() * (longestMs - shortestMs);
}

/** Chooses an item by weight. Always consumes one random number, even for an empty list, so that later choices stay the same. */
export function weighted<T extends { readonly weight: number }>(items: readonly T[], random: Random): T | undefined {
  let rest = random.float() * sum(items, ({ weight }) => weight);
  if (items.length === 0) return undefined;
  return items.find(({ weight }) => (rest -= weight) < 0) ?? known(items.at(-1), 'there is at least one');
}
