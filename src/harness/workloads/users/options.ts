// The options `data` and `files` of a load.

import { z } from 'zod';
import { deferred } from '../../../runtime/deferred.ts';
import { attempt } from '../../../runtime/attempt.ts';
import { integer, oneOf, options, text } from '../../options/options.ts';

const names = z.array(text('the name of a column'), 'must be a list of names of columns');

const dataFile = deferred(() =>
  options(
    {
      file: text('the path of a file'),
      order: oneOf('in-turn', 'random', 'once').default('in-turn'),
      per: oneOf('iteration', 'user').default('iteration'),
      format: oneOf('csv', 'json', 'jsonl').optional(),
      encoding: text('the name of an encoding')
        .refine((name) => attempt(() => new TextDecoder(name)) !== undefined, "must be an encoding such as 'windows-1252'")
        .optional(),
      numbers: names.optional(),
      decimal: oneOf('.', ',').optional(),
      delimiter: z
        .string('must be text')
        .regex(/^[^"\r\n]+$/, "must be a character such as ';'")
        .optional(),
      columns: names.min(1, 'must name a column').optional(),
      headerLine: integer(1, 1_000).optional(),
      unitsRow: z.boolean('must be true or false').optional(),
    },
    "an object such as { file: 'users.csv' }",
  ),
);

export const loadFileOptions = deferred(() => ({
  data: z.record(z.string(), dataFile, "must be an object such as { user: { file: 'users.csv' } }").optional(),
  files: z.record(z.string(), text('the path of a file'), "must be an object such as { photo: 'photo.jpg' }").optional(),
}));

export type ValidDataFile = Readonly<z.output<typeof dataFile>>;

/** The options that say how to parse a data file. */
export type RowOptions = Omit<ValidDataFile, 'order' | 'per'>;

/** The options `data` and `files` after validation. Paths are relative to the folder of the scenario. */
export interface ValidLoadFiles {
  readonly data?: Readonly<Record<string, ValidDataFile>> | undefined;
  readonly files?: Readonly<Record<string, string>> | undefined;
}

/** Whether the load ends when the rows of a file are used up. */
export function usesUpRows({ data = {} }: ValidLoadFiles = {}): boolean {
  return Object.values(data).some(({ order, per }) => order === 'once' && per === 'iteration');
}

export function pathsOfLoad({ data = {}, files = {} }: ValidLoadFiles = {}): string[] {
  return [...Object.values(data).map(({ file }) => file), ...Object.values(files)];
}

/** Returns the options with each file path replaced by the result of `place`, for a generator on another machine. */
export function loadFilesAt({ data, files }: ValidLoadFiles, place: (path: string) => string): ValidLoadFiles {
  const mapped = <T>(all: Readonly<Record<string, T>>, change: (each: T) => T) =>
    Object.fromEntries(Object.entries(all).map(([name, each]) => [name, change(each)]));
  return {
    ...(data && { data: mapped(data, (each) => ({ ...each, file: place(each.file) })) }),
    ...(files && { files: mapped(files, place) }),
  };
}
