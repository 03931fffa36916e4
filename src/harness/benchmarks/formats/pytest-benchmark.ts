// The JSON of pytest-benchmark: --benchmark-json, --benchmark-save and --benchmark-autosave.

import { z } from 'zod';
import { fitted, type Format, hasList } from './format.ts';

const schema = z.object({
  machine_info: z.object({ cpu: z.object({ brand_raw: z.string().optional() }).optional() }).optional(),
  commit_info: z.object({ id: z.string().nullish() }).optional(),
  datetime: z.string().optional(),
  benchmarks: z.array(
    z.object({
      fullname: z.string().min(1),
      // Seconds for one call. Saved runs lack `data`, unless --benchmark-save-data was given.
      stats: z.object({ median: z.number(), data: z.array(z.number()).min(1).optional() }),
    }),
  ),
});

export const pytestBenchmark: Format = {
  name: 'pytest-benchmark',
  runner: {
    command: /\bpytest\b.* --benchmark-(?!skip|disable\b(?!-))/,
    prints: /^-+ benchmark.*: \d+ tests? -+$/m,
    advice: 'add --benchmark-json {output}',
  },
  read({ json }) {
    if (!hasList(json, 'benchmarks') || !Object.hasOwn(json as object, 'machine_info')) return undefined;
    const { benchmarks, machine_info: machine, commit_info: commit, datetime } = fitted(schema, json);
    return {
      readings: benchmarks.map(({ fullname, stats }) => ({
        benchmark: fullname,
        unit: 's',
        values: stats.data ?? [stats.median],
      })),
      cpu: machine?.cpu?.brand_raw,
      commit: commit?.id ?? undefined,
      // Older versions write UTC without saying so.
      time: datetime?.replace(/T[\d:.]+$/, '$&Z'),
    };
  },
};
