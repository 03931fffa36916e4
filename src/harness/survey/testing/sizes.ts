// Builds the reading of the route `GET /a` at one size of the data.

import { mapOf, range, TO_DB } from '../../observe/calls/testing/builders.ts';
import type { SizeReading } from '../growth/size-reading.ts';

/** `calls` has the changed costs of each statement. Other fields go into the route's record. */
export function readSize({
  queries = 0,
  rows = 0,
  bytes,
  timeMs = 1,
  cpuMs = {},
  busy = {},
  calls = {},
  samples,
  ...route
} = {}): SizeReading {
  const figures = {
    timeMs: range(timeMs),
    links: [{ calls: range(queries) }],
    statements: range(queries / 2),
    calls: range(queries / 2),
    rows: range(rows),
    responseBytes: bytes && range(bytes),
    cpuMs: { ...cpuMs, ...busy },
  };
  const costs = Object.entries(calls).map(([name, cost]) => [name, { ...TO_DB, name, queries: 1, rows: 1, time: 1, ...cost }]);
  return mapOf({
    'web\nGET /a': {
      route: { load: 'web', name: 'GET /a', sent: 3, failed: 0, figures, ...route },
      cpuMs: mapOf(cpuMs),
      calls: new Map(costs),
      samples,
    },
  });
}
