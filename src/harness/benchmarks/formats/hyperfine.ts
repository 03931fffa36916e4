// The JSON of hyperfine --export-json.

import { z } from 'zod';
import { ResultError } from '../../result/storage/error.ts';
import { fitted, type Format, hasList } from './format.ts';

const schema = z.object({
  results: z.array(
    z.object({
      command: z.string().min(1),
      median: z.number(),
      times: z.array(z.number()).min(1).optional(),
      // The exit code is null if a signal killed the command.
      exit_codes: z.array(z.number().nullable()).default([]),
      parameters: z.record(z.string(), z.string()).default({}),
    }),
  ),
});

export const hyperfine: Format = {
  name: 'hyperfine',
  runner: {
    command: /\bhyperfine\s+(?!-V|--version|-h|--help)/,
    prints: /^ +Time \((mean ± σ|abs ≡)\):/m,
    advice: 'add --export-json {output}',
  },
  read({ json }) {
    if (!hasList(json, 'results')) return undefined;
    const { results } = fitted(schema, json);
    const readings = results.map(({ command, median, times, exit_codes: codes, parameters }) => {
      // Refuse results with failed runs, because a command that fails early would look fast.
      if (codes.some((code) => code !== 0))
        throw new ResultError('invalid', `'${command}' failed while it was timed; if that is intended, end it with '|| true'`);
      // Add the parameters to the name if commands are equal, as when only --prepare uses a parameter.
      const isShared = results.filter((other) => other.command === command).length > 1;
      const settings = isShared ? Object.entries(parameters).map(([name, value]) => `${name}=${value}`) : [];
      const benchmark = [command, ...settings].join(' ');
      return { benchmark, unit: 's', values: times ?? [median] };
    });
    return { readings };
  },
};
