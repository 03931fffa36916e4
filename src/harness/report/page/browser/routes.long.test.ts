// Tests the table of routes in a browser.

import { describe, expect, test } from 'vitest';
import { isThereChromium, WITHIN } from '../testing/chromium.ts';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { flowRun } from '../testing/flow-run.ts';
import { openedPages } from '../testing/opened-page.ts';
import { LONG_QUERY, surveyedRun } from '../testing/surveyed-run.ts';

describe.skipIf(!isThereChromium)('the table of routes', () => {
  const { open, overflow } = openedPages();

  test('is filtered and sorted, and a row opens its findings and its whole query', async () => {
    const page = await open(surveyedRun(120), { permissions: ['clipboard-read', 'clipboard-write'] });
    expect(await page.locator('.scenario .card').first().getAttribute('id')).toBe('scenario-1-requests');
    await page.locator('.routes').getByRole('button', { name: 'name' }).click();
    expect(await page.locator('.opener summary:visible').last().textContent()).toBe('GET /route/100');
    await page.getByLabel('Filter the routes').fill('get n+1');
    expect(await page.locator('.filter output').textContent()).toBe('1 of 120 routes');

    await page.locator('.opener summary:visible').click();
    const details = page.locator('.route-details:visible');
    expect(await details.locator('.sentence').textContent()).toBe('N+1 query in GET /route/120: 24 times');
    await details.locator('summary.call').click();
    await expect.poll(() => details.locator('pre').textContent(), WITHIN).toBe(LONG_QUERY);
    await details.getByRole('button', { name: 'Copy' }).click();
    await expect.poll(() => page.evaluate('navigator.clipboard.readText()'), WITHIN).toBe(LONG_QUERY);
    expect(await overflow()).toBe(0);

    await page.getByLabel('Filter the routes').fill('nothing');
    expect(await details.count()).toBe(0);
  });

  test('leaves a phone room for the figures of a long route', async () => {
    const run = flowRun('GET /api/v1/organizations/42/projects/7/members');
    const page = await open(run, { viewport: { width: 390, height: 800 } });
    const name = page.locator('.sortable tbody th', { hasText: 'organizations' });
    await name.scrollIntoViewIfNeeded();
    expect((await name.boundingBox()).width).toBeLessThan(390 / 2);
    if (process.env['SHOT']) await page.screenshot({ path: process.env['SHOT'] });
  });

  test('has a counterpart for microbenchmarks', async () => {
    const [sample] = sampleRun().microbenchmarks;
    const microbenchmarks = Array.from({ length: 8 }, (_, at) => ({ ...sample, id: `suite/case-${at}` }));
    const page = await open({ ...sampleRun(), scenarios: [], microbenchmarks });
    await page.getByLabel('Filter the microbenchmarks').fill('case-3');
    expect(new Set(await page.locator('#microbenchmarks tbody th:visible').allInnerTexts())).toEqual(new Set(['suite/case-3']));
  });
});
