// Tests the history page from disk, in a real browser, without a network.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { trendsOf } from '../../../compare/trends/trends.ts';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { isThereChromium, startChromium, WITHIN } from '../testing/chromium.ts';
import { renderTrendsPage } from '../trends-page.ts';

test.skipIf(!isThereChromium)('every series is plotted, and its results are named', { timeout: 120_000 }, async () => {
  const sample = sampleRun();
  const runs = Array.from({ length: 14 }, (_, day) => {
    const run = structuredClone({ ...sample, id: `day-${day}`, startedAt: new Date(Date.UTC(2026, 0, 1 + day)).toISOString() });
    for (const { nanoseconds } of run.microbenchmarks)
      if (nanoseconds) nanoseconds.median *= (day >= 7 ? 1.5 : 1) * (1 + 0.01 * ((day * 7) % 5));
    return run;
  });
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-trends-'));
  const browser = await startChromium();
  try {
    const path = join(folder, 'history.html');
    writeFileSync(path, renderTrendsPage(trendsOf(runs, { refused: [] })));
    const page = await (await browser.newContext({ viewport: { width: 1280, height: 900 }, offline: true })).newPage();
    const complaints: string[] = [];
    page.on('console', (message) => ['error', 'warning'].includes(message.type()) && complaints.push(message.text()));
    page.on('pageerror', (error) => complaints.push(error.message));
    await page.goto(pathToFileURL(path).href);
    await page.waitForSelector('html[data-charts]', WITHIN);
    const charts = await page.locator('figure.chart canvas').count();
    expect(charts).toBeGreaterThan(20);
    const first = page.locator('figure.chart').first();
    expect(await first.getAttribute('data-title')).toBe('actor/ask median');
    await first.locator('summary').click();
    await expect.poll(() => first.locator('tbody tr').count(), WITHIN).toBe(14);
    expect(await first.locator('tbody tr').first().innerText()).toMatch(/^2026-01-01 eb14d2c\s+1\.42us\s+1\.45us/);
    expect(complaints).toEqual([]);
    if (process.env['SHOT']) await page.screenshot({ path: process.env['SHOT'] });
  } finally {
    await browser.close();
    rmSync(folder, { recursive: true, force: true });
  }
});

test.skipIf(!isThereChromium)('a recent step comes first, and its points open their runs', { timeout: 120_000 }, async () => {
  const runs = [1, 4, 1.1, 10, 10.2].map((factor, at) => {
    const run = structuredClone({ ...sampleRun(), id: `run-${at}`, startedAt: `2026-01-01T12:0${at}:00.000Z` });
    run.microbenchmarks.findLast(({ nanoseconds }) => nanoseconds).nanoseconds.median *= factor;
    return run;
  });
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-trends-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const links = { folder: basename(folder), pages: new Map(runs.map(({ id }) => [id, `${id}.html`])) };
  mkdirSync(join(folder, 'sent'));
  for (const path of ['history.html', 'sent/history.html'])
    writeFileSync(join(folder, path), renderTrendsPage(trendsOf(runs, { refused: [] }), links));
  writeFileSync(join(folder, 'run-2.html'), 'the third run');
  await using browser = await startChromium();
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  const open = async (path: string) => {
    await page.goto(pathToFileURL(join(folder, path)).href);
    await page.waitForSelector('html[data-charts]', WITHIN);
  };
  await open('sent/history.html');
  expect(await page.locator('#results a').count()).toBe(0);
  await open('history.html');
  expect(await page.locator('.outcome').innerText()).toMatch(/1 change for the worse/);
  const first = page.locator('figure.chart').first();
  expect(await first.locator('figcaption').innerText()).toMatch(/only the latest 2 results show it/);
  await first.locator('summary').click();
  await expect.poll(() => first.locator('tbody th').allInnerTexts(), WITHIN).toHaveLength(5);
  expect(new Set(await first.locator('tbody th').allInnerTexts()).size).toBe(5);
  expect(await first.locator('thead th').allInnerTexts()).toEqual(['result', 'measured', 'level', 'step']);
  const findAlignment = (cell: string) =>
    first
      .locator(cell)
      .nth(1)
      .evaluate((element) => getComputedStyle(element).textAlign);
  expect([await findAlignment('thead th'), await findAlignment('tbody td')]).toEqual(['right', 'right']);
  const plot = first.locator('.u-over');
  await plot.dragTo(plot, { sourcePosition: { x: 200, y: 40 }, targetPosition: { x: 700, y: 40 } });
  await first.getByRole('button', { name: 'Reset zoom' }).click();
  expect(await first.locator('.zoom').innerText()).toBe('drag to zoom');
  if (process.env['SHOT']) await page.screenshot({ path: process.env['SHOT'] });
  await plot.hover();
  await plot.click();
  await page.waitForURL(/run-2/, WITHIN);
});

test.skipIf(!isThereChromium)(
  'the names of results neither overlap nor are cut off on a phone',
  { timeout: 120_000 },
  async () => {
    const runs = [0, 1].map((at) => ({ ...sampleRun(), id: `run-${at}`, startedAt: `2026-01-01T12:0${at}:10.000Z` }));
    await using browser = await startChromium();
    const page = await browser.newPage({ viewport: { width: 390, height: 800 } });
    // A canvas keeps no text, so record where each name is drawn.
    const drawn = await page.evaluateHandle(() => {
      const names = new Map<string, { left: number; right: number; room: number }>();
      CanvasRenderingContext2D.prototype.fillText = function (text, x) {
        const half = this.measureText(text).width / 2;
        if (text.startsWith('2026') && this.canvas === document.querySelector('canvas'))
          names.set(text, { left: x - half, right: x + half, room: this.canvas.width });
      };
      return names;
    });
    await page.setContent(renderTrendsPage(trendsOf(runs, { refused: [] })));
    await expect.poll(() => drawn.evaluate((names) => names.size), WITHIN).toBeGreaterThan(0);
    let end = 0;
    for (const { left, right, room } of await drawn.evaluate((names) => [...names.values()])) {
      expect(left).toBeGreaterThanOrEqual(end);
      expect(right).toBeLessThanOrEqual(room);
      end = right;
    }
  },
);
