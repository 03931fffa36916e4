// Measures the parts of a plan: microbenchmarks, the cost of tracing, and scenarios.

import { systemClock } from '../../../runtime/clock.ts';
import { OwnTime } from '../../benchmarks/micro/own-time.ts';
import { MachineSpeed } from '../../benchmarks/micro/yardstick.ts';
import type { Yardstick } from '../../result/schema.ts';
import { measureScenario, type Surroundings } from './measure-scenario.ts';
import type { Plan } from './plan.ts';
import type { RunRecord } from './run-record.ts';

/**
 * Measures the plan's parts in order. Saves the unfinished run after each part, so that the results so far survive if this
 * process is killed.
 */
export async function measureParts(plan: Plan, record: RunRecord, surroundings: Surroundings): Promise<void> {
  const { signal, progress, ui } = surroundings;
  if (plan.micro) {
    const { measureMicrobenchmarks } = await import('./measure-microbenchmarks.ts');
    using ownTime = new OwnTime(systemClock);
    using machine = new MachineSpeed(ownTime.now);
    record.yardstick = await machine.summary();
    record.microbenchmarks = await measureMicrobenchmarks(
      plan.micro,
      plan.scenarios.length === 0,
      {
        progress,
        ui,
        onResult: (result) => {
          if (result.speed !== undefined) machine.add(result.speed);
          const byId = new Map([...record.microbenchmarks, result].map((each) => [each.id, each]));
          record.microbenchmarks = [...byId.values()];
          record.saveIfDue();
        },
      },
      signal,
    );
    record.yardstick = await machine.summary();
    record.saveUnfinished();
    if (plan.countInstructions !== undefined)
      record.microbenchmarks = await plan.countInstructions(record.microbenchmarks, {
        signal,
        onStep: (step) => progress.step(step),
      });
  } else record.yardstick = await measureYardstick();
  if (plan.measureObserverCost !== undefined) {
    const costs = plan.measureObserverCost({
      signal,
      onStep: (step) => {
        progress.note(step);
        ui?.step(step);
      },
    });
    for await (const cost of costs) {
      record.observerCost = cost;
      record.saveUnfinished();
    }
  }
  await using agents = await plan.agents?.({ signal, onStep: (step) => progress.note(step) }).catch((error: unknown) => {
    if (!signal.aborted) throw error;
    return undefined;
  });
  for (const scenario of plan.scenarios) {
    if (signal.aborted) break;
    const measured = await measureFitted(scenario, { ...plan, agents }, record, surroundings);
    const notes = [...(plan.notes ?? []), ...(measured.notes ?? [])];
    const result = { ...measured, ...(notes.length > 0 && { notes }) };
    record.scenarios.push(result);
    record.underWay = undefined;
    ui?.scenarioEnded();
    record.saveUnfinished();
    await surroundings.tools.scenarioEnded(record);
  }
}

/** Gives the scenario the plan's size of load, if the plan has one. */
const measureFitted: typeof measureScenario = async (scenario, plan, record, surroundings) => {
  if (plan.loadSize === undefined) return measureScenario(scenario, plan, record, surroundings);
  const { chooseFit, resizeScenario } = await import('./fit-machine.ts');
  const machineFit = await chooseFit(plan.loadSize, record.yardstick);
  const fitted = resizeScenario(scenario, machineFit.size);
  record.planned = record.planned.map((each) => (each === scenario ? fitted : each));
  return { ...(await measureScenario(fitted, { ...plan, scenarios: record.planned }, record, surroundings)), machineFit };
};

/** Measures the machine's speed once, and keeps none of the memory for that during the load. */
async function measureYardstick(): Promise<Yardstick | undefined> {
  using ownTime = new OwnTime(systemClock);
  using machine = new MachineSpeed(ownTime.now);
  return await machine.summary();
}
