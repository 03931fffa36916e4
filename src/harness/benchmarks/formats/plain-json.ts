// A generic JSON format for any other runner: [{ "name": "parse", "unit": "ms", "value": 1.5 }].

import { z } from 'zod';
import { ResultError } from '../../result/storage/error.ts';
import { fitted, type Format } from './format.ts';
import { isJmh } from './jmh.ts';
import { scaleOf } from './units.ts';

const schema = z.array(
  z.object({
    name: z.string().trim().min(1),
    unit: z.string().trim().min(1),
    value: z.union([z.number(), z.array(z.number()).min(1)], 'expected a number, or a list of numbers'),
    better: z.enum(['lower', 'higher']).optional(),
  }),
);

export const plainJson: Format = {
  name: 'plain JSON',
  read({ json }) {
    if (!Array.isArray(json) || isJmh(json)) return undefined;
    const readings = fitted(schema, json).map(({ name, unit, value, better }) => {
      if ((better ?? scaleOf(unit).better) === undefined)
        throw new ResultError('invalid', `'${name}' has the unit '${unit}', so it needs "better": "lower" or "higher"`);
      return { benchmark: name, unit, better, values: [value].flat() };
    });
    return { readings };
  },
};
