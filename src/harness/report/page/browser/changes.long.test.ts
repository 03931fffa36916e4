// Tests that a phone shows the whole row of a change without sideways scrolling.

import { expect, test } from 'vitest';
import { compareRuns } from '../../../compare/recorded/compare.ts';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { playStory } from '../../../sweep/testing/played-sweep.ts';
import { combineSettings, parseSettings } from '../../../sweep/variants.ts';
import { askAboutSweep, judgeSweep } from '../../../verdict/sweep-questions.ts';
import { sampleGate } from '../../text/testing/sample-gate.ts';
import { renderComparisonPage } from '../comparison-page.ts';
import { renderGatePage } from '../gate-page.ts';
import { renderSweepPage } from '../sweep-page.ts';
import { isThereChromium, startChromium } from '../testing/chromium.ts';

async function playSweep() {
  const settings = parseSettings(['CONNECTION_POOL_SIZE=1,10']);
  const read = ({ variant }) => ({
    sample: { value: 1 + variant },
    load: { p50: 1 + variant, p95: 2 + variant, okPerSecond: 100, failedShare: 0 },
  });
  const { table } = await playStory({ settings, read });
  const variants = combineSettings(settings, (_, value) => value);
  const measured = { id: 'id', status: 'complete', settings, variants, tables: [table], notes: [] };
  const questions = askAboutSweep(measured);
  return { ...measured, questions, exit: judgeSweep({ ...measured, questions }) };
}

function compareWithSlower(factor: number) {
  const head = sampleRun();
  for (const { nanoseconds } of head.microbenchmarks) if (nanoseconds) nanoseconds.median *= factor;
  return compareRuns(sampleRun(), head);
}

test.skipIf(!isThereChromium)('a phone shows every cell of a change', { tags: 'nightly', timeout: 120_000 }, async () => {
  const pages = {
    gate: renderGatePage(sampleGate()),
    comparison: renderComparisonPage([compareWithSlower(10)]),
    'side by side': renderComparisonPage([10, 20, 30].map(compareWithSlower)),
    sweep: renderSweepPage(await playSweep()),
  };
  await using browser = await startChromium();
  for (const [name, html] of Object.entries(pages)) {
    const page = await browser.newPage({ viewport: { width: 390, height: 800 }, offline: true });
    await page.setContent(html);
    const table = page.locator('.changes .scroll:visible').first();
    expect.soft(await table.evaluate((box) => box.scrollWidth - box.clientWidth), name).toBe(0);
    expect.soft(await table.locator('tbody tr').first().locator('td').last().isVisible(), name).toBe(true);
  }
});
