import { known } from '../../../../runtime/assert.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { LoadResult } from '../../../result/schema.ts';
import type { PhaseInterval } from '../../../scenario/phases.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { type LoadTimes, overlapMs } from '../load-times.ts';
import { operationsRate } from './operation-figures.ts';
import type { Recorder } from '../recorder.ts';

/** Results per load, in scenario order. The rate leaves out the warm-up, unless the load ended during the warm-up. */
export function loadResults(
  scenario: Pick<ValidScenario, 'loads'>,
  recorder: Pick<Recorder, 'measured' | 'droppedByPhase'>,
  times: LoadTimes,
  phases: readonly PhaseInterval[],
): LoadResult[] {
  const later = phases.filter(({ phase }) => phase !== 'warmup');
  return Object.keys(scenario.loads).map((load) => {
    const { startMs, stopMs, endMs } = known(times.spanOf(load), 'every load has a span');
    const counts = (cell: { readonly load: string }) => cell.load === load;
    const ended = recorder.measured().filter(counts);
    const drops = recorder.droppedByPhase().filter(counts);
    const beginning = [{ startMs, endMs: stopMs }];
    return {
      load,
      ended: sum(ended, ({ count }) => count),
      ok: sum(ended, ({ outcome, count }) => (outcome === 'ok' ? count : 0)),
      failed: sum(ended, ({ outcome, count }) => (outcome === 'ok' ? 0 : count)),
      dropped: sum(drops, ({ count }) => count),
      ...(drops.length > 0 && { droppedIn: drops.map(({ phase }) => phase) }),
      runningMs: overlapMs(later, beginning) || overlapMs(phases, beginning),
      okPerSecond: operationsRate(recorder, { load, outcome: 'ok' }, times.during(phases)) ?? 0,
      ranUntilMs: endMs,
      endMs: stopMs,
    };
  });
}
