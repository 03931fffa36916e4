// Summarises each phase of a scenario in a few numbers.

import { known } from '../../../../runtime/assert.ts';
import { sum } from '../../../../runtime/sum.ts';
import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import { percentilesMs } from '../../../result/parts/latency.ts';
import type { FaultRow } from '../../../result/parts/operations.ts';
import type { Headline, Phase } from '../../../result/schema.ts';
import type { PhaseInterval } from '../../../scenario/phases.ts';
import type { Dropped, Measured } from '../ended.ts';
import type { LoadTimes, RunningTime } from '../load-times.ts';
import type { Recorder } from '../recorder.ts';
import { asRequests } from './flow-figures.ts';
import { type Measurements, operationsRate } from './operation-figures.ts';

/**
 * One row per phase, in order, each followed by a row per load if there are several. The baseline's row includes the warm-up's
 * counts of operations and failures, but not the warm-up's times. Without a baseline, the warm-up has its own row.
 * @param phases the phases so far
 */
export function headlineOf(
  recorder: Pick<Measurements, 'measured' | 'droppedByPhase'>,
  times: LoadTimes,
  phases: readonly PhaseInterval[],
): Headline[] {
  const ended = recorder.measured();
  const dropped = recorder.droppedByPhase();
  const due = new Set([...ended, ...dropped].map(({ phase }) => phase));
  const inOrder = [...new Set(phases.map(({ phase }) => phase))].filter((phase) => due.has(phase));
  const shown = due.has('baseline') ? inOrder.filter((phase) => phase !== 'warmup') : inOrder;
  const loads = [...new Set([...ended, ...dropped].map(({ load }) => load))];
  const hasFaults = phases.some(({ phase }) => phase === 'fault');
  return shown.flatMap((phase) =>
    [undefined, ...(loads.length > 1 ? loads : [])].map((load) => {
      const within = <T extends Dropped>(cells: readonly T[], wanted: Phase) =>
        cells.filter((cell) => cell.phase === wanted && (load === undefined || cell.load === load));
      const name = { phase, ...(load !== undefined && { load }) };
      const untimed = phase === 'baseline' ? within(ended, 'warmup') : [];
      // Without faults, a row stands for the whole run, and has the rate that a threshold without a phase judges.
      const tags = { ...(hasFaults && { phase }), ...(load !== undefined && { load }), outcome: 'ok' } as const;
      const okPerSecond = operationsRate({ measured: () => ended }, tags, times.during(phases)) ?? 0;
      return entryOf(name, within(ended, phase), untimed, within(dropped, phase), okPerSecond);
    }),
  );
}

/** Returns a row for the time of each fault. Empty unless there are several, because the phase `fault` then says the same. */
export function faultRowsOf(
  recorder: Measurements & Pick<Recorder, 'byFault'>,
  runningTime: RunningTime,
  countsRequests: boolean,
): FaultRow[] {
  const { rows } = recorder.byFault;
  if (rows.length < 2) return [];
  return rows.map((row) => {
    const own = countsRequests ? asRequests(row.select(recorder)) : row.select(recorder);
    const isDuring = ({ phase }: Pick<Dropped, 'phase'>): boolean => phase === 'fault';
    const among = row.phases();
    const okPerSecond = operationsRate(own, { phase: 'fault', outcome: 'ok' }, (each) => runningTime({ ...each, among })) ?? 0;
    const { kind, target, name } = known(row.faults[0], 'a row is made for a fault');
    const entry = entryOf(
      { phase: 'fault' },
      own.measured().filter(isDuring),
      [],
      own.droppedByPhase().filter(isDuring),
      okPerSecond,
    );
    return { kind, target, ...(name !== undefined && { name }), startMs: row.startMs, faults: row.faults.length, ...entry };
  });
}

function entryOf(
  name: Pick<Headline, 'phase' | 'load'>,
  ended: readonly Measured[],
  untimed: readonly Measured[],
  dropped: readonly Dropped[],
  okPerSecond: number,
): Headline {
  const ok = ended.filter(({ outcome }) => outcome === 'ok');
  const times = new LatencyHistogram();
  for (const { responseTime } of ok) times.merge(responseTime);
  return {
    ...name,
    ended: sum([...ended, ...untimed], ({ count }) => count),
    failed: sum(
      [...ended, ...untimed].filter(({ outcome }) => outcome !== 'ok'),
      ({ count }) => count,
    ),
    dropped: sum(dropped, ({ count }) => count),
    okPerSecond,
    timed: times.count,
    ...percentilesMs(times, 'p50', 'p95', 'p99'),
    ...(times.count > 0 && { max: times.max / 1_000 }),
  };
}
