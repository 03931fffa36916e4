// Computes the response time percentiles of each load and phase. Traces are chosen near these values.

import { LatencyHistogram } from '../../result/statistics/histogram.ts';
import { SHOWN_PERCENTILES } from '../../result/parts/latency.ts';
import { PHASES, type PathBucket, type Phase, type Statistic } from '../../result/schema.ts';

export interface PhasePercentiles {
  readonly load: string;
  readonly phase: Phase;
  /** The percentiles of successful operations. Those with fewer than 10 samples above them are omitted. */
  readonly at: readonly { readonly bucket: Exclude<PathBucket, 'slowest'>; readonly ms: number }[];
}

/** Returns the percentiles of each load and phase that had successful operations. */
export function percentilesOf(statistics: readonly Statistic[]): PhasePercentiles[] {
  const ok = statistics.filter(({ outcome }) => outcome === 'ok');
  const loads = [...new Set(ok.map(({ load }) => load))];
  return loads.flatMap((load) =>
    PHASES.flatMap((phase) => {
      const own = ok.filter((each) => each.load === load && each.phase === phase);
      if (own.length === 0) return [];
      const merged = new LatencyHistogram();
      for (const { responseTime } of own) merged.merge(LatencyHistogram.decode(responseTime.histogram));
      const at = SHOWN_PERCENTILES.flatMap(([bucket, percentile]) => {
        const us = merged.percentile(percentile);
        return us === undefined ? [] : [{ bucket, ms: us / 1_000 }];
      });
      return [{ load, phase, at }];
    }),
  );
}
