// Lists the candidates for shrinking: plans that are one step smaller than a given plan, the most promising first.

import { endOf, type SearchSpace, type Plan, tenths, type TimedFault } from './plan.ts';

export interface Step {
  /** Describes the step. The same step on a later plan has the same label. */
  readonly label: string;
  readonly plan: Plan;
  /** Whether the step may make the failure rarer without removing its cause. */
  readonly isGradual: boolean;
  /** Multiplier for the number of retries of this step. Default 1. */
  readonly worth?: number;
}

/** A step that shortens the plan must save at least this much time, or it is not tried. */
const MIN_SAVING_MS = 1_000;
/** Steps that remove faults get more retries, because an irrelevant fault misleads the reader of a bug report most. */
const WORTH_OF_FEWER_FAULTS = 2;

/**
 * Returns the steps to try on a plan.
 * @param failedAtMs when the failure occurred, if known
 */
export function smallerPlans(plan: Plan, space: SearchSpace, failedAtMs: number | undefined): Step[] {
  const subsets = fewerFaults(plan, failedAtMs);
  const isEmpty = (step: Step): boolean => step.plan.faults.length === 0;
  return [
    ...subsets.filter((step) => !isEmpty(step)),
    ...shorterRuns(plan, space),
    // A plan without any fault seldom fails, so it is tried late, when the runs are short.
    ...subsets.filter(isEmpty),
    ...shorterFaults(plan, space),
    ...fewerClients(plan, space),
  ];
}

function fewerFaults(plan: Plan, failedAtMs: number | undefined): Step[] {
  const { faults } = plan;
  const distance = (fault: TimedFault): number => Math.max(0, fault.atMs - (failedAtMs ?? 0), (failedAtMs ?? 0) - endOf(fault));
  const nearest = faults.toSorted((a, b) => distance(a) - distance(b));
  const half = Math.ceil(faults.length / 2);
  const subsets = [
    ...(failedAtMs === undefined ? [] : [nearest.slice(0, 1), nearest.slice(0, 2)]),
    faults.slice(0, half),
    faults.slice(half),
    ...nearest.toReversed().map((fault) => faults.filter((other) => other !== fault)),
  ];
  const steps = subsets
    .filter(({ length }) => length < faults.length)
    .map((subset): Step => {
      const kept = faults.filter((fault) => subset.includes(fault));
      const label = kept.length === 0 ? 'no fault' : `only fault ${kept.map(({ id }) => id + 1).join(', ')}`;
      return { label, plan: { ...plan, faults: kept }, isGradual: false, worth: kept.length === 0 ? 1 : WORTH_OF_FEWER_FAULTS };
    });
  return [...new Map(steps.map((step) => [step.label, step])).values()];
}

function shorterRuns(plan: Plan, space: SearchSpace): Step[] {
  const { faults, durationMs } = plan;
  const lastMs = Math.max(space.firstFaultMs, ...faults.map(endOf));
  const cut = (from: Plan, tailMs: number): Plan => ({
    ...from,
    durationMs: Math.max(space.firstFaultMs, ...from.faults.map(endOf)) + tailMs,
  });
  const tailMs = Math.min(space.recoveryMs, durationMs - lastMs);
  const halfTailMs = Math.max(tailMs, tenths((durationMs - lastMs) / 2));
  const closed = withoutGaps(plan, space);
  const ids = faults.map(({ id }) => id + 1).join(', ');
  const plans: [string, Plan][] = [
    [`no idle time around fault ${ids}`, cut(closed, tailMs)],
    [`no idle time after fault ${ids}`, cut(plan, tailMs)],
    [`no idle time before fault ${ids}`, closed],
    [`${halfTailMs} ms after fault ${ids}`, cut(plan, halfTailMs)],
  ];
  return plans
    .filter(([, each]) => each.durationMs <= durationMs - MIN_SAVING_MS && each.durationMs >= space.shortestRunMs)
    .filter(([, each], at, all) => all.findIndex(([, other]) => JSON.stringify(other) === JSON.stringify(each)) === at)
    .map(([label, each]) => ({ label, plan: each, isGradual: true }));
}

/**
 * Moves faults earlier to remove idle time. A fault that overlaps another fault or its recovery keeps its offset from that other
 * fault.
 */
function withoutGaps(plan: Plan, { firstFaultMs, recoveryMs }: SearchSpace): Plan {
  let savedMs = 0;
  let freeFromMs = firstFaultMs;
  const faults = plan.faults.map((fault) => {
    savedMs += Math.max(0, fault.atMs - freeFromMs);
    freeFromMs = Math.max(freeFromMs, endOf(fault) + recoveryMs);
    return { ...fault, atMs: fault.atMs - savedMs };
  });
  return { ...plan, faults, durationMs: plan.durationMs - savedMs };
}

function shorterFaults(plan: Plan, space: SearchSpace): Step[] {
  return plan.faults.flatMap((fault) => {
    const durationMs = Math.max(space.shortestFaultMs, tenths(fault.durationMs / 2));
    const savedMs = fault.durationMs - durationMs;
    if (savedMs < MIN_SAVING_MS) return [];
    // Remove the saved time from the whole run, so that later faults keep their distance from this fault's end.
    const moved = (ms: number): number => (ms <= fault.atMs ? ms : ms >= endOf(fault) ? ms - savedMs : squeezed(ms));
    const squeezed = (ms: number): number => fault.atMs + tenths(((ms - fault.atMs) * durationMs) / fault.durationMs);
    const faults = plan.faults.map((each) => ({
      ...each,
      atMs: moved(each.atMs),
      durationMs: Math.max(moved(endOf(each)) - moved(each.atMs), Math.min(each.durationMs, space.shortestFaultMs)),
    }));
    const shorter = { ...plan, faults, durationMs: Math.max(space.shortestRunMs, plan.durationMs - savedMs) };
    return [{ label: `fault ${fault.id + 1} lasts ${durationMs} ms`, plan: shorter, isGradual: true }];
  });
}

function fewerClients(plan: Plan, space: SearchSpace): Step[] {
  const loads = Object.entries(plan.sizes);
  const without = (loads.length > 1 ? loads : []).map(([name]): Step => {
    const sizes = Object.fromEntries(loads.filter(([other]) => other !== name));
    return { label: `without the load ${name}`, plan: { ...plan, sizes }, isGradual: false };
  });
  const lighter = loads.flatMap(([name, size]) => {
    const least = space.loads[name]?.least ?? size;
    const sizes = new Set([size / 4, size / 2].map((each) => Math.max(least, Math.ceil(each))));
    return [...sizes]
      .filter((each) => each < size)
      .map((each): Step => ({
        label: `${name} at ${each}`,
        plan: { ...plan, sizes: { ...plan.sizes, [name]: each } },
        isGradual: true,
      }));
  });
  return [...without, ...lighter];
}
