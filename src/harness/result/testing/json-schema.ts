// JSON Schemas of our files, for other readers. If one in results/ is stale,
// published-schema.test.ts fails, and rewrites it with UPDATE_SCHEMA=1.

import { z } from 'zod';
import { CHECKED_HISTORY_VERSION, checkedHistorySchema } from '../documents/checked-history.ts';
import { COMPARISON_VERSION, comparisonSchema } from '../documents/comparison.ts';
import { BISECT_VERSION, bisectSchema } from '../documents/bisect.ts';
import { GATE_VERSION, gateSchema } from '../documents/gate.ts';
import { HUNT_VERSION, huntSchema } from '../documents/hunt.ts';
import { RESILIENCE_VERSION, resilienceSchema } from '../documents/resilience.ts';
import { SWEEP_VERSION, sweepSchema } from '../documents/sweep.ts';
import { runSchema, SCHEMA_VERSION } from '../schema.ts';
import { TRENDS_VERSION, trendsSchema } from '../documents/trends.ts';

interface Published {
  readonly schema: z.ZodType;
  readonly title: string;
  readonly description: string;
}

/** By file name. */
export const PUBLISHED: Readonly<Record<string, Published>> = {
  'schema.json': {
    schema: runSchema,
    title: `Windtunnel run, schema version ${SCHEMA_VERSION}`,
    description:
      'One run of Windtunnel: on which machine, what the microbenchmarks and the scenarios measured, and the verdicts. Times are milliseconds unless the name says otherwise.',
  },
  'check.schema.json': {
    schema: checkedHistorySchema,
    title: `Windtunnel check, schema version ${CHECKED_HISTORY_VERSION}`,
    description: 'The verdict on one recorded history: what windtunnel check --json prints, one object a line.',
  },
  'comparison.schema.json': {
    schema: comparisonSchema,
    title: `Windtunnel comparison, schema version ${COMPARISON_VERSION}`,
    description: 'Two runs side by side: what windtunnel compare BASE HEAD --format json prints.',
  },
  'gate.schema.json': {
    schema: gateSchema,
    title: `Windtunnel gate, schema version ${GATE_VERSION}`,
    description: 'Two commits measured side by side: gate.json, and what windtunnel gate --format json prints.',
  },
  'bisect.schema.json': {
    schema: bisectSchema,
    title: `Windtunnel bisect, schema version ${BISECT_VERSION}`,
    description: 'The commit that made a figure worse: what windtunnel bisect --json prints.',
  },
  'hunt.schema.json': {
    schema: huntSchema,
    title: `Windtunnel hunt, schema version ${HUNT_VERSION}`,
    description: 'Every try of windtunnel hunt, and the smallest failure: hunt.json.',
  },
  'resilience.schema.json': {
    schema: resilienceSchema,
    title: `Windtunnel resilience, schema version ${RESILIENCE_VERSION}`,
    description: 'The matrix of windtunnel resilience, and its weaknesses: resilience.json.',
  },
  'sweep.schema.json': {
    schema: sweepSchema,
    title: `Windtunnel sweep, schema version ${SWEEP_VERSION}`,
    description: 'Variants measured in turns: sweep.json, and what windtunnel sweep --format json prints.',
  },
  'history.schema.json': {
    schema: trendsSchema,
    title: `Windtunnel history, schema version ${TRENDS_VERSION}`,
    description: 'All runs as series over time: what windtunnel history --format json prints.',
  },
};

/** Draft 2020-12, without `$id`, because the project promises no address. */
export function jsonSchemaOf({ schema: source, title, description }: Published): Record<string, unknown> {
  const { $schema, ...schema } = z.toJSONSchema(source, {
    override: ({ jsonSchema }) => {
      // zod adds the limits of safe integers and the lengths of months, which hide what matters.
      if (jsonSchema.maximum === Number.MAX_SAFE_INTEGER) delete jsonSchema.maximum;
      if (jsonSchema.minimum === Number.MIN_SAFE_INTEGER) delete jsonSchema.minimum;
      if (jsonSchema.format === 'date-time') jsonSchema.pattern = String.raw`^\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}\.\d{3}Z$`;
    },
  });
  return { $schema, title, description, ...schema };
}
