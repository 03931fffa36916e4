import { sum } from '../../../runtime/sum.ts';
import type { LoadResult } from '../../result/schema.ts';
import type { PhaseInterval } from '../../scenario/phases.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import type { LoadTimes } from './load-times.ts';
import type { Recorder } from './recorder.ts';

/** The loads that had operations in the warm-up, and those that had some after it. */
interface LoadsByPhase {
  readonly inWarmup: ReadonlySet<string>;
  readonly later: ReadonlySet<string>;
}

function loadsByPhase(recorder: Pick<Recorder, 'measured' | 'droppedByPhase'>): LoadsByPhase {
  const ended = recorder.measured().filter(({ count }) => count > 0);
  const later = [...ended, ...recorder.droppedByPhase()].filter(({ phase }) => phase !== 'warmup');
  return {
    inWarmup: new Set(ended.filter(({ phase }) => phase === 'warmup').map(({ load }) => load)),
    later: new Set(later.map(({ load }) => load)),
  };
}

/** Results per load, in scenario order. The rate leaves out the warm-up, unless the load ended during the warm-up. */
export function loadResults(
  scenario: Pick<ValidScenario, 'loads'>,
  recorder: Pick<Recorder, 'measured' | 'droppedByPhase'>,
  times: LoadTimes,
  phases: readonly PhaseInterval[],
): LoadResult[] {
  const { inWarmup, later } = loadsByPhase(recorder);
  return Object.keys(scenario.loads).map((load) => {
    const isWarmup = inWarmup.has(load) && !later.has(load);
    const counts = (cell: { readonly load: string }) => cell.load === load;
    const ended = recorder.measured().filter(counts);
    const ok = ended.filter(({ outcome }) => outcome === 'ok');
    const timed = ok.filter(({ phase }) => (phase === 'warmup') === isWarmup);
    const drops = recorder.droppedByPhase().filter(counts);
    const runningMs = times.during(phases)({ load, ...(isWarmup && { phase: 'warmup' }) });
    return {
      load,
      ended: sum(ended, ({ count }) => count),
      ok: sum(ok, ({ count }) => count),
      failed: sum(ended, ({ outcome, count }) => (outcome === 'ok' ? 0 : count)),
      dropped: sum(drops, ({ count }) => count),
      ...(drops.length > 0 && { droppedIn: drops.map(({ phase }) => phase) }),
      runningMs,
      okPerSecond: runningMs > 0 ? (sum(timed, ({ completed }) => completed) * 1_000) / runningMs : 0,
      endMs: times.endMs(load),
    };
  });
}
