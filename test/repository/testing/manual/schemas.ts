// Reads from zod's schemas what validation really does: defaults, ranges, and the names it accepts.

import { z } from 'zod';

/** A schema, those that it wraps, and the alternatives of unions. */
function layersOf(schema: z.ZodType | undefined): z.ZodType[] {
  if (schema === undefined) return [];
  const def = schema.def as { innerType?: z.ZodType; in?: z.ZodType; out?: z.ZodType; options?: z.ZodType[] };
  return [schema, ...[def.innerType, def.in, def.out, ...(def.options ?? [])].flatMap(layersOf)];
}

/** The options of the objects that a schema accepts, or undefined if it does not list them. */
export function shapeOf(schema: z.ZodType | undefined): Record<string, z.ZodType> | undefined {
  const shapes = layersOf(schema).flatMap((layer) => (layer instanceof z.ZodObject ? [Object.entries(layer.shape)] : []));
  return shapes.length === 0 ? undefined : Object.fromEntries(shapes.flat());
}

/** The schema of a list's elements, or of a record's values. */
export function innerOf(schema: z.ZodType | undefined): z.ZodType | undefined {
  for (const layer of layersOf(schema)) {
    if (layer instanceof z.ZodArray) return layer.element as z.ZodType;
    if (layer instanceof z.ZodRecord) return layer.valueType as z.ZodType;
  }
  return undefined;
}

/** For a schema made by `Kinds.schema`, returns the function that gives the schema of one kind. */
export function kindsOf(schema: z.ZodType | undefined): ((kind: string) => z.ZodType) | undefined {
  return layersOf(schema)
    .map((layer) => layer.meta()?.['schemaOf'] as ((kind: string) => z.ZodType) | undefined)
    .find((schemaOf) => schemaOf !== undefined);
}

/** What a value must be, in the words of the error message without its examples: 'duration > 0'. */
export function demandOf(schema: z.ZodType | undefined): string | undefined {
  const message = schema?.safeParse(Symbol('nothing accepts this')).error?.issues[0]?.message;
  return /^must be an? (.*)/
    .exec(message ?? '')?.[1]
    ?.replace(/ such as .*?,? or a number of (milliseconds|bytes)/, '')
    .replace(/ such as .*, or two such as .*/, ', or a list of two: the shortest and the longest')
    .replace(/,? such as .*/, '')
    .replace(/from (\d+) to 9,007,199,254,740,991/, '>= $1');
}
