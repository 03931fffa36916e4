// Runs a pass that the user's load does not ask for, so that it reaches no server outside the run.

import { ExpectedError } from '../../../runtime/exit-code.ts';
import { type Death, findDeaths } from '../../faults/members/member-failures.ts';
import type { OutsideUse } from '../../result/parts/outside.ts';
import type { OutsideGuard } from '../../systems/outside/outside-guard.ts';
import type { RunScenarioOptions } from '../run-options.ts';
import { isCausedByBlocking } from './exit-cause.ts';

/** The pass was given up, because it needs a server outside the run. That is no failure of the system. */
export class OutsideNeededError extends ExpectedError {
  override readonly name = 'OutsideNeededError';
  readonly outside: OutsideUse;
  /** The deaths in that pass that no blocked connection explains. */
  readonly deaths: readonly Death[];
  /** The deaths that a blocked connection may or may not have caused. */
  readonly doubtfulDeaths: readonly Death[];

  constructor(reason: string, { connections, unexplainedExits, blockedExits }: OutsideGuard) {
    super(reason);
    this.outside = { connections, stoppedBecause: reason };
    this.deaths = findDeaths(unexplainedExits);
    this.doubtfulDeaths = findDeaths(blockedExits.filter((each) => !isCausedByBlocking(each)).map(({ exit }) => exit));
  }
}

/** The options with which the pass must start its system. */
export type Confinement = Pick<RunScenarioOptions, 'signal' | 'outsideGuard'>;

export interface Confined<Value> {
  readonly value: Value;
  /** Present if connections were blocked. */
  readonly outside?: OutsideUse;
}

/** @throws OutsideNeededError, or the error of `pass` */
export async function confine<Value>(
  { clock, signal, onStep, startedSystem }: Pick<RunScenarioOptions, 'clock' | 'signal' | 'onStep' | 'startedSystem'>,
  pass: (confinement: Confinement) => Promise<Value>,
): Promise<Confined<Value>> {
  const guards = await import('../../systems/outside/outside-guard.ts');
  const guard =
    startedSystem === undefined
      ? await guards.OutsideGuard.create({ clock, signal, onStep: (step) => onStep(step, 'starting') })
      : startedSystem.outsideGuard;
  if (guard === undefined) return { value: await pass({ signal }) };
  const [outcome] = await Promise.allSettled([pass({ signal: AbortSignal.any([signal, guard.signal]), outsideGuard: guard })]);
  await guard.take();
  const { stopReason, connections } = guard;
  if (stopReason !== undefined && !signal.aborted) throw new OutsideNeededError(stopReason, guard);
  if (outcome.status === 'rejected') throw outcome.reason;
  return { value: outcome.value, ...(connections.length > 0 && { outside: { connections } }) };
}
