// The JSON of Google Benchmark's --benchmark_out, or of --benchmark_format=json.

import { z } from 'zod';
import { ResultError } from '../../result/storage/error.ts';
import { fitted, type Format, hasList, type RunnerReading } from './format.ts';

const entry = z.object({
  name: z.string().min(1),
  /** The name without the suffix of an aggregate, such as '_median'. */
  run_name: z.string().optional(),
  family_index: z.number().optional(),
  aggregate_name: z.string().optional(),
  error_occurred: z.boolean().optional(),
  error_message: z.string().optional(),
  skipped: z.boolean().optional(),
  // The aggregates of a complexity have no time. Null stands for a number that is not finite.
  real_time: z.number().nullish(),
  time_unit: z.string().default('ns'),
  bytes_per_second: z.number().nullish(),
  items_per_second: z.number().nullish(),
});

const schema = z.object({
  context: z.object({ date: z.string().optional() }),
  benchmarks: z.array(entry),
});

export const googleBenchmark: Format = {
  name: 'Google Benchmark',
  runner: {
    command: /\s--benchmark_(filter|out|format|min_time|repetitions)=/,
    prints: /^Benchmark +Time +CPU +Iterations\b/m,
    advice: 'add --benchmark_out={output}',
  },
  read({ json }) {
    if (!hasList(json, 'benchmarks') || !Object.hasOwn(json as object, 'context')) return undefined;
    const { context, benchmarks } = fitted(schema, json);
    const ran = benchmarks.filter(({ skipped }) => skipped !== true);
    const byName = Map.groupBy(ran, ({ name, run_name: runName }) => runName ?? name);
    return { readings: [...byName].flatMap(([name, entries]) => readingsOf(name, entries)), time: context.date };
  },
};

/** Returns a benchmark's repetitions, or their median if only aggregates were reported. */
function readingsOf(benchmark: string, entries: readonly z.infer<typeof entry>[]): RunnerReading[] {
  const failed = entries.find((each) => each.error_occurred === true);
  if (failed !== undefined) throw new ResultError('invalid', `'${benchmark}' failed: ${failed.error_message}`);
  if (new Set(entries.map((each) => each.family_index)).size > 1)
    throw new ResultError('invalid', `several benchmarks have the name '${benchmark}': rename all but one`);
  const repetitions = entries.filter((each) => each.aggregate_name === undefined);
  const measured = repetitions.length > 0 ? repetitions : entries.filter((each) => each.aggregate_name === 'median');
  return measured.flatMap((each) => {
    if (each.real_time === null)
      throw new ResultError(
        'invalid',
        `the time of '${benchmark}' is not a finite number. Correct that benchmark, and run it again`,
      );
    const values = { [each.time_unit]: each.real_time, 'B/s': each.bytes_per_second, 'items/s': each.items_per_second };
    return Object.entries(values).flatMap(([unit, value]) =>
      typeof value === 'number' ? [{ benchmark, unit, values: [value] }] : [],
    );
  });
}
