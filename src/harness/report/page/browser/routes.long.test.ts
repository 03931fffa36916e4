// Tests the table of routes in a browser.

import { describe, expect, test } from 'vitest';
import { isThereChromium, WITHIN } from '../testing/chromium.ts';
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
});
