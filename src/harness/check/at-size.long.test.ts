// Plants one anomaly in a long history, for every model. A search that gives up does so only at this size, which the tests with
// exhaustive oracles never reach. AT_SIZE_SEED draws other histories.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { ROWS } from './testing/at-size/rows.ts';
import { listTrials, nameRow, tallyTrials, type Trial } from './testing/at-size/tally.ts';

const SEED = Number(process.env['AT_SIZE_SEED'] ?? 1);
const TIME_LIMIT_MS = 60_000;
const MAX_UNDECIDED_SHARE = 0.05;

const folder = mkdtempSync(join(tmpdir(), 'windtunnel-at-size-'));
afterAll(() => rmSync(folder, { recursive: true }));

const isHealthy = ({ anomaly }: Trial): boolean => anomaly === undefined;

describe.each(ROWS.map((row) => [nameRow(row), row] as const))('%s', (_name, row) => {
  // The sample has no time limit, so its verdicts are the same on every machine.
  test('decides 2,000 operations of 50 clients with an outage', async () => {
    const trials = listTrials(row, 2_000, SEED).filter(({ clients, hasOutage }) => clients === 50 && hasOutage);
    expect(await tallyTrials(row, trials, folder)).toEqual({ wrong: [], undecided: [] });
  });

  test('decides 100,000 operations', { tags: 'nightly', timeout: 3_600_000 }, async () => {
    const trials = listTrials(row, 100_000, SEED);
    const { wrong, undecided } = await tallyTrials(row, trials, folder, TIME_LIMIT_MS);
    expect(wrong).toEqual([]);
    for (const [healthy, group] of Map.groupBy(trials, isHealthy)) {
      const open = undecided.filter((trial) => isHealthy(trial) === healthy);
      expect(open.length, JSON.stringify(open)).toBeLessThanOrEqual(MAX_UNDECIDED_SHARE * group.length);
    }
  });
});
