// @module-tag nightly
// Runs `windtunnel resilience` on all forms of the corpus. The results stay in test/outages/results.

import { expect, test } from 'vitest';
import { installed } from '../../src/cli/testing/windtunnel.ts';
import { inLanes } from '../../src/runtime/lanes.ts';
import { chooseResultsFolder, readMatrix, runMatrix } from './matrices.ts';
import { FORMS, requireInstallation } from './members.ts';
import { OUTAGES } from './outages.ts';
import { formatScore, formatTally, scoreMatrix } from './score.ts';

const MIN_NAMED = 18;

test('resilience names nine in ten outages, and accuses no fixed form', { timeout: 4 * 3_600_000 }, async () => {
  requireInstallation();
  const results = chooseResultsFolder();
  const trials = OUTAGES.flatMap((outage) => FORMS.map((form) => ({ outage, form })));
  const scores = await inLanes(trials, 2, async (trial) => {
    await runMatrix(installed().program, results, trial);
    return scoreMatrix(trial, readMatrix(results, trial));
  });
  process.stdout.write(`${scores.map(formatScore).join('\n')}\n\n${formatTally(scores)}\nresults: ${results}\n`);

  expect.soft(scores.filter(({ outcome }) => outcome === 'named').length).toBeGreaterThanOrEqual(MIN_NAMED);
  expect(scores.filter(({ form, outcome }) => form === 'fixed' && outcome !== 'cleared').map(formatScore)).toEqual([]);
});
