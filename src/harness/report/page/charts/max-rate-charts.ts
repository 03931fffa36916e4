// Draws the tries of --find-max-rate against their rate.

import type { MaxRate, RateTry } from '../../../result/parts/max-rate.ts';
import type { ChartData } from '../client/chart-data.ts';
import { onLog } from './scenario-charts.ts';

/** A try far beyond the limit would squeeze the others into a corner of the linear axis. The table still lists it. */
const MAX_TIMES_FAILED_RATE = 1.5;

export function maxRateCharts({ tries, failedRate = Infinity }: MaxRate): ChartData[] {
  const latest = [...new Map(tries.map((each) => [each.rate, each])).values()];
  const shown = latest.filter(({ rate }) => rate <= MAX_TIMES_FAILED_RATE * failedRate).toSorted((a, b) => a.rate - b.rate);
  if (shown.length < 2) return [];
  const listTimes = (pick: (each: RateTry) => number | undefined): (number | null)[] => shown.map((each) => onLog(pick(each)));
  return [
    {
      title: 'Response time by rate',
      x: 'rate',
      unit: 'ms',
      scale: 'log',
      height: 230,
      at: shown.map(({ rate }) => rate),
      series: [
        { label: 'p99', colour: 'p99', style: 'line', values: listTimes(({ p99 }) => p99) },
        { label: 'p95', colour: 'p95', style: 'line', values: listTimes(({ p95 }) => p95) },
        { label: 'p50', colour: 'p50', style: 'line', values: listTimes(({ p50 }) => p50) },
        { label: 'did not hold', colour: 'bad', style: 'points', values: listTimes(({ held, p50 }) => (held ? undefined : p50)) },
      ],
    },
  ];
}
