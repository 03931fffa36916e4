// Measures the time of the survey after its system is ready, and the peak memory of the harness. It needs GNU time.

import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { formatDuration } from '../../src/runtime/duration.ts';
import { EXIT } from '../../src/runtime/exit-code.ts';
import { formatBytes, formatCount } from '../../src/runtime/numbers.ts';
import { sum } from '../../src/runtime/sum.ts';
import { type Load, readOnlyRun } from '../peers/peers.ts';
import { measureProcess } from '../peers/start.ts';

interface Size {
  readonly routes: number;
  /** Requests a second for each route in the short load. */
  readonly rate: number;
  /** The goal on two cores. */
  readonly goalMs?: number;
}

/** The second size has ten times the load of the first, and the third has twenty times its single requests. The last shows costs that grow faster than the routes. */
const SIZES: readonly Size[] = [
  { routes: 10, rate: 3, goalMs: 10_000 },
  { routes: 10, rate: 30, goalMs: 10_000 },
  { routes: 200, rate: 1, goalMs: 90_000 },
  { routes: 2_000, rate: 0.1 },
];
export const ROUTE_COUNTS: readonly number[] = [...new Set(SIZES.map(({ routes }) => routes))];
export const MAX_SECONDS = 3_600;
/** A slow machine may not carry the short load. The survey's record is complete nevertheless. */
export const CODES_WITH_RESULT: number[] = [EXIT.passed, EXIT.invalid, EXIT.thresholds];

/** Returns a path without digits, because paths that differ only in a number are one route. */
export const pathAt = (index: number): string =>
  `/${String(index).replaceAll(/\d/g, (digit) => 'ghijklmnop'.charAt(Number(digit)))}`;

/** Returns a heading, and a row for each size with one of these numbers of routes. */
export async function measureTimes(
  { folder, program }: Pick<Load, 'folder' | 'program'>,
  routeCounts: readonly number[],
): Promise<string[][]> {
  const rows = [['routes', 'with exact counts', 'single requests', 'requests of the short load', 'time', 'goal', 'peak memory']];
  for (const { routes, rate, goalMs } of SIZES.filter((size) => routeCounts.includes(size.routes))) {
    process.stderr.write(`surveying ${routes} routes, with a load of ${rate}/s each\n`);
    const results = mkdtempSync(join(folder, 'windtunnel-'));
    const urls = Array.from({ length: routes }, (_, index) => `--url=${pathAt(index)}`);
    const args = [
      program,
      'run',
      join(folder, 'compose.yaml'),
      ...urls,
      `--rate=${rate}`,
      '--passes=survey',
      '--results',
      results,
    ];
    const { memoryBytes = NaN } = await measureProcess(args, folder, MAX_SECONDS, CODES_WITH_RESULT);
    const result = readOnlyRun(results);
    if (result?.survey === undefined) throw new Error('the run has no survey');
    const { survey, invalid, durationMs: loadMs, totals } = result;
    for (const problem of invalid) process.stderr.write(`INVALID: ${problem}\n`);
    if (totals.ok < totals.started)
      process.stderr.write(`only ${totals.ok} of ${totals.started} requests of the short load succeeded\n`);
    // Each quick route makes one query and one call to Redis.
    const exact = survey.routes.filter(
      ({ figures, open }) => open === undefined && figures?.statements?.min === 2 && figures.statements.max === 2,
    );
    if (exact.length !== routes) process.exitCode = 1;
    rows.push([
      ...[routes, exact.length, sum(survey.routes, ({ sent }) => sent), totals.started].map((count) => formatCount(count)),
      formatDuration(survey.durationMs + loadMs),
      goalMs === undefined ? '' : formatDuration(goalMs),
      formatBytes(memoryBytes),
    ]);
  }
  return rows;
}
