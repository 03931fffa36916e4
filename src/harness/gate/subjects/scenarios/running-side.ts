// One side of a scenario whose system keeps running between rounds.

import type { ScenarioResult } from '../../../result/schema.ts';
import type { RunScenarioOptions } from '../../../run/run-options.ts';
import { startTurns, type Turns } from '../../../run/turns.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { CLIENT } from '../../../links/rule.ts';
import type { Slices } from '../../../workloads/executors/slices.ts';
import { CallCounter } from './figures/call-counter.ts';
import type { SideRound } from './figures/figure.ts';

export interface RunningSide extends AsyncDisposable, Pick<Turns, 'beginPass'>, Partial<Pick<Turns, 'hasWaitingPlans'>> {
  /** Plays one turn of load. */
  play(slices?: Slices): Promise<SideRound>;
}

/** @param turn the scenario of one turn. Rejects like `startTurns`. */
export async function startSide(turn: ValidScenario, options: RunScenarioOptions): Promise<RunningSide> {
  await using starting = new AsyncDisposableStack();
  const counter = starting.use(new CallCounter());
  const turns = starting.use(await startTurns(turn, { ...options, memberTracing: await counter.listen() }));
  const cleanup = starting.move();
  const sent = new Map<string, number>();
  let last: ScenarioResult | undefined;
  return {
    beginPass: turns.beginPass,
    hasWaitingPlans: turns.hasWaitingPlans,
    async play(slices) {
      const previous = last;
      const { result: whole, selectSamples } = await turns.play(slices);
      // A threshold on a rare request has nothing to judge in some turns.
      const result = { ...whole, thresholds: whole.thresholds.filter(({ observed }) => observed !== undefined) };
      last = result;
      const counters = (await turns.system.network?.counters()) ?? [];
      const traffic = counters.flatMap(({ from, to, bytesIn }) => {
        const bytes = bytesIn - (sent.get(`${from} ${to}`) ?? 0);
        sent.set(`${from} ${to}`, bytesIn);
        return from === CLIENT || to === CLIENT || bytesIn === 0 ? [] : [{ from, to, bytes }];
      });
      return { result, selectSamples, previous, timeShare: slices === undefined ? 1 : 0.5, routes: counter.take(), traffic };
    },
    [Symbol.asyncDispose]: () => cleanup.disposeAsync(),
  };
}
