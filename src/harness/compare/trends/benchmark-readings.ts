// The series of a microbenchmark beside its median: its quiet time, or its figures at the limit.

import type { Trend } from '../../result/documents/trends.ts';
import { findQuietTime, type Microbenchmark } from '../../result/parts/microbenchmarks.ts';
import { listSizedFigures, withoutNoise } from '../../result/parts/sized-benchmarks.ts';

interface BenchmarkReading extends Pick<Trend, 'metric' | 'unit' | 'better'> {
  readonly value: number;
  /** Other sizes begin a new series. */
  readonly condition?: string;
}

export function readFurtherFigures(benchmark: Microbenchmark): BenchmarkReading[] {
  const { id, sized } = benchmark;
  const quietTime = findQuietTime(benchmark);
  if (quietTime !== undefined) return [{ metric: `${id} quiet time`, unit: 'ns', better: 'lower', value: quietTime }];
  if (sized === undefined) return [];
  return listSizedFigures(sized).map((figure) => ({
    metric: `${id} ${figure.name}`,
    unit: figure.unit,
    better: 'lower',
    value: withoutNoise(figure),
    condition: sized.sizes.join(),
  }));
}
