// @module-tag nightly
// Runs `windtunnel resilience` on all forms of the corpus. The results stay in test/outages/results.

import { expect, test } from 'vitest';
import { installed } from '../../src/cli/testing/windtunnel.ts';
import { inLanes } from '../../src/runtime/lanes.ts';
import { CORPORA } from './corpora.ts';
import { chooseResultsFolder, readMatrix, runMatrix, runNamingRows } from './matrices.ts';
import { FORMS, requireInstallation } from './members.ts';
import { formatScore, formatTally, scoreMatrix } from './score.ts';

const timeout = 4 * 3_600_000;
/** A matrix mostly waits, so three keep two cores busy. */
const MATRICES_AT_ONCE = 3;

test.for(CORPORA)('$name: $minNamed outages are named, and no fixed form is accused', { timeout }, async (corpus) => {
  requireInstallation();
  const results = chooseResultsFolder();
  const trials = corpus.outages
    .flatMap((outage) => FORMS.map((form) => ({ outage, form })))
    .filter(({ outage }) => !corpus.fixesOnlyReport || outage.namedBy !== 'no row');
  const scores = await inLanes(trials, MATRICES_AT_ONCE, async (trial) => {
    // Any row can accuse a fixed form, but only some can name an outage.
    const run = trial.form === 'fixed' && !corpus.fixesOnlyReport ? runMatrix : runNamingRows;
    await run(installed().program, results, trial);
    return scoreMatrix(trial, readMatrix(results, trial));
  });
  process.stdout.write(`${scores.map(formatScore).join('\n')}\n\n${formatTally(scores)}\nresults: ${results}\n`);

  expect.soft(scores.filter(({ outcome }) => outcome === 'named').length).toBeGreaterThanOrEqual(corpus.minNamed);
  expect(scores.filter(({ form, outcome }) => form === 'fixed' && outcome !== 'cleared').map(formatScore)).toEqual([]);
});
