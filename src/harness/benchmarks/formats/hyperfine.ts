// The JSON of hyperfine --export-json, in the forms of its versions 1 and 2.

import { z } from 'zod';
import { ResultError } from '../../result/storage/error.ts';
import { fitted, type Format, hasList } from './format.ts';

/** The exit code is null if a signal killed the command. */
const exitCode = z.number().nullable();

interface TimedCommand {
  readonly name: string;
  readonly unit: string;
  readonly times: readonly number[];
  readonly exitCodes: readonly (number | null)[];
  readonly parameters: Readonly<Record<string, string>>;
}

const version1 = z
  .object({
    command: z.string().min(1),
    median: z.number(),
    times: z.array(z.number()).min(1).optional(),
    exit_codes: z.array(exitCode).default([]),
    parameters: z.record(z.string(), z.string()).default({}),
  })
  .transform(({ command, median, times = [median], exit_codes: exitCodes, parameters }): TimedCommand => ({
    name: command,
    unit: 's',
    times,
    exitCodes,
    parameters,
  }));

const measurement = z.object({ time_wall_clock: z.object({ value: z.number(), unit: z.string() }), exit_code: exitCode });

const version2 = z
  .object({
    command: z.string().min(1),
    name: z.string().min(1).nullish(),
    measurements: z.tuple([measurement], measurement),
    parameters: z.record(z.string(), z.object({ value: z.coerce.string() })).default({}),
  })
  .transform(({ command, name, measurements, parameters }): TimedCommand => ({
    name: name ?? command,
    unit: measurements[0].time_wall_clock.unit,
    times: measurements.map((each) => each.time_wall_clock.value),
    exitCodes: measurements.map((each) => each.exit_code),
    parameters: Object.fromEntries(Object.entries(parameters).map(([key, { value }]) => [key, value])),
  }));

function readCommands(json: unknown): TimedCommand[] {
  const isVersion1 = !Object.hasOwn(json as object, 'schema_version');
  if (isVersion1) return fitted(z.object({ results: z.array(version1) }), json).results;
  return fitted(z.object({ schema_version: z.literal(2), results: z.array(version2) }), json).results;
}

export const hyperfine: Format = {
  name: 'hyperfine',
  runner: {
    command: /\bhyperfine\s+(?!-V|--version|-h|--help)/,
    prints: /^ +Time \((mean ± σ|abs ≡)\):/m,
    advice: 'add --export-json {output}',
  },
  read({ json }) {
    if (!hasList(json, 'results')) return undefined;
    const results = readCommands(json);
    const readings = results.map(({ name: command, unit, times, exitCodes, parameters }) => {
      // Refuse results with failed runs, because a command that fails early would look fast.
      if (exitCodes.some((code) => code !== 0))
        throw new ResultError('invalid', `'${command}' failed while it was timed; if that is intended, end it with '|| true'`);
      // Add the parameters to the name if commands are equal, as when only --prepare uses a parameter.
      const isShared = results.filter((other) => other.name === command).length > 1;
      const settings = isShared ? Object.entries(parameters).map(([name, value]) => `${name}=${value}`) : [];
      const benchmark = [command, ...settings].join(' ');
      return { benchmark, unit, values: times };
    });
    return { readings };
  },
};
