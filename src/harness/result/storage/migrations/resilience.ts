// Reads resilience.json of any release, and the details.json of its runs.

import { z } from 'zod';
import { type Details, detailsSchema } from '../../documents/details.ts';
import { type Resilience, RESILIENCE_VERSION, resilienceSchema } from '../../documents/resilience.ts';
import { listFixedRoutes } from '../../routes/identify-route.ts';
import { mapTexts } from '../secrets.ts';
import { withoutFormerNames } from './former-names.ts';

const version1 = z.object({ schemaVersion: z.literal(1), operations: z.array(z.string()), formerNames: z.unknown().optional() });

export const storedResilienceSchema: z.ZodType<Resilience> = z.preprocess(migrateResilience, resilienceSchema);

export const storedDetailsSchema: z.ZodType<Details> = z.preprocess(withoutFormerNames, detailsSchema);

function migrateResilience(stored: unknown): unknown {
  const matrix = version1.safeParse(stored).data;
  if (matrix === undefined) return stored;
  // A matrix with former names has today's names beside them.
  const names = renameUrlColumns(matrix.formerNames === undefined ? matrix.operations : []);
  const renamed = mapTexts(withoutFormerNames(stored), (text) => names.get(text) ?? text) as object;
  return { ...renamed, schemaVersion: RESILIENCE_VERSION };
}

/** Up to version 0.20, the column of a fixed request had its whole URL. Returns today's name for each such column. */
function renameUrlColumns(columns: readonly string[]): Map<string, string> {
  const loads = columns.flatMap((column) => {
    const [, method, url] = /^([A-Z]+) (https?:\S+)$/.exec(column) ?? [];
    return url === undefined ? [] : [[column, { workload: { method, url } }] as const];
  });
  return new Map(listFixedRoutes(Object.fromEntries(loads)).map(({ load, name }) => [load, name]));
}
