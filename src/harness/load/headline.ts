// Summarises each phase of a scenario in a few numbers.

import { LatencyHistogram } from '../result/histogram.ts';
import { percentilesMs } from '../result/latency.ts';
import type { Headline, Phase } from '../result/schema.ts';
import type { PhaseInterval } from '../scenario/phases.ts';
import type { Measured } from './ended.ts';
import type { LoadTimes } from './load-times.ts';
import type { Dropped, Recorder } from './recorder.ts';

/**
 * One row per phase, in order, each followed by a row per load if there are several. The warm-up is
 * left out, unless there is nothing else. @param phases the phases so far
 */
export function headlineOf(
  recorder: Pick<Recorder, 'measured' | 'droppedByPhase'>,
  times: LoadTimes,
  phases: readonly PhaseInterval[],
): Headline[] {
  const ended = recorder.measured().filter(({ count }) => count > 0);
  const dropped = recorder.droppedByPhase();
  const due = new Set([...ended, ...dropped].map(({ phase }) => phase));
  const inOrder = [...new Set(phases.map(({ phase }) => phase))].filter((phase) => due.has(phase));
  const shown = inOrder.length > 1 ? inOrder.filter((phase) => phase !== 'warmup') : inOrder;
  const loads = [...new Set([...ended, ...dropped].map(({ load }) => load))];
  return shown.flatMap((phase) =>
    [undefined, ...(loads.length > 1 ? loads : [])].map((load) => {
      const isOf = (cell: { readonly load: string; readonly phase: Phase }) =>
        cell.phase === phase && (load === undefined || cell.load === load);
      const runningMs = times.during(phases)({ phase, ...(load !== undefined && { load }) });
      return entryOf({ phase, ...(load !== undefined && { load }) }, ended.filter(isOf), dropped.filter(isOf), runningMs);
    }),
  );
}

function entryOf(
  name: Pick<Headline, 'phase' | 'load'>,
  ended: readonly Measured[],
  dropped: readonly Dropped[],
  runningMs: number,
): Headline {
  const ok = ended.filter(({ outcome }) => outcome === 'ok');
  const sum = (all: readonly { readonly count: number }[]) => all.reduce((total, { count }) => total + count, 0);
  const completed = ok.reduce((total, cell) => total + cell.completed, 0);
  const times = new LatencyHistogram();
  for (const { responseTime } of ok) times.merge(responseTime);
  return {
    ...name,
    ended: sum(ended),
    failed: sum(ended) - sum(ok),
    dropped: sum(dropped),
    okPerSecond: runningMs > 0 ? (completed * 1_000) / runningMs : 0,
    ...percentilesMs(times, 'p50', 'p95', 'p99'),
    ...(times.count > 0 && { max: times.max / 1_000 }),
  };
}
