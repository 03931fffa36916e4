// Checks histories with budgets that run out at any point.

import type { Random } from '../../../runtime/random.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import type { HistoryEvent, HistoryHeader } from '../../history/event.ts';
import type { CheckerResult, Limits } from '../checkers/checker.ts';
import { examine } from '../examination.ts';
import { AcknowledgedAppends } from '../invariants/acknowledged-appends.ts';
import { NO_MEMBERS } from '../missing-writes.ts';
import { Pairing } from '../operation.ts';
import { worstOf } from '../verdicts.ts';

/** A clock on which a millisecond passes whenever it is read. */
class HastyClock extends VirtualClock {
  #readings = 0;

  override now(): number {
    return this.#readings++;
  }
}

/** Returns a limit of steps or of time. Small limits are the most frequent. */
export function drawBudget(random: Random): Limits {
  if (random.chance(0.5)) return { maxSteps: random.integer(1, 2 ** random.integer(0, 8)) };
  return { clock: new HastyClock(), timeLimitMs: random.integer(1, 2 ** random.integer(0, 4)) };
}

/** Returns the worst verdict of all checkers of the header's model. */
export async function judgeWithin(
  events: readonly HistoryEvent[],
  { model, consistency = 'strict-serializable', initial = null }: HistoryHeader,
  limits: Limits,
): Promise<CheckerResult['verdict'] | undefined> {
  const { sink, check } = examine({ model, consistency, initial: [initial], nilReadIsUnknown: false });
  const pairing = new Pairing(sink);
  for (const event of events) pairing.add(event);
  const appends = new AcknowledgedAppends();
  if (['set', 'append', 'list-append'].includes(model)) for (const event of events) appends.add(event);
  return worstOf([...(await check(limits)), appends.verdict(NO_MEMBERS) ?? []].flat());
}
