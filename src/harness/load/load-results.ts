import type { LoadResult } from '../result/schema.ts';
import type { PhaseInterval } from '../scenario/phases.ts';
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import type { LoadTimes } from './load-times.ts';
import type { Recorder } from './recorder.ts';

/** Loads that ended before the warm-up did, such as one that fills a cache. */
export function onlyInWarmup(recorder: Pick<Recorder, 'measured' | 'droppedByPhase'>): ReadonlySet<string> {
  const counted = [...recorder.measured().filter(({ count }) => count > 0), ...recorder.droppedByPhase()];
  const later = new Set(counted.filter(({ phase }) => phase !== 'warmup').map(({ load }) => load));
  return new Set(counted.map(({ load }) => load).filter((load) => !later.has(load)));
}

/** Results per load, in scenario order. The warm-up counts only for loads that ended in it. */
export function loadResults(
  scenario: Pick<ValidScenario, 'loads'>,
  recorder: Pick<Recorder, 'measured' | 'droppedByPhase'>,
  times: LoadTimes,
  phases: readonly PhaseInterval[],
): LoadResult[] {
  const warmups = onlyInWarmup(recorder);
  return Object.keys(scenario.loads).map((load) => {
    const isWarmup = warmups.has(load);
    const counts = (cell: { readonly load: string; readonly phase: string }) =>
      cell.load === load && (cell.phase === 'warmup') === isWarmup;
    const ended = recorder.measured().filter(counts);
    const sum = (cells: typeof ended, of: (cell: (typeof ended)[number]) => number) =>
      cells.reduce((total, cell) => total + of(cell), 0);
    const ok = ended.filter(({ outcome }) => outcome === 'ok');
    const drops = recorder.droppedByPhase().filter(counts);
    const runningMs = times.during(phases)({ load, ...(isWarmup && { phase: 'warmup' }) });
    return {
      load,
      ended: sum(ended, ({ count }) => count),
      ok: sum(ok, ({ count }) => count),
      failed: sum(ended, ({ outcome, count }) => (outcome === 'ok' ? 0 : count)),
      dropped: drops.reduce((total, { count }) => total + count, 0),
      ...(drops.length > 0 && { droppedIn: drops.map(({ phase }) => phase) }),
      runningMs,
      okPerSecond: runningMs > 0 ? (sum(ok, ({ completed }) => completed) * 1_000) / runningMs : 0,
    };
  });
}
