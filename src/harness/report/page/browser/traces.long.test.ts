// Tests traces on the page: where the time went, waterfalls, and dots in charts that link to them.

import type { BrowserContextOptions, Page } from 'playwright-core';
import { describe, expect, test } from 'vitest';
import { tracedRun } from '../../../observe/traces/testing/traced-run.ts';
import { isThereChromium, WITHIN } from '../testing/chromium.ts';
import { openedPages } from '../testing/opened-page.ts';
import { nightly } from '../../../../runtime/testing/nightly.ts';

describe.skipIf(!isThereChromium)('the traces of a run, in a browser', { timeout: 120_000 }, () => {
  const { open, overflow } = openedPages();
  let page: Page;
  const { run, scenario, spans } = tracedRun();
  const openPage = async (options: BrowserContextOptions = {}) =>
    (page = await open(run, options, { spans: [undefined, spans] }));
  const openTraces = async (options: BrowserContextOptions = {}) => {
    await openPage(options);
    await page.locator('.traces > details > summary').click();
  };

  test('are folded, and a dot of the chart leads to its own', async () => {
    await openPage();
    const trace = page.locator('details.trace').first();
    expect(await trace.isVisible()).toBe(false);
    const dot = page.locator('[data-title="Response time"] .dot').last();
    const id = (await dot.getAttribute('href')) as string;
    await dot.click();
    await expect.poll(() => page.locator(`${id} .spans > li`).first().isVisible(), WITHIN).toBe(true);
    await expect.poll(() => page.evaluate(() => document.querySelector(':target')?.id), WITHIN).toBe(id.slice(1));
    // The trace was closed. The same link must open it again.
    await page.locator(`${id} > summary`).click();
    await dot.click();
    await expect.poll(() => page.locator(`${id} .spans > li`).first().isVisible(), WITHIN).toBe(true);
  });

  test('are reached from the chart by keyboard: the slowest of a second', async () => {
    await openPage();
    const figure = page.locator('#scenario-2 [data-title="Response time"]');
    await figure.getByRole('application').focus();
    await page.keyboard.press('Home');
    await page.keyboard.press('Enter');
    expect(await figure.locator('[aria-live]').textContent()).toBe('No trace from this time was kept');
    await page.keyboard.press('Shift+ArrowRight');
    await page.keyboard.press('Enter');
    const shown = page.locator('details.trace:target');
    await expect.poll(() => shown.isVisible(), WITHIN).toBe(true);
    expect(await shown.locator('> summary').textContent()).toMatch(/write.*slowest.*fault, at 10\.0s/);
  });

  test('have their dots where the chart has their times, also when it is zoomed', async () => {
    await openPage();
    const figure = page.locator('#scenario-2 [data-title="Response time"]');
    const dots = () =>
      figure.locator('.dot').evaluateAll((all) =>
        all
          .filter((dot) => !(dot as HTMLElement).hidden)
          .map((dot) => {
            const plot = dot.parentElement?.getBoundingClientRect() as DOMRect;
            const { left, width } = dot.getBoundingClientRect();
            return (left + width / 2 - plot.left) / plot.width;
          }),
      );
    const marked = scenario.traces?.list.filter(({ keptFor }) => keptFor.some((why) => why !== 'p50' && why !== 'p90')) ?? [];
    const ends = marked.map(({ startMs, responseMs }) => startMs + responseMs).toSorted((a, b) => a - b);
    const shares = (await dots()).toSorted((a, b) => a - b);
    expect(shares).toHaveLength(ends.length);
    shares.forEach((share, at) => expect(share).toBeCloseTo((ends[at] as number) / scenario.durationMs, 2));
    await figure.getByRole('application').focus();
    await page.keyboard.press('End');
    await page.keyboard.press('+');
    await expect.poll(async () => (await dots()).length, WITHIN).toBeLessThan(ends.length);
  });

  test.each(['light', 'dark'] as const)(
    'the time of every percentile is drawn in the colours of its parts, %s',
    async (colorScheme) => {
      await openTraces({ colorScheme });
      const bars = await page.evaluate(() =>
        [...document.querySelectorAll('.path svg')].map((svg) => {
          const rects = [...svg.querySelectorAll('rect')].map((rect) => rect.getBoundingClientRect());
          return {
            whole: svg.getBoundingClientRect().width,
            figure: svg.closest('figure')?.querySelector('h4')?.textContent,
            parts: rects.reduce((sum, { width }) => sum + width, 0),
            colours: [...svg.querySelectorAll('rect')].map((rect) => getComputedStyle(rect).fill),
            name: svg.ariaLabel,
          };
        }),
      );
      expect(bars).toHaveLength(14);
      const paths = tracedRun().scenario.traces?.criticalPaths ?? [];
      for (const { whole, figure, parts, colours, name } of bars) {
        const own = paths.filter(({ phase }) => phase === figure);
        const ms = own.find(({ bucket }) => name?.startsWith(`${bucket}:`))?.responseMs ?? Number.NaN;
        expect(Math.abs(parts - (whole * ms) / Math.max(...own.map(({ responseMs }) => responseMs)))).toBeLessThan(whole / 100);
        expect(new Set(colours).size).toBe(colours.length);
        expect(colours).not.toContain('rgb(0, 0, 0)');
        expect(name).toMatch(/^(p50|p90|p99|p99\.9|slowest): \d+% /);
      }
    },
  );

  test('a trace opens by keyboard to its waterfall, and a span to its attributes', async () => {
    await openTraces();
    const trace = page.locator('details.trace', { hasText: 'fault,' }).filter({ hasText: 'slowest' }).nth(1);
    const rows = trace.locator('.spans > li');
    expect(await rows.first().isVisible()).toBe(false);
    await trace.locator('> summary').focus();
    await page.keyboard.press('Enter');
    await expect.poll(() => rows.first().isVisible(), WITHIN).toBe(true);
    const names = await trace.locator('.name').evaluateAll((all) => all.map((name) => name.firstChild?.textContent?.trim()));
    expect(names.slice(0, 4)).toEqual(['write registers', 'INSERT registers', 'ExecuteQuery', 'ExecuteQuery']);
    // Each bar is where its span is, so the second attempt follows the first.
    const bars = await trace
      .locator('.spans rect:last-child')
      .evaluateAll((all) => all.map((rect) => rect.getBoundingClientRect().toJSON() as DOMRect));
    expect(bars[3]?.left).toBeGreaterThan((bars[2]?.right ?? Infinity) - 1);
    expect(bars[0]?.width).toBeGreaterThan(bars[3]?.width ?? Infinity);
    expect(await trace.locator('p.during').textContent()).toMatch(/^crash of n2, from [\d.]+ms$/);
    const shade = await trace.locator('rect.fault').first().boundingBox();
    expect(shade?.width).toBeGreaterThan((bars[0]?.width ?? Infinity) / 2);
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await expect.poll(() => trace.locator('dl').first().innerText(), WITHIN).toMatch(/windtunnel\.load\s+registers/);
  });

  test('the phase of the faults is open, the others open by a click', async () => {
    await openTraces();
    const phases = await page
      .locator('details.phase')
      .evaluateAll((all) =>
        all.map((each) => `${each.querySelector('summary strong')?.textContent} ${each.hasAttribute('open')}`),
      );
    expect(phases).toEqual(['baseline false', 'fault true', 'after false']);
    const baseline = page.locator('details.phase').first();
    expect(await baseline.locator('details.trace').first().isVisible()).toBe(false);
    await baseline.locator('> summary').click();
    await expect.poll(() => baseline.locator('details.trace').first().isVisible(), WITHIN).toBe(true);
  });

  test('what a write waited for is shown below the wait for it, across processes', async () => {
    await openTraces();
    await page.evaluate(() => document.querySelectorAll('details.phase').forEach((each) => each.setAttribute('open', '')));
    const trace = page.locator('details.trace', { hasText: 'p99' }).filter({ hasText: 'write' }).first();
    await trace.locator('> summary').click();
    const rows = await trace
      .locator('.spans > li')
      .evaluateAll((all) =>
        all.map(
          (row) =>
            `${row.className}: ${row.querySelector('.name')?.childNodes.item(0).textContent}${row.querySelector('.name i')?.textContent}`,
        ),
      );
    const at = rows.findIndex((row) => row.includes('raft.quorum'));
    expect(rows[at]).toBe('d4: raft.quorum n1');
    expect(rows.slice(at + 1).filter((row) => row.startsWith('d5'))).toHaveLength(2);
    expect(rows).toContain('d6: raft.append n2');
  });

  test.each(['light', ...nightly('dark')] as const)('open traces fit the window, wide and narrow, %s', async (colorScheme) => {
    await openTraces({ colorScheme });
    await page.evaluate(() =>
      document
        .querySelectorAll('details.phase, details.trace, .spans details')
        .forEach((each, at) => (each.className === 'phase' || at % 7 < 3) && each.setAttribute('open', '')),
    );
    for (const width of [1440, 390]) {
      await page.setViewportSize({ width, height: 900 });
      await expect.poll(overflow, { message: `${width} px`, ...WITHIN }).toBe(0);
    }
  });
});
